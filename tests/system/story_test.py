"""The whole story of the original lab, with real processes and the scripts: search, buy, cache, kill, resync."""
import re

from support.local import LocalShopTest
from support.shop import wait_until


class Story(LocalShopTest):
    def logged(self, line):
        wait_until(lambda: re.search(line, self.script('logs')), what=f'the log line "{line}"')

    def stock(self):
        return self.shop.get('/v1/books/2').json()['stock']

    def buy(self, key):
        answer = self.shop.post('/buy?item=2', headers={'Idempotency-Key': key})
        self.assertEqual('Bought RPCs for Dummies', answer.text.strip())

    def test_search_buy_cache_kill_resync(self):
        self.script('run-local', self.shop.config, '--log-level=debug')
        self.assertIn('RPCs for Dummies', self.shop.get('/search?topic=ds').text)

        before = self.stock()
        self.logged(r'frontend-0: cache miss for=item/2\S* replica=catalog-\d')
        self.logged(r'catalog-\d: query for=item/2\S* status=200')
        wait_until(lambda: self.stock() == before and 'cache hit for=item/2' in self.script('logs'), what='a hit')

        self.buy('first-secret')
        self.assertEqual(before - 1, self.stock())
        self.logged(r'frontend-0: POST /buy\?item=2 status=200 ms=\d')
        self.logged(r'frontend-0: purchase through order-\d for=item/2 result=bought order=1 ')
        self.logged(r'order-\d: purchase for=item/2 result=(bought|repeated) order=1 ')
        self.logged(r'frontend-0: invalidation for=\S*item/2')
        for replica in ('catalog-0', 'catalog-1', 'order-0', 'order-1'):
            self.logged(f'{replica}: applied order.placed for=item/2 stock=-1 order=1 ')

        self.assertNotRegex(self.script('logs'), 'listening|peer connected|applied a write|stock.opened')
        self.assertIn('listening', self.script('logs', '--all'))

        leader = re.search(r'catalog-(\d)', self.script('kill-replica', 'catalog-leader', '-SIGKILL'))[1]
        self.script('kill-replica', 'order', '1', '-9')
        self.buy('first-secret')
        self.buy('second-secret')
        self.assertEqual(before - 2, self.stock())

        for name, replica in (('catalog-leader', f'catalog-{leader}'), ('order-1', 'order-1')):
            self.assertIn(f'{replica} serves again', self.script('restart-replica', name))
            self.logged(f'{replica}: applied order.placed for=item/2 stock=-1 order=2 ')
        self.assertIn(f'"stock":{before - 2}', self.shop['catalog', int(leader)].get('/query?item=2').text)

        self.shop.get('/v1/orders/1?key=first-secret')
        self.shop.get('/v1/books?q=third-secret')
        self.shop.get('/fourth-secret')
        self.shop.frontend().request('DELETE', '/v1/reservations/98765432123')
        self.logged('DELETE /v1/reservations/{key} status=')
        lines = self.script('logs', '--all')
        self.assertNotRegex(lines, '-secret|98765432123|/readyz|/heartbeat')
        times = [line.split()[0] for line in lines.splitlines()]
        self.assertEqual(sorted(times), times)
