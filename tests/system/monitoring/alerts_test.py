"""The findings of a real shop that is broken in one way after another, and the rules of etc/alerts.yml."""
import concurrent.futures
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest

from support import breakage
from support.shop import BIN, LONG_LEASE, TIMEOUT_S, TOP, Shop, wait_until

RULES = TOP / 'etc' / 'alerts.yml'
CODES = re.findall(r'(?m)^    \{(?:\.code = )?"([a-z-]+)"', (TOP / 'src/services/findings/codes.cpp').read_text())
# These depend on the machine, or on the age of the shop.
IGNORED = {'disk-low', 'disk-slow', 'clock-differs', 'clocks-disagree', 'backup-missing'}


def codes(shop):
    return {finding['code'] for finding in shop.get('/v1/findings').json()['findings']} - IGNORED


def codes_of_doctor(shop):
    done = subprocess.run([BIN / 'bookstorectl', f'--config={shop.config}', '--output=json', 'doctor'],
                          capture_output=True, text=True, timeout=TIMEOUT_S)
    return {finding['code'] for check in json.loads(done.stdout)['checks'] for finding in check['findings']} - IGNORED


class Findings(unittest.TestCase):
    def expect(self, shop, *expected):
        """Frontend and doctor agree."""
        try:
            wait_until(lambda: codes(shop) == set(expected) == codes_of_doctor(shop))
        except AssertionError:
            self.fail(f'expected {expected}, but the frontend has {codes(shop)}, and doctor {codes_of_doctor(shop)}')

    def test_outages(self):
        with Shop(catalogs=3, orders=3, frontends=1, settings=LONG_LEASE + breakage.SETTINGS) as shop:
            shop.start()
            self.expect(shop)
            breakage.lost_majority(shop)
            self.expect(shop, 'replica-down', 'replica-not-ready', 'order-no-leader')
            for p in shop.of('order'):
                if not p.running():
                    p.start()
            self.expect(shop)
            breakage.failed_replicas(shop)
            wait_until(lambda: codes(shop) >= {'replica-failed', 'catalog-no-leader'}, what='the failed replicas')

    def test_damage_that_a_scrub_or_a_start_finds(self):
        def at_start(shop):
            target = shop['catalog', 2]
            self.assertEqual(0, target.stop())
            breakage.change_a_title(target)
            shop.restart('catalog', 2)

        def check(harm, settings):
            with Shop(catalogs=3, orders=1, frontends=1, settings=LONG_LEASE + settings) as shop:
                shop.start()
                shop.wait_settled()
                harm(shop)
                self.expect(shop, 'data-repaired')
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(check, (breakage.damage_that_is_repaired, at_start), (breakage.SETTINGS, '')))

    def test_the_manual_has_every_code(self):
        manual = ''.join(page.read_text() for page in (TOP / 'docs' / 'operate').glob('*.md'))
        self.assertGreater(len(CODES), 40)
        self.assertEqual([], [code for code in CODES if f'`{code}`' not in manual])


class Alerts(unittest.TestCase):
    def setUp(self):
        if not shutil.which('promtool') and os.environ.get('CI') != 'true':
            self.skipTest('promtool is not installed')

    def expect(self, series, query, samples):
        """`series` and `samples` map names with labels to values. The query runs after two minutes."""
        test = {'interval': '15s',
                'input_series': [{'series': name, 'values': values} for name, values in series.items()],
                'promql_expr_test': [{'expr': query, 'eval_time': '2m', 'exp_samples': [
                    {'labels': labels, 'value': value} for labels, value in samples.items()]}]}
        with tempfile.NamedTemporaryFile('w', suffix='.json') as file:
            json.dump({'rule_files': [str(RULES)], 'evaluation_interval': '10s', 'tests': [test]}, file)
            file.flush()
            done = subprocess.run(['promtool', 'test', 'rules', file.name], capture_output=True, text=True,
                                  timeout=TIMEOUT_S)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_each_finding_raises_one_alert(self):
        series = {f'bookstored_finding{{code="{code}", severity="error", instance="{at}"}}': '0 1x10'
                  for code in CODES for at in 'ab'}
        series['bookstored_finding{code="ended", severity="error"}'] = '1 1 0x10'
        self.expect(series, 'count by (code) (ALERTS{alertstate="firing", code!=""})',
                    {f'{{code="{code}"}}': 1 for code in CODES})

    def test_the_rules_name_only_codes_that_exist(self):
        named = '|'.join(re.findall(r'\{code=~?"([^"]+)"', RULES.read_text())).split('|')
        self.assertEqual([], [code for code in named if code not in CODES])

    def test_a_shop_that_cannot_report(self):
        query = 'count by (alertname) (ALERTS{alertstate="firing"})'
        shop_down, process_down = '{alertname="BookstoredShopDown"}', '{alertname="BookstoredProcessDown"}'
        self.expect({'up{job="bookstored"}': '1 0x10'}, query, {shop_down: 1, process_down: 1})
        serving = {'up{job="bookstored"}': '1x10', 'bookstored_purchase_seconds_count': '0x10'}
        self.expect(serving | {'bookstored_ready{role="frontend"}': '1x10'}, query, {})
        self.expect(serving | {'bookstored_ready{role="frontend"}': '1 0x10'}, query, {shop_down: 1})


if __name__ == '__main__':
    unittest.main()
