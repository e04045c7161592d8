"""The files and questions of `bookstorectl setup`, and `bookstorectl staff`. tests/hosts starts such a shop."""
import hmac
import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from support import http
from support.shop import BIN, TIMEOUT_S, Shop, free_ports, wait_until

BASICS = '--domain=books.example', '--currency=EUR'
MAIL = '--mail-server=smtp://127.0.0.1:2525', '--mail-from=shop@books.example'


def ctl(*arguments: str, status: int = 0, keyboard: int = subprocess.DEVNULL) -> str:
    done = subprocess.run([BIN / 'bookstorectl', *arguments], stdin=keyboard, capture_output=True, text=True,
                          timeout=TIMEOUT_S)
    assert done.returncode == status, done
    return done.stdout + done.stderr


class Setup(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.config = self.folder / 'bookstored.conf'
        self.command = 'setup', f'--folder={self.folder}'

    def files(self) -> dict[str, str]:
        return {file.name: file.read_text() for file in self.folder.iterdir()}

    def answer(self, *lines: str, status: int = 0) -> str:
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, ''.join(f'{line}\n' for line in lines).encode() + b'\x04')
        return ctl(*self.command, status=status, keyboard=terminal)

    def test_it_asks_on_a_terminal_and_again_after_a_mistake(self) -> None:
        self.answer('books.example', status=2)
        self.assertEqual({}, self.files())
        said = self.answer('books.example', 'euro', 'smtp://127.0.0.1:2525', 'shop@books.example', 'shop', 'pass #1',
                           '', 'sk_test_1', 'whsec_1', 'none', '', 'EUR', *[''] * 8)
        self.assertIn('\nshop.currency = euro: allowed is', said)
        self.assertNotRegex(said, 'pass #1|sk_test_1|whsec_1')
        self.assertIn('[https://openlibrary.org]: ', said)
        before = self.files()
        self.assertNotIn('openlibrary', before['bookstored.conf'])
        self.assertEqual('pass #1\n', before['mail-password'])
        self.assertEqual(0o640, (self.folder / 'stripe-key').stat().st_mode & 0o777)
        for line in ('currency = EUR', 'copies-max = 50', 'new-shop-needs-permit = yes'):
            self.assertIn(f'\n{line}\n', before['bookstored.conf'])
        self.assertIn('Nothing has changed', self.answer(*[''] * 10))
        self.assertEqual(before, self.files())

    def test_it_keeps_a_change_that_was_made_during_its_questions(self) -> None:
        ctl(*self.command, *BASICS)
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, terminal)
        asking = self.enterContext(subprocess.Popen([BIN / 'bookstorectl', *self.command], stdin=terminal,
                                                    stderr=subprocess.PIPE))
        self.addCleanup(os.close, keyboard)
        self.assertEqual(b'Domain', asking.stderr.read(6))
        ctl(*self.command, *MAIL)
        before = self.files()
        os.write(keyboard, b'\nGBP\n\n\n\n\x04')
        self.assertIn(b'has changed meanwhile', asking.stderr.read())
        self.assertEqual(before, self.files())

    def test_a_later_run_changes_only_what_it_is_asked(self) -> None:
        ctl(*self.command, *BASICS, *MAIL)
        self.config.write_text(self.config.read_text().replace(':2525', ':2525  # mine') + '[http]\nidle-ms = 5000')
        before = self.files()
        self.assertIn('Nothing has changed', ctl(*self.command, *BASICS))
        ctl(*self.command, '--mail-server=smtp://127.0.0.1:25')
        self.assertEqual({name: text.replace(':2525', ':25') for name, text in before.items()}, self.files())
        ctl(*self.command, '--mail-server=none', '--domain=new.example')
        self.assertNotRegex(self.config.read_text(), 'books.example|smtp')
        self.assertIn('\nFORMER_DOMAINS=books.example\n', self.files()['entrance.env'])
        self.assertIn('converts no price', ctl(*self.command, '--currency=GBP'))

    def test_a_new_shop_in_dollars_adds_tax_unless_it_is_told_otherwise(self) -> None:
        self.assertIn('--prices=with-tax changes that', ctl(*self.command, BASICS[0], '--currency=USD'))
        self.assertIn('\nprices = without-tax\nwithdrawal = no\n', self.config.read_text())
        ctl(*self.command, '--prices=with-tax', '--withdrawal=yes')
        self.assertIn('Nothing has changed', ctl(*self.command, '--currency=USD'))
        self.assertIn('\nprices = with-tax\nwithdrawal = yes\n', self.config.read_text())

    def test_only_a_new_shop_is_proposed_open_library(self) -> None:
        self.assertIn('--book-data=none changes that', ctl(*self.command, *BASICS))
        self.assertIn('\nurl = https://openlibrary.org\ncovers-url = https://covers.openlibrary.org\n',
                      self.config.read_text())
        ctl(*self.command, '--book-data=none')
        ctl(*self.command, *MAIL)
        self.assertNotIn('openlibrary', self.config.read_text())

    def test_a_refusal_changes_nothing(self) -> None:
        self.assertIn('--currency is missing', ctl(*self.command, BASICS[0], status=2))
        ctl(*self.command, *BASICS)
        (self.folder / 'Caddyfile').write_text('mine\n')
        before = self.files()
        for wrong in ('--domain=https://x', '--currency=', '--currency=EUR\nname = x', *MAIL, '--stripe-key-file=sk_1'):
            ctl(*self.command, wrong, status=2)
        self.assertIn('did not write', ctl(*self.command, '--domain=new.example', status=1))
        self.assertEqual(before, self.files())


