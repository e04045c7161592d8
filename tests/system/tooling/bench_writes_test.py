"""tests/bench/writes runs, and its load generator counts only answered purchases."""
import re
import subprocess
import sys
import unittest

from support.shop import BIN, TIMEOUT_S, TOP, Shop, environment, free_ports, wait_until

sys.path.append(str(TOP / 'tests' / 'bench' / 'lib'))
from peers.base import LeftOut, Tools, need  # noqa: E402
from peers.shops import Bookstored, BookstoredCheckouts, catalogue  # noqa: E402


class BenchWrites(unittest.TestCase):
    def test_a_table_can_be_pasted(self):
        done = subprocess.run([TOP / 'tests' / 'bench' / 'writes', f'--bin={BIN}', '--only=bookstored-2', '--clients=1,8', '--load=hot', '--seconds=1',
                               '--rounds=1'], capture_output=True, text=True, timeout=3 * TIMEOUT_S, env=environment())
        self.assertEqual(0, done.returncode, done.stderr)
        rows = re.findall(r'^\| (\d+) \| bookstored, 2 catalogs, 2 orders \| .* \| ([\d,]+) \| 1\.00 \|', done.stdout, re.MULTILINE)
        self.assertEqual(['1', '8'], [clients for clients, _ in rows])
        self.assertTrue(all(int(rate.replace(',', '')) > 0 for _, rate in rows), rows)
        busiest, each = re.findall(r'^\| 8 \|[^|]*\| ([\d,.]+) \| (catalog-0.*) \|$', done.stdout, re.MULTILINE)[0]
        parts = dict(part.rsplit(' ', 1) for part in each.split(', '))
        self.assertEqual(['catalog-0', 'catalog-1', 'order-0', 'order-1', 'frontend-0'],
                         [name.removesuffix(' (leads)') for name in parts])
        self.assertEqual(busiest, max(parts.values(), key=lambda us: float(us.replace(',', ''))))

    def test_its_count_equals_the_copies_sold(self):
        with Tools() as tools, Shop(2, 2, 1, books=catalogue(5)) as shop:
            shop.start()
            peer = Bookstored(5, free_ports, tools)
            with peer:
                peer.port = shop.frontend().port
                figures = peer.run(4, 5, 1, 0.2)
            sold = 5 * 1_000_000_000 - sum(book['stock'] for book in shop.wait_agreement())
            self.assertEqual(0, figures['failed'])
            self.assertGreater(figures['answered'], 0)
            # Each of the four was sent one more, whose answer nobody waited for.
            self.assertTrue(figures['all'] <= sold <= figures['all'] + 4, (figures, sold))

    def test_its_checkouts_become_unpaid_orders(self):
        with Tools() as tools, Shop(1, 1, 1, settings=BookstoredCheckouts.settings, books=catalogue(20)) as shop:
            shop.start()
            with BookstoredCheckouts(20, free_ports, tools) as peer:
                peer.port = shop.frontend().port
                self.assertEqual(0, peer.run(4, 20, 0.3, 0)['failed'])
            order, = wait_until(lambda: shop.get('/v1/orders?payment=unpaid&limit=1').json()['orders'])
            self.assertEqual((590, 'Berlin'), (order['total'], order['customer']['address']['city']))

    def test_a_missing_program_is_left_out(self):
        with self.assertRaisesRegex(LeftOut, 'no-such-program is not installed'):
            need('sh', 'no-such-program')


if __name__ == '__main__':
    unittest.main()
