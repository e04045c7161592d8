"""docs/operate/backup.md and restore.md with servers for S3 and SFTP, and a move while a customer buys.

The fourth host is the outside world. NEWER_TOOLS names a folder with rclone 1.65 or later, which serves S3."""
import email
import os
import re
import subprocess
import unittest

from backup_test import let_the_timer_fire
from entrance_test import DOMAIN, OUTSIDE, DomainTest, serves, set_dns
from grow_test import AS_STAFF
from guide import HOSTS, blocks_of, on, run, wait_until
from shop_guide_test import STAND_IN, mails, start_mail_server

INSTALL = 'apt-get install -y ./bookstored_*.deb ./bookstorectl_*.deb'
REPOSITORY = 's3:http://10.0.0.4:9000/shop'
KEYS = 'AWS_ACCESS_KEY_ID=the-shop AWS_SECRET_ACCESS_KEY=the-secret-of-s3'
ENV = '/etc/bookstored/backup.env'


class SellingTest(DomainTest):
    def open_to_the_network(self, host):
        return re.findall(r'(?:0\.0\.0\.0|\*|\]):(321\d)', on(host, 'ss -Hltn').replace('[::1]', 'loopback'))


@unittest.skipUnless(os.environ.get('NEWER_TOOLS'), 'NEWER_TOOLS is not set')
class Offsite(SellingTest):
    def start_s3(self):
        on(OUTSIDE, 'mkdir -p s3 && systemd-run -u s3 --collect /root/rclone serve s3 /root/s3 --addr=10.0.0.4:9000 '
                    '--config=/dev/null --auth-key=the-shop,the-secret-of-s3 && '
                    'curl -sS --retry 60 --retry-delay 1 --retry-all-errors 10.0.0.4:9000')

    def restic(self, words, host=1):
        return on(host, f'set -a; . {ENV}; restic --no-cache -r $OFFSITE {words}')

    def night(self, expected, status=1):
        """Takes a backup, which keeps all earlier ones."""
        files = set(on(1, 'ls /var/backups/bookstored/*.shop').split())
        on(1, 'systemctl reset-failed; systemctl start bookstored-backup', status)
        said = on(1, 'journalctl --sync; journalctl -qo cat --cursor-file=cursor -u bookstored-backup')
        print(said, flush=True)
        self.assertRegex(said, expected)
        self.assertLess(files, set(on(1, 'ls /var/backups/bookstored/*.shop').split()))
        self.assertEqual(bool(status), 'off-site backup has failed' in on(1, 'bookstorectl doctor', None))

    def test_four_faults_and_a_restore_from_the_repository_alone(self):
        run(HOSTS, 'copy', f"{os.environ['NEWER_TOOLS']}/rclone", OUTSIDE, '/root/rclone', check=True)
        self.start_s3()
        self.open_the_shop()
        self.follow('Take cards', *[''] * 7, 'sk_test_stand_in', 'whsec_test_stand_in', 'none')
        on(1, f'{AS_STAFF} settings payments=later payments=stripe')
        on(1, f'{KEYS} bookstorectl setup --offsite={REPOSITORY}')
        password, first = on(1, 'cat /etc/bookstored/offsite-password'), self.restic('list snapshots')

        for name, expected in (('RESTIC_PASSWORD_FILE=/etc/hostname', 'the password is not that of the repository'),
                               ('AWS_SECRET_ACCESS_KEY=another', 'the server refuses the access key')):
            on(1, f'echo {name} >>{ENV}')
            self.night(expected)
            on(1, f"sed -i '$d' {ENV}")
        # The server dies once restic has locked the repository, so the lock stays.
        locked = 'timeout 300 sh -c "until ls s3/shop/locks/*[0-9a-f]; do :; done" >/dev/null 2>&1'
        with subprocess.Popen([HOSTS, 'run', str(OUTSIDE), f'{locked}; systemctl kill --signal=KILL s3']):
            self.night('its server does not answer')
        self.start_s3()
        self.night('(?s)has a lock.*stored off-site', status=0)
        self.assertIn(first, self.restic('list snapshots'))
        self.assertEqual('', self.restic('list locks --no-lock'))
        texts = [email.message_from_string(mail['content']).get_payload(decode=True) for mail in mails()]
        self.assertIn(b'off-site repository', b''.join(texts))
        self.assertNotRegex(on(1, 'journalctl'), f'{password}|the-secret-of-s3')
        order = on(1, f'{AS_STAFF} order 1')
        restore = f'{KEYS} RESTIC_PASSWORD={password} bookstorectl restore --offsite={REPOSITORY} --hosts=shop-2 --run'
        on(2, INSTALL)
        self.assertIn(f'still answers at https://{DOMAIN}', on(2, f'{restore} 2>&1', 1))
        on(1, 'sync')
        run(HOSTS, 'cut', 1, check=True)

        start_mail_server(2)
        on(2, 'systemd-run bookstorectl stripe-stand-in --events=http://127.0.0.1:8080/v1/stripe/events')
        for host in (2, OUTSIDE):
            on(host, f"sed -i 's/.* {DOMAIN}$/10.0.0.2 {DOMAIN}/' /etc/hosts")
        code, = re.findall(rf'https://{DOMAIN}/office#/join/(\w+)', on(2, f'{restore} 2>&1'))
        self.assertEqual('', on(2, 'ls bookstore'))
        self.assertIn('"owner"', on(OUTSIDE, f'''curl -fsS --retry 30 --retry-all-errors https://{DOMAIN}/v1/sign-ins \\
                                                 --json '{{"code": "{code}"}}' '''))
        print(on(2, f'{AS_STAFF} audit --wait=60'))
        self.assertEqual((order, []), (on(2, f'{AS_STAFF} order 1'), self.open_to_the_network(2)))
        wanted = ('{"lines": [{"item": 1}], "delivery": "pickup", "payment": "stripe", '
                  '"customer": {"name": "Test", "email": "card@books.example"}}')
        checkout = on(OUTSIDE, f"curl -fsS https://{DOMAIN}/v1/checkouts --json '{wanted}' "
                               "-H 'Idempotency-Key: the-key-after-the-restore'")
        session = re.search(r'"payment_url":"[^"]*/([^"/]+)"', checkout)[1]
        on(2, f'curl -fsS -X POST {STAND_IN}/sessions/{session}/pay')
        wait_until(lambda: on(2, '''grep card@books.example mail/inbox.jsonl | grep '"authenticated": true' ''', None),
                   'the confirmation of the paid order')
        on(2, f'systemctl start bookstored-backup && bookstorectl verify --offsite={REPOSITORY}')

        snapshots = self.restic('list snapshots', 2)
        run(HOSTS, 'boot', 1, check=True)
        on(1, 'rm /var/backups/bookstored/*; bookstorectl host wait --ready')
        self.assertEqual('exit-code', let_the_timer_fire(1))
        self.assertIn('this is a former host', on(1, 'journalctl --sync; journalctl -u bookstored-backup'))
        self.assertEqual(snapshots, self.restic('list snapshots', 2))
        self.assertIn(' 2 orders', on(2, f'bookstorectl verify --offsite={REPOSITORY}'))

    def test_sftp_beside_roots_own_restic_and_a_restore_on_a_new_host(self):
        self.open_the_shop()
        repository = f'sftp:saver@shop-{OUTSIDE}:shop'
        setup = f'bookstorectl setup --offsite={repository} 2>&1'
        key, = re.findall('ssh-ed25519 .*', on(1, setup, 1))
        on(OUTSIDE, 'useradd -m -p "*" saver && install -Dm 644 .ssh/authorized_keys ~saver/.ssh/authorized_keys && '
                    f'echo {key} >>~saver/.ssh/authorized_keys')
        self.assertIn('stored off-site', on(1, setup))

        on(1, f"rm /var/backups/bookstored/*; systemd-run -u own -p EnvironmentFile={ENV} sh -c "
              "'sleep infinity | restic --no-cache -r $$OFFSITE backup --stdin'")
        lock = wait_until(lambda: self.restic('list locks --no-lock'), "the lock of root's restic")
        self.assertEqual('success', let_the_timer_fire(1))
        self.assertEqual((lock, 2), (self.restic('list locks --no-lock'), len(self.restic('list snapshots').split())))

        password, order = on(1, 'cat /etc/bookstored/offsite-password'), on(1, f'{AS_STAFF} order 1')
        run(HOSTS, 'cut', 1, check=True)
        on(2, INSTALL)
        said = on(2, f'RESTIC_PASSWORD={password} bookstorectl restore --offsite={repository} --hosts=shop-2 --run '
                     '2>&1')
        self.assertNotIn('has failed', said)
        self.assertEqual((order, 3), (on(2, f'{AS_STAFF} order 1'), len(self.restic('list snapshots', 2).split())))


