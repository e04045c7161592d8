"""An upgrade of the hosts, one after the other and under load: from the first version that can be upgraded in this way to this one."""
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

import guide
from guide import ALL, HOSTS, TOP, on, run, wait_until

FORMER = '015b212'
# From the guide of that version, whose shops start with sample books.
FORMER_COMMANDS = 'bookstorectl init shop-1 shop-2 shop-3', 'bookstorectl --endpoints=shop-2:3213 buy 1'


def packages_of(commit, folder):
    """In `folder`."""
    with tempfile.TemporaryDirectory() as checkout:
        for command in (('git', 'clone', '-q', TOP, checkout), ('git', '-C', checkout, 'checkout', '-q', commit),
                        (f'{checkout}/scripts/package', folder)):
            done = run(*command, timeout=7200)
            assert done.returncode == 0, done.stdout + done.stderr
    return sorted(Path(folder).glob('*.deb'))


def feature_levels():
    return [group['feature_level'] for group in json.loads(on(1, 'bookstorectl --output=json status'))['groups']]


class Upgrade(unittest.TestCase):
    def test_hosts_are_upgraded_under_load_and_then_refuse_the_former_version(self):
        with tempfile.TemporaryDirectory() as newer, tempfile.TemporaryDirectory() as former:
            guide.boot(newer)
            self.addCleanup(run, HOSTS, 'down')
            guide.follow(packages_of(FORMER, former), commands=FORMER_COMMANDS)
            for host in ALL:
                run(HOSTS, 'copy', newer, host, '/root/newer')
        self.assertEqual([1, 1], feature_levels())
        self.assertEqual(0, subprocess.run([HOSTS.with_name('drill'), 'upgrade'], check=False).returncode)
        wait_until(lambda: feature_levels() == [13, 13], 'the new feature level')

        on(3, 'apt-get install -y --allow-downgrades ./bookstored_*.deb')
        # A program checks the schema before the feature level. It is that of the newest table or column in use.
        for unit, schema in (('bookstored@catalog-2', 12), ('bookstored@order-2', 6)):
            refusal = f'schema version {schema} is newer than this program knows (1); run the newer program that wrote it'
            wait_until(lambda: refusal in on(3, f'journalctl -q -o cat -p err -u {unit}'), f'the refusal of {unit}')
            wait_until(lambda: on(3, f'systemctl show --value -p ExecMainStatus {unit}') == '1', f'the exit of {unit}')

        on(3, 'apt-get install -y /root/newer/*.deb')
        wait_until(guide.is_whole, 'all replicas are up')
        self.assertIn('total', on(1, 'bookstorectl --endpoints=shop-3:3213 buy 2'))
        self.assertIn('clean', on(1, 'bookstorectl audit'))


if __name__ == '__main__':
    unittest.main()
