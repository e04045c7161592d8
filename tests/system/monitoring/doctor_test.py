"""bookstorectl doctor: what it says about a healthy shop, and about one where several things are wrong."""
import json
import re
import subprocess
import unittest

from demo_test import Demo
from support.shop import BIN, LONG_LEASE, TIMEOUT_S, TOP, Shop, environment, wait_until


def run(shop, *arguments):
    return subprocess.run([str(BIN / 'bookstorectl'), f'--config={shop.config}', *map(str, arguments)], capture_output=True, text=True,
                          timeout=TIMEOUT_S)


def settled_doctor(shop, *options):
    """Its first report without a detour or a probation. A start on a busy machine may cause these for some seconds."""
    def report():
        done = run(shop, *options, 'doctor')
        return None if re.search('only through a third one|a frontend has delayed writes', done.stdout) else done
    return wait_until(report, what='the end of detours and probations')


class Doctor(unittest.TestCase):
    def test_a_healthy_shop_needs_nothing_but_a_backup(self):
        with Shop(catalogs=2, orders=1, frontends=2, settings=LONG_LEASE, credentials=True) as shop:
            shop.start()
            before = settled_doctor(shop)
            self.assertEqual(1, before.returncode, before.stdout + before.stderr)
            self.assertIn('no replica knows of a backup', before.stdout)
            self.assertIn('\n1 finding\n', before.stdout)
            self.assertEqual(0, run(shop, 'backup', shop.folder / 'first.shop').returncode)
            for p in shop.processes.values():       # they remember it
                p.stop()
            shop.start()
            after = settled_doctor(shop)
            self.assertEqual(0, after.returncode, after.stdout + after.stderr)
            self.assertIn('\nhealthy\n', after.stdout)
            self.assertRegex(after.stdout, r'\nok +alarm +nobody gets a mail')

            support_file = settled_doctor(shop, '--output=json')
            self.assertEqual(0, support_file.returncode)
            said = json.loads(support_file.stdout)['processes']
            self.assertEqual([p.name for p in shop.processes.values()], [p['name'] for p in said])
            self.assertIn('bookstored_config_info{key="http.idle-ms"', said[0]['metrics'])
            for file in (shop.secret_file, shop.admin_secret_file):
                self.assertNotIn(file.read_text().split()[-1], support_file.stdout)

    def test_each_thing_that_is_wrong_is_found_with_its_remedy(self):
        with Shop(catalogs=3, orders=1, frontends=1, settings=LONG_LEASE, tls=True) as shop:     # its certificates are valid for two days
            other = shop['catalog', 1]
            other.config = shop.folder / 'other.conf'
            other.config.write_text(shop.config.read_text() + '[http]\nidle-ms = 5000\n')
            shop.start()
            shop.kill('catalog', 2)
            wait_until(lambda: run(shop, 'status').stdout.count('down') == 1, what='the frontend missing catalog-2')
            shop.bought((1, 1))     # waits for the election, if catalog-2 was the leader
            wait_until(lambda: all(p.ready() for p in shop.processes.values() if p.running()), what='the others being ready')
            done = run(shop, '--output=json', 'doctor')
            self.assertEqual(1, done.returncode, done.stderr)
            found = {(c['check'], f['severity'], f['where'], f['problem'], f['remedy']) for c in json.loads(done.stdout)['checks'] for f in c['findings']}
            checks = [check for check, *_ in sorted(found)]
            self.assertEqual([*8 * ['certificates'], 'configuration', 'processes'], checks, found)
            by_check = {finding[0]: finding for finding in found}
            self.assertEqual(('error', f'catalog-2 ({shop["catalog", 2].address})'), by_check['processes'][1:3])
            self.assertIn('on its host, start catalog-2', by_check['processes'][4])
            self.assertEqual(f'catalog-1 ({other.address})', by_check['configuration'][2])
            self.assertEqual('http.idle-ms is 5000, elsewhere 620000', by_check['configuration'][3])
            self.names_exist(shop)

    def names_exist(self, shop):
        """Alert rules and dashboard use only metrics that the processes have."""
        json.loads((TOP / 'etc' / 'grafana.json').read_text())
        exposed = ''.join(p.get('/metrics').text for p in shop.processes.values() if p.running())
        for file in ('alerts.yml', 'grafana.json'):
            used = set(re.findall(r'\b(?:bookstored|process)_\w+', (TOP / 'etc' / file).read_text()))
            used.discard('bookstored_finding')      # it appears with the first finding that lasts
            self.assertGreater(len(used), 1)
            self.assertEqual([], [name for name in used if not re.search(f'^{name}[{{ ]', exposed, re.MULTILINE)], file)

    def test_the_demo_is_healthy(self):
        with Demo('--customers=1', layout='2+1+2', env=environment(LONG_LEASE)) as demo:
            demo.wait_sales(1)
            command = [BIN / 'bookstorectl', f'--endpoints=127.0.0.1:{demo.port + 1}', 'doctor']
            wait_until(lambda: subprocess.run(command, capture_output=True, timeout=TIMEOUT_S).returncode == 0, what='a demo without findings')
            demo.end()

    def test_without_any_process_it_says_how_to_start_them(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            done = run(shop, 'doctor')
            self.assertEqual(1, done.returncode)
            self.assertEqual(3, done.stdout.count('systemctl start bookstored@'), done.stdout)


if __name__ == '__main__':
    unittest.main()
