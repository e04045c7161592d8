"""A newcomer's first commands: a role without a file, and scripts that report what really happened."""
import os
import shutil
import socket
import subprocess
import unittest

from support.local import LocalShopTest
from support.paths import odd_folder
from support.shop import BIN, TIMEOUT_S, TOP, Shop, wait_until

SAMPLE = """ip link set lo up
said() { until grep -qsF -e "$2" "$1"; do sleep 0.1; done; }
"$0" --role=frontend 2>frontend &
said frontend 'missing="bookstored --role=catalog, bookstored --role=order"'
"$0" --role=catalog 2>catalog &
said catalog 'missing="bookstored --role=order"'
"$0" --role=order 2>order &
said frontend 'all three roles'
curl -fs --retry 30 --retry-delay 1 -X POST 'http://127.0.0.1:3213/buy?item=2' -H 'Idempotency-Key: first'
"""
# The order server's port is the only ephemeral port of this network namespace.
ONE_EPHEMERAL_PORT = """ip link set lo up
said() { until grep -sE -e "$2" "$1"; do sleep 0.1; done; }
echo 3212 3212 >/proc/sys/net/ipv4/ip_local_port_range
"$0" --role=catalog 2>catalog &
said catalog 'cannot reach peer.*:3212'
"$0" --role=order 2>order &
said order 'listening|in use'
"""


def run(*command, **more):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=2 * TIMEOUT_S, **more)


class Roles(unittest.TestCase):
    def run_apart(self, script):
        """Returns the script's output and its home folder."""
        apart = ('unshare', '--map-root-user', '--net', '--pid', '--kill-child')     # its ports are fixed
        if not shutil.which('ip') or run(*apart, 'true').returncode != 0:
            self.skipTest('there are no network namespaces here')
        home = odd_folder(self)
        done = run(*apart, 'sh', '-ec', script, BIN / 'bookstored', cwd=home,
                   env={'HOME': str(home), 'PATH': os.environ['PATH']})
        return done.stdout, home

    def test_three_commands_are_a_shop(self):
        said, home = self.run_apart(SAMPLE)
        self.assertEqual('Bought RPCs for Dummies', said.strip())
        self.assertIn('.local/state/bookstored/order-0', (home / 'order').read_text())
        self.assertTrue((home / '.local/state/bookstored/order-0/order').is_dir())

    def test_a_peer_that_connects_to_itself_leaves_the_port_free(self):
        said, _ = self.run_apart(ONE_EPHEMERAL_PORT)
        self.assertRegex(said, r'reason=unreachable\n.*order-0: listening')

    def test_a_new_shop_names_the_processes_that_it_waits_for(self):
        shop = self.enterContext(Shop())
        started = [shop[role, 0] for role in ('catalog', 'order', 'frontend')]
        for process in started:
            process.start()
        wait_until(lambda: all('missing="catalog-1, order-1"' in process.log.read_text() for process in started))


