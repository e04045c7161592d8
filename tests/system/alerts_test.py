"""The rules of etc/alerts.yml, on the metrics of a real shop that is broken in one way after another."""
import concurrent.futures
import json
import os
import re
import shutil
import subprocess
import time
import unittest

from support import breakage
from support.shop import LONG_LEASE, TIMEOUT_S, TOP, Shop, wait_until

RULES = TOP / 'etc' / 'alerts.yml'
SCRAPE_S = 15
BREAKS_AT_S = 150   # in promtool's time, just after a scrape
# These depend on the machine, or on a clock that runs.
IGNORED = 'BookstoredDiskFull|BookstoredDiskSlow|BookstoredClockDiffers'


def scrape(shop):
    """series -> value, as Prometheus stores what the rules use."""
    used = set(re.findall(r'\bbookstored_\w+', RULES.read_text())) - {'bookstored_config_info'}
    samples = {}
    for p in shop.processes.values():
        target = f'job="bookstored",instance="{p.name}"'
        samples[f'up{{{target}}}'] = int(p.running())
        text = p.get('/metrics').text if p.running() else ''
        for name, labels, value in re.findall(r'^(\w+)(?:\{(.*)\})? (\S+)$', text, re.MULTILINE):
            if name in used:
                samples[f'{name}{{{target},{labels}}}'] = float(value)
    return samples


def series(before, after, broken_at, seconds):
    """For promtool: the values of `before`, and from BREAKS_AT_S on those of `after`."""
    def values(name, samples, count):
        if name not in samples:
            return ['stale'] + ['_'] * count
        is_time = '_timestamp_seconds' in name and samples[name] > 0
        return [f'{samples[name] - int(broken_at) + BREAKS_AT_S if is_time else samples[name]:f}'] * (count + 1)
    return [{'series': name, 'values': ' '.join(values(name, before, BREAKS_AT_S // SCRAPE_S) +
                                                values(name, after, seconds // SCRAPE_S))}
            for name in {**before, **after}]


class Alerts(unittest.TestCase):
    def setUp(self):
        if not shutil.which('promtool') and os.environ.get('CI') != 'true':
            self.skipTest('promtool is not installed')

    def promtool(self, file):
        done = subprocess.run(['promtool', 'test', 'rules', file], capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def expect(self, shop, harm, firing):
        """`firing`: seconds after the harm -> all alerts that fire then, if the metrics stay as they are."""
        before, broken_at = scrape(shop), time.time()
        harm(shop)
        checks = [{'expr': f'group by (alertname) (ALERTS{{alertstate="firing", alertname!~"{IGNORED}"}})',
                   'eval_time': f'{BREAKS_AT_S + seconds}s',
                   'exp_samples': [{'labels': f'{{alertname="Bookstored{name}"}}', 'value': 1} for name in names]}
                  for seconds, names in firing.items()]
        test = {'interval': f'{SCRAPE_S}s', 'input_series': series(before, scrape(shop), broken_at, max(firing)),
                'promql_expr_test': checks}
        file = shop.folder / 'test.json'
        file.write_text(json.dumps({'rule_files': [str(RULES)], 'evaluation_interval': '10s', 'tests': [test]}))
        self.promtool(file)

    def test_made_up_series(self):
        self.promtool(TOP / 'tests' / 'system' / 'alerts_test.yml')

    def test_outages(self):
        settings = '[http]\nrequest-ms = 3500\n' + breakage.SETTINGS     # buyers wait this long for their 503
        with Shop(catalogs=3, orders=3, frontends=1, settings=settings) as shop:
            shop.start()
            settle(shop)
            with self.subTest('a healthy shop'):
                self.expect(shop, lambda shop: shop.bought((1, 1)), {60: [], 1200: []})

            with self.subTest('a lost majority'):
                self.expect(shop, buyers_after(breakage.lost_majority),
                            {50: ['NoLeader', 'ShopDown', 'PurchasesFail'],
                             90: ['NoLeader', 'ShopDown', 'PurchasesFail', 'ProcessDown']})
            for p in shop.of('order'):
                if not p.running():
                    p.start()
            settle(shop)

            with self.subTest('failed replicas'):
                self.expect(shop, buyers_after(breakage.failed_replicas),
                            {50: ['ReplicaFailed', 'NoLeader', 'ShopDown', 'PurchasesFail'],
                             360: ['ReplicaFailed', 'NoLeader', 'ShopDown', 'NotReady']})

    def test_harm_that_buyers_do_not_notice(self):
        with Shop(catalogs=3, orders=1, frontends=1, settings=LONG_LEASE + breakage.SETTINGS) as shop:
            shop.start()
            settle(shop)
            with self.subTest('a failed backup'):
                self.expect(shop, breakage.failed_backup, {840: [], 960: ['BackupFailed']})
            with self.subTest('a good one after it'):
                self.expect(shop, lambda shop: self.assertEqual(0, breakage.back_up(shop)), {960: []})
            with self.subTest('damage that a scrub finds'):
                self.expect(shop, settled_after(breakage.damage_that_is_repaired), {30: ['DataDamaged'], 3900: []})

    def test_damage_that_a_start_finds(self):
        def harm(shop):
            target = shop['catalog', 2]
            self.assertEqual(0, target.stop())
            breakage.change_a_title(target)
            shop.restart('catalog', 2)
        with Shop(catalogs=3, orders=1, frontends=1, settings=LONG_LEASE) as shop:
            shop.start()
            settle(shop)
            self.expect(shop, settled_after(harm), {30: ['DataDamaged']})


def readiness(shop):
    return {name: value for name, value in scrape(shop).items() if name.startswith('bookstored_ready')}


def settle(shop):
    shop.wait_settled()
    wait_until(lambda: all(readiness(shop).values()), what='the metric of readiness')


def settled_after(harm):
    def both(shop):
        harm(shop)
        settle(shop)
    return both


def buyers_after(harm):
    def both(shop):
        harm(shop)
        wait_until(lambda: 'bookstored_ready{role="frontend"} 0' in shop.get('/metrics').text, what='the frontend')
        with concurrent.futures.ThreadPoolExecutor(5) as buyers:
            assert set(buyers.map(lambda _: shop.order((3, 1)).status, range(5))) == {503}
    return both


if __name__ == '__main__':
    unittest.main()