class Move(SellingTest):
    def attempt(self, last_step=None):
        """Kills the move when it prints its `last_step`th line of progress. Returns its status and its output."""
        move = blocks_of('Move')[0].strip()
        if last_step:
            move = (f"setsid -w bash -c '{move} 2>&1 | {{ n=0; while read -r line; do echo \"$line\"; "
                    f"[[ $line != \\[* ]] || ((++n < {last_step})) || kill -9 0; done; }}'")
        done = run(HOSTS, 'run', 1, 'bash', '-c', move, stdin=subprocess.DEVNULL)
        return done.returncode, done.stdout + done.stderr

    def begin(self):
        self.open_the_shop()
        on(2, INSTALL)
        start_mail_server(2)
        self.start_customer()

    def assert_has_all_orders(self, host):
        self.customer.stdin.close()
        self.customer.wait()
        numbers = {one['answer']['order'] for one in self.checkouts()}
        self.assertEqual(len(self.checkouts()), len(numbers))
        on(host, f'{AS_STAFF} audit --wait=60')
        stock = on(host, "curl -fsS 127.0.0.1:8080/v1/books/1 | grep -oP '\"stock\":\\K\\d+'")
        self.assertEqual((20_000 - len(numbers), []), (int(stock), self.open_to_the_network(host)))
        print(len(numbers), 'orders', flush=True)

    def test_the_shop_moves_while_it_sells_behind_a_firewall_and_with_fish(self):
        self.begin()
        on(2, 'chsh -s /usr/bin/fish')
        # As `ufw limit ssh` does, it refuses the sixth connection.
        on(2, "nft 'add table inet few; add chain inet few ssh_in { type filter hook input priority 0; }; "
              "add rule inet few ssh_in tcp dport 22 tcp flags syn limit rate over 2/minute burst 5 packets drop'")
        with self.step('until the DNS must change'):
            status, said = self.attempt()
        self.assertEqual((1, True, True, True), (status, 'both sell now' in said, serves(1), serves(2)), said)
        self.assertNotIn('has failed', said)
        set_dns('10.0.0.2')
        with self.step('after the change'):
            status, said = self.attempt()
        self.assertEqual(0, status, said)
        self.assertEqual([], [one for one in self.checkouts() if one['errors']])
        print(on(2, 'bookstorectl doctor', None))
        on(2, 'bookstorectl setup --mail-staff=none')
        self.assert_has_all_orders(2)

    def test_the_move_is_killed_at_each_step(self):
        self.begin()
        seen, last_step = set(), 1
        for _ in range(200):
            with self.step(f'killed at line {last_step}'):
                status, said = self.attempt(last_step)
            steps = re.findall(r'(?m)^\[\d+/\d+\] (.*)', said)
            print('   ', steps[-1], flush=True)
            if 'has moved' in said:
                break
            if 'both sell now' in said:
                set_dns('10.0.0.2')
            else:
                self.assertEqual(last_step, len(steps), said)
            last_step = last_step + 1 if steps[0] in seen else 1
            seen.add(steps[0])
        self.assertIn('has moved', said)
        self.assert_has_all_orders(2)

    def test_a_move_is_taken_back_before_and_after_the_new_host_has_joined(self):
        self.begin()
        with self.step('interrupted, and taken back'):
            on(2, 'systemctl mask bookstored@catalog-1')
            self.assertIn('shop-2 starts its processes\nRemove the cause', self.attempt()[1])
            on(1, blocks_of('Take it back')[0].replace('\n', ' && ') + 'true')
        on(2, 'rm -rf /etc/bookstored/* /var/lib/bookstored/*')
        with self.step('joined, and taken back'):
            self.assertIn('both sell now', self.attempt()[1])
            on(1, blocks_of('Take it back')[0].replace('\n', ' && ') + 'true')
        self.assert_has_all_orders(1)
