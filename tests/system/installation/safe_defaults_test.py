"""What a shop refuses without any option: other web sites, another currency, and a first start without its data."""
import re
import shutil
import signal
import subprocess
import unittest

from support import http
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Shop, wait_until

FROM_A_PAGE = {'Origin': 'https://other.example', 'Sec-Fetch-Site': 'cross-site'}


def status_of(process, method, target, headers, body=None):
    return http.request(process.address, method, target, body, headers, repeat=True).status


class OtherSites(unittest.TestCase):
    def test_a_shop_without_secrets_obeys_only_its_own_pages_and_names(self):
        shop = self.enterContext(Shop(1, 1, 1, QUICK_ELECTIONS + '[checkout]\nurl = https://Books.example:8443/shop\n'))
        shop.start()
        frontend, before = shop.frontend(), shop.get('/v1/books/2').json()
        self.assertEqual(403, status_of(frontend, 'GET', '/buy?item=2', {'Sec-Fetch-Site': 'cross-site'}))
        outside_loopback = {'User-Agent': 'Mozilla/5.0 (X11; Linux x86_64)', 'Accept-Language': 'en'}
        self.assertEqual(403, status_of(frontend, 'GET', '/buy?item=2', outside_loopback))
        self.assertEqual(403, status_of(frontend, 'PATCH', '/v1/books/2', FROM_A_PAGE, {'cost': 1}))
        self.assertEqual(403, status_of(shop['catalog', 0], 'POST', '/update?item=2', FROM_A_PAGE, {'cost': 1}))
        self.assertEqual(before, shop.get('/v1/books/2').json())
        for target in ('/v1/orders', '/v1/books/2'):    # the cache has the second one
            for name, status in (('other.example', 403), ('1.2.3.4.other.example:80', 403), ('localhost.example', 403),
                                 ('shop', 200), ('10.0.0.1:80', 200), ('[::ffff:10.0.0.1]', 200),
                                 ('BOOKS.example', 200)):
                self.assertEqual(status, status_of(frontend, 'GET', target, {'Host': name}), (target, name))
        powershell = {'User-Agent': 'Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4'}
        for headers in (powershell, {'Origin': 'https://books.example:8443'}, {'Origin': f'http://{frontend.address}'}):
            self.assertEqual(200, status_of(frontend, 'POST', '/buy?item=2', headers))

        def reloaded(lines, status):
            shop.config.write_text(text + lines)
            frontend.signal(signal.SIGHUP)
            wait_until(lambda: status_of(frontend, 'GET', '/v1/books/2', {'Host': 'other.example'}) == status)
        text, tokens = shop.config.read_text(), shop.folder / 'tokens'
        tokens.touch(0o600)
        tokens.write_text('alice: 0123456789abcdef\n')
        reloaded(f'[cluster]\nadmin-secret-file = {tokens}\n', 200)
        reloaded('', 403)
        reloaded('[http]\nrefuse-other-sites = no\n', 200)


class Currency(unittest.TestCase):
    def test_it_changes_only_before_the_first_sale(self):
        shop = self.enterContext(Shop(1, 1, 1, QUICK_ELECTIONS))
        shop.start('--shop.currency=EUR')
        for process in shop.processes.values():
            process.stop()
        shop.start()
        shop.bought((2, 1))
        for process in reversed(shop.processes.values()):
            process.stop()
        for process in shop.processes.values():
            for arguments in ((), ('--check-config',)):
                done = subprocess.run(process.command('--shop.currency=JPY', *arguments), capture_output=True,
                                      text=True, timeout=TIMEOUT_S)
                self.assertEqual(2, done.returncode, process.name)
                self.assertRegex(done.stderr, f'has sold in USD.*remove {re.escape(str(process.data))}/currency')

        for process in shop.processes.values():
            (process.data / 'currency').unlink()
        shop.start('--shop.currency=GBP')
        for file in (process.data / 'currency' for process in shop.processes.values()):
            wait_until(lambda: file.exists() and file.read_text() == 'GBP\n', what='the stored currency')

    def test_a_kill_right_after_the_first_sale_does_not_free_it(self):
        def sell_a_card(shop):
            body = {'gift_cards': [{'amount': 2500, 'code': 'BCDFGHJKLNPRSTUV'}], 'payments': [{'method': 'cash'}]}
            self.assertEqual(201, shop.post('/v1/sales', body, headers={'Idempotency-Key': 'card'}).status)

        def kill(shop):
            for process in shop.processes.values():
                process.kill()

        for sell in (lambda shop: shop.bought((2, 1)), sell_a_card):
            with Shop(1, 1, 1, QUICK_ELECTIONS) as shop:
                shop.start('--shop.currency=EUR')
                self.assertEqual(409, shop.order((2, 1000)).status)    # a refusal is no sale
                kill(shop)
                shop.start()
                sell(shop)
                kill(shop)
                done = subprocess.run(shop['catalog', 0].command('--shop.currency=JPY'), capture_output=True,
                                      text=True, timeout=TIMEOUT_S)
                self.assertEqual(2, done.returncode)
                self.assertIn('has sold in USD', done.stderr)
                shop.start()
                wait_until((shop.frontend().data / 'currency').exists, what='the stored currency')


class Init(unittest.TestCase):
    def test_a_public_shop_keeps_its_copies_and_waits_for_lost_data(self):
        shop = self.enterContext(Shop(1, 1, 1))
        printed = subprocess.check_output([BIN / 'bookstorectl', 'init', '--domain=books.example', 'localhost'],
                                          cwd=shop.folder, text=True, timeout=TIMEOUT_S)
        etc = shop.folder / 'bookstore' / 'localhost'
        text = (etc / 'bookstored.conf').read_text().replace('/etc/bookstored', str(etc))
        for usual, process in zip((3211, 3212, 3213), shop.processes.values()):
            text = text.replace(f'localhost:{usual}', process.address)
        shop.config.write_text(text.replace('public = 127.0.0.1:8080\n', ''))
        shop.credential = {'Authorization': 'Bearer ' + (etc / 'secret').read_text().strip()}
        permits, = re.findall('install -d .*', printed)
        subprocess.run(permits.replace('/var/lib/bookstored', str(shop.folder)), shell=True, check=True)
        shop.start()
        before = shop.get('/v1/books/2').json()
        self.assertEqual(403, shop.order((2, 1)).status)
        self.assertEqual(403, status_of(shop.frontend(), 'GET', '/buy?item=2', {}))
        self.assertEqual(before, shop.get('/v1/books/2').json())

        for process in shop.processes.values():
            process.kill()
            shutil.rmtree(process.data)
            process.start()
        wait_until(lambda: 'no permit' in shop['catalog', 0].readiness(), what='the refusal')


if __name__ == '__main__':
    unittest.main()