class Staff(unittest.TestCase):
    def test_secrets_are_shown_nowhere_and_wrong_codes_are_limited(self) -> None:
        public = f'127.0.0.1:{free_ports(1)[0]}'
        settings = f'[frontend]\npublic = {public}\npublic-office = yes\nclient-header = X-Forwarded-For\n'
        shop = self.enterContext(Shop(1, 1, 1, credentials=True, settings=settings, arguments=['--log-level=debug']))
        shop.start()
        access = f'--config={shop.config}', f'--admin-secret-file={shop.admin_secret_file}'
        said = ctl(*access, 'staff', 'add', 'Ann Lee', '--role=owner', '--email=owner@books.example')
        code = said.split('/office#/join/')[1].strip()
        wait_until(lambda: 'listening for the public' in shop.frontend().log.read_text())

        def sign_in(tried: str, client: str) -> http.Answer:
            return http.request(public, 'POST', '/v1/sign-ins', {'code': tried}, {'X-Forwarded-For': client})

        self.assertEqual([403] * 10, [sign_in('wrong', '192.0.2.1').status for _ in range(10)])
        self.assertIn(429, [sign_in('wrong', '192.0.2.1').status for _ in range(5)])
        token = sign_in(code, '192.0.2.2').json()['token']
        self.assertRegex(ctl(*access, 'staff', 'list'), 'Ann Lee +owner +1 +0 +yes')
        ctl(*access, 'staff', 'remove', 'Ann Lee')
        self.assertEqual({'staff': []}, json.loads(ctl(*access, '--output=json', 'staff', 'list')))

        shown = ctl(*access, '--output=json', 'journal') + ''.join(log.read_text() for log in shop.folder.glob('*.log'))
        stored = b''.join(file.read_bytes() for file in shop.folder.glob('*/**/*') if file.is_file())
        self.assertIn('staff.signed_in', shown)
        for secret in (code, token):
            hashed = hmac.new(b'bookstored staff', secret.encode(), 'sha256').hexdigest()
            self.assertEqual((False, True), (secret.encode() in stored, hashed.encode() in stored))
            self.assertNotRegex(shown, f'{secret}|{hashed}')


if __name__ == '__main__':
    unittest.main()