class Scripts(LocalShopTest):
    def test_a_restart_keeps_the_options(self):
        (self.folder / 'a token').touch(0o600)
        (self.folder / 'a token').write_text('t' * 24)
        proxy = self.enterContext(socket.create_server(('127.0.0.1', 0)))       # it never answers
        self.script('run-local', self.shop.config, '--shop.currency', 'EUR', '--cluster.admin-secret-file=a token',
                    '--first-start=1', '--log-level=info', cwd=self.folder, BOOKSTORED_SHOP_NAME='Kept & Sons',
                    http_proxy=f'http://127.0.0.1:{proxy.getsockname()[1]}')

        def check():
            shop = self.shop.get('/v1/shop').json()
            self.assertEqual(('EUR', 'Kept & Sons'), (shop['currency'], shop['name']))
            self.assertEqual(401, self.shop.frontend().request('PATCH', '/v1/books/1', {'cost': 1}).status)
        self.script('restart-replica', 'frontend', '0', '--log-level=debug')
        self.assertIn('unknown option', self.script('restart-replica', 'frontend-0', '--colour', status=2))
        check()
        self.script('run-local', '--stop')
        self.assertIn('--shop.currency', self.script('run-local', self.shop.config, '--log-level=warning'))
        self.script('restart-replica', 'frontend-0')
        check()

    def test_a_shop_whose_folder_was_removed_is_noticed_and_stopped(self):
        self.script('run-local', self.shop.config)
        other = str(self.folder / 'other')
        self.assertIn('in use', self.script('run-local', self.shop.config, SHOP_RUN=other, status=1))
        shutil.rmtree(self.folder / 'run', ignore_errors=True)
        self.assertIn('runs already', self.script('run-local', self.shop.config, status=1))
        self.assertEqual('stopped\n', self.script('run-local', '--stop'))
        self.assertFalse(self.shop.frontend().ready())

    def test_cdpath_does_not_mislead_a_script(self):
        done = run('sh', '-c', '. scripts/lib/script.sh; echo "$top"', 'scripts/demo', cwd=TOP,
                   env=self.environment | {'CDPATH': '.:/usr'})
        self.assertEqual(f'{TOP}\n', done.stdout)

    def test_an_old_pid_file_ends_no_other_shop(self):
        other = self.enterContext(Shop(catalogs=1, orders=1))['catalog', 0]
        other.start()
        wait_until(other.readiness, what='an answer')
        (self.folder / 'run/catalog-0').mkdir(parents=True)
        for arguments in (['--stop'], [self.shop.config]):
            (self.folder / 'run/catalog-0/pid').write_text(f'{other.popen.pid}\n')
            self.script('run-local', *arguments)
            self.assertTrue(other.running())

    def test_a_taken_port_ends_the_start_and_leaves_no_process(self):
        with socket.create_server(('127.0.0.1', self.shop.frontend().port)):
            self.assertRegex(self.script('run-local', self.shop.config, status=1), 'frontend-0 has ended: .*in use')
        self.assertIn('no process was running', self.script('run-local', '--stop'))
        self.assertRegex(self.script('logs'), 'frontend-0: .*in use')

    def test_every_script_explains_itself_and_refuses_unknown_arguments(self):
        files = [file for folder in ('scripts', 'scripts/fault') for file in (TOP / folder).iterdir() if file.is_file()]
        self.assertGreater(len(files), 35)
        for file in files:
            with self.subTest(file.name):
                self.assertGreater(len(self.script(file, '--help').split()), 15)
                if file.name not in ('demo', 'status'):      # bookstorectl checks theirs
                    self.script(file, '--colour', status=2)

    def test_reproduce_says_that_programs_are_missing(self):
        missing = r'\Areproduce: the programs are not built'
        self.assertRegex(self.script('reproduce', f'--bin={self.folder}', status=1), missing)
        self.assertRegex(self.script('reproduce', SHOP_BIN=str(self.folder), status=1), missing)


