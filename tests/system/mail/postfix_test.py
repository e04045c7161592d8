"""Mail through a real Postfix with a rate limit. It relays nothing, and its network has only loopback."""
import ctypes
import mailbox
import os
import shutil
import subprocess
import tempfile
import time
import unittest
import uuid
from pathlib import Path

from support.shop import TIMEOUT_S, Shop, free_ports, long_test, wait_until

MAILS, QUOTA, PERIOD_S = 300, 100, 30
CLONE_NEWNET, NOBODY = 0x40000000, 65534
BOOKS = [{'id': 1, 'title': 'Emma', 'topic': 'novels', 'stock': MAILS, 'cost': 999}]
SETTINGS = '''
[checkout]
payment = later
delivery = pickup 0
[mail]
from = shop@books.example
'''
MAIN_CF = f'''
compatibility_level = 3.6
queue_directory = {{folder}}/queue
data_directory = {{folder}}/data
maillog_file = /dev/stdout
myhostname = provider.example
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
smtpd_peername_lookup = no
mydestination =
alias_maps =
local_recipient_maps =
smtpd_relay_restrictions = reject_unauth_destination
default_transport = error
virtual_mailbox_domains = mail.example
virtual_mailbox_base = {{folder}}/mail
virtual_mailbox_maps = static:inbox/
virtual_uid_maps = static:{NOBODY}
virtual_gid_maps = static:{NOBODY}
smtpd_client_event_limit_exceptions =
smtpd_client_recipient_rate_limit = {QUOTA}
anvil_rate_time_unit = {PERIOD_S}s
'''
MASTER_CF = '''
{port}   inet       n - n -   - smtpd
cleanup  unix       n - n -   0 cleanup
qmgr     unix       n - n 300 1 qmgr
rewrite  unix       - - n -   - trivial-rewrite
virtual  unix       - n n -   1 virtual
anvil    unix       - - n -   1 anvil
postlog  unix-dgram n - n -   1 postlogd
'''


class Postfix(unittest.TestCase):
    def enter_own_network(self) -> None:
        libc = ctypes.CDLL(None)
        former = self.enterContext(open('/proc/thread-self/ns/net'))
        if libc.unshare(CLONE_NEWNET) != 0:
            self.skipTest('a network namespace needs root')
        self.addCleanup(libc.setns, former.fileno(), CLONE_NEWNET)
        subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)

    def start_postfix(self, folder: Path, port: int) -> None:
        folder.chmod(0o755)
        for name in ('etc', 'queue', 'mail'):
            (folder / name).mkdir()
        os.chown(folder / 'mail', NOBODY, NOBODY)
        (folder / 'etc/main.cf').write_text(MAIN_CF.format(folder=folder))
        (folder / 'etc/master.cf').write_text(MASTER_CF.format(port=port))
        postfix = ['postfix', '-c', str(folder / 'etc')]
        log = self.enterContext((folder / 'log').open('a'))
        self.enterContext(subprocess.Popen([*postfix, 'start-fg'], stdout=log, stderr=log))
        self.addCleanup(subprocess.run, [*postfix, 'stop'], stdout=log, stderr=log)
        wait_until(lambda: 'daemon started' in (folder / 'log').read_text(), what='the start of Postfix')

    @long_test
    def test_all_mails_arrive_over_few_connections(self) -> None:
        if not shutil.which('postfix'):
            self.skipTest('postfix is not installed')
        self.enter_own_network()
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        port, = free_ports(1)
        self.start_postfix(folder, port)
        shop = self.enterContext(Shop(catalogs=1, orders=1, settings=SETTINGS, books=BOOKS, credentials=True))
        shop.start(f'--mail.server=smtp://127.0.0.1:{port}')

        began = time.monotonic()
        addresses = [f'reader{n}@mail.example' for n in range(MAILS)]
        for address in addresses:
            body = {'lines': [{'item': 1}], 'delivery': 'pickup', 'payment': 'later', 'expected_total': 999,
                    'customer': {'name': 'A Reader', 'email': address}}
            headers = {**shop.administrator, 'Idempotency-Key': str(uuid.uuid4())}
            answer = shop.frontend().request('POST', '/v1/checkouts', body, headers)
            self.assertEqual(201, answer.status, answer.text)
        wait_until(lambda: len(list(folder.glob('mail/inbox/new/*'))) >= MAILS,
                   MAILS / QUOTA * (PERIOD_S + 60) + TIMEOUT_S, what='the arrival of all mails')

        log = (folder / 'log').read_text()
        connections, refusals = log.count(': connect from'), log.count('rate limit exceeded')
        print(f'{MAILS} mails in {time.monotonic() - began:.0f} s: {connections} connections, {refusals} refusals')
        self.assertCountEqual(addresses, [mail['Delivered-To'] for mail in mailbox.Maildir(folder / 'mail/inbox')])
        self.assertGreater(refusals, 0)
        self.assertLessEqual(connections, MAILS / 10 + MAILS / 10)      # ten mails on each, and the refused attempts


if __name__ == '__main__':
    unittest.main()