class Setup(unittest.TestCase):
    def setup_with(self, gcc_version='16', cmake_version='4.4.0', cmake='exit 1', **stand_ins):
        """scripts/setup with nothing in its path but basic tools and these shell scripts."""
        stand_ins['c++'] = f'echo {gcc_version}'
        stand_ins['cmake'] = f'[ "$1" != --version ] || {{ echo cmake version {cmake_version}; exit; }}\n{cmake}'
        tools = odd_folder(self)
        for name in ('awk', 'dirname', 'env', 'grep', 'mktemp', 'rm', 'sed', 'sort', 'tail', 'tr'):
            (tools / name).symlink_to(shutil.which(name))
        for name, text in {'id': 'echo 0', 'curl': '', 'apt_cache': 'echo "  Candidate: 1"', **stand_ins}.items():
            file = tools / name.replace('_', '-')
            file.touch(0o755)
            file.write_text(f'#!/bin/sh\n{text}\n')
        done = run(TOP / 'scripts/setup', '--quiet', '--quick', env={'PATH': '.'}, cwd=tools)
        return done.returncode, done.stdout

    def test_it_needs_no_package_if_cmake_finds_everything(self):
        self.assertEqual((0, ''), self.setup_with(cmake=''))
        self.assertEqual((0, ''), self.setup_with(cmake='', dpkg_query=''))
        status, said = self.setup_with(cmake='echo Could NOT find ICU >&2; exit 1')
        self.assertEqual(1, status)
        self.assertIn('Could NOT find ICU', said)

    def test_it_refuses_an_old_toolchain_before_it_installs_anything(self):
        for versions, message in (({'gcc_version': '9'}, 'GCC 16 or later, but finds 9.'),
                                  ({'gcc_version': '15.2.0'}, 'GCC 16 or later, but finds 15.2.0.'),
                                  ({'gcc_version': ''}, 'GCC 16 or later, but finds none.'),
                                  ({'cmake_version': '3.25.1'}, 'CMake 4.4 or later, but finds 3.25.1.')):
            status, said = self.setup_with(**versions, dpkg_query='', apt_get='echo called apt-get')
            self.assertEqual(1, status)
            self.assertIn(message, said)
            self.assertNotIn('called apt-get', said)
        self.assertEqual((0, ''), self.setup_with(gcc_version='17.1.0', cmake_version='4.10.0', cmake=''))

    def test_the_quick_build_does_not_need_clang(self):
        def without(package):
            offers = f'[ "$2" = {package} ] || echo "  Candidate: 1"'
            return self.setup_with(dpkg_query='', apt_get='', apt_cache=offers)
        status, said = without('clang-22')
        self.assertEqual(0, status, said)
        self.assertRegex(said, r'the quick build uses GCC.*\n.*installing with apt-get:.* libicu-dev')
        self.assertNotRegex(said, 'installing.*clang')
        status, said = without('libicu-dev')
        self.assertEqual(1, status)
        self.assertIn('no package libicu-dev', said)

    def test_a_toolchain_replaces_no_command_and_needs_a_debian_system(self):
        root = odd_folder(self)
        done = run(TOP / 'scripts/install-toolchain', root)
        self.assertEqual(1, done.returncode)
        self.assertIn('there is no Debian system', done.stdout)
        for name in ('etc/debian_version', 'usr/local/bin/cmake'):
            (root / name).parent.mkdir(parents=True)
            (root / name).write_text('mine')
        done = run(TOP / 'scripts/install-toolchain', root)
        self.assertEqual(1, done.returncode)
        self.assertIn('cmake is in the way', done.stdout)
        self.assertEqual('mine', (root / 'usr/local/bin/cmake').read_text())
        self.assertFalse((root / 'opt').exists())

    def test_it_completes_a_newer_boost(self):
        status, said = self.setup_with(dpkg_query='echo install ok installed libboost1.88-dev', apt_get='')
        self.assertEqual(0, status, said)
        self.assertIn('libboost-url1.88-dev', said)
        self.assertNotIn('1.81', said)

    def test_it_names_the_command_that_ends_a_conflict(self):
        status, said = self.setup_with(dpkg_query='', apt_get='echo "Remv libboost-dev [1.74]"')
        self.assertEqual(1, status)
        self.assertIn('apt-get remove libboost-dev\n', said)

    def test_installed_units_name_the_installed_programs(self):
        root = odd_folder(self)
        done = run('cmake', '--install', BIN, '--prefix', '/opt/shop', '--component', 'systemd',
                   env={**os.environ, 'DESTDIR': '.'}, cwd=root)
        self.assertEqual(0, done.returncode, done.stdout)
        units = root / 'opt/shop/lib/systemd/system'
        self.assertEqual(sorted(os.listdir(TOP / 'systemd')), sorted(os.listdir(units)))
        self.assertIn('ExecStart=/opt/shop/bin/bookstored ', (units / 'bookstored@.service').read_text())
