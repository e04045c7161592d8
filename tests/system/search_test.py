"""GET /v1/books with its search, orders and filters, through a frontend and its cache."""
import unittest

from support import http
from support.shop import UNHURRIED, Shop, free_ports, wait_until

BOOKS = [
    {'id': 1, 'title': 'The Power of Habit', 'topic': 'advice', 'cost': 900, 'stock': 1},
    {'id': 2, 'title': 'The Annotated Hobbit', 'topic': 'novels', 'cost': 3000, 'stock': 0},
    {'id': 3, 'title': 'The Hobbit', 'topic': 'novels', 'cost': 1200, 'stock': 5},
    {'id': 4, 'title': 'Emma', 'topic': 'novels', 'cost': 500, 'stock': 2},
]


class Search(unittest.TestCase):
    def open(self, credentials):
        self.public = f'127.0.0.1:{free_ports(1)[0]}'
        self.shop = self.enterContext(Shop(catalogs=1, orders=1, books=BOOKS, credentials=credentials,
                                           settings=UNHURRIED, arguments=[f'--frontend.public={self.public}']))
        self.shop.start()
        wait_until(lambda: self.ask('sort=title').status == 200, what='the feature level of sorted lists')
        wait_until(lambda: http.accepts(self.public), what='the public listener')

    def ask(self, query, headers=None, address=None):
        return http.request(address or self.shop.frontend().address, 'GET', f'/v1/books?{query}', headers=headers)

    def ids(self, query, headers=None):
        """Of all pages, with one book on each."""
        found, after = [], 0
        while after is not None:
            answer = self.ask(f'{query}&limit=1&after={after}', headers)
            self.assertEqual(200, answer.status, answer.text)
            found += [book['id'] for book in answer.json()['books']]
            after = answer.json()['next']
        return found

    def change(self, item, **members):
        answer = self.shop.patch(f'/v1/books/{item}', members)
        self.assertEqual(200, answer.status, answer.text)

    def test_lists_follow_every_change(self):
        self.open(credentials=False)
        self.assertEqual([4, 2, 3, 1], self.ids('sort=title'))
        self.assertEqual([4, 3, 2], self.ids('sort=newest&topic=novels'))
        self.assertEqual([3, 2], self.ids('q=hobit&sort=relevance'))
        self.assertEqual('hobbit', self.ask('q=hobit&sort=relevance').json()['corrected'])

        self.assertEqual([], self.ids('q=austen&sort=relevance'))
        self.change(4, authors=['Jane Austen'], isbn='0-14-143958-0')
        self.assertEqual([4], self.ids('q=austen&sort=relevance'))
        self.assertEqual([4], self.ids('q=0-14-143958-0'))

        self.assertEqual([4, 1, 3, 2], self.ids('sort=price'))
        self.change(2, cost=100)
        self.assertEqual([2, 4, 1, 3], self.ids('sort=price'))

        self.assertEqual(([1, 3, 4], [2]), (self.ids('in_stock=true'), self.ids('stock_max=0')))
        self.shop.bought((1, 1))
        self.assertEqual(([3, 4], [1, 2]), (self.ids('in_stock=true'), self.ids('stock_max=0')))

        cursor = self.ask('sort=title&limit=1').json()['next']
        for query in ('sort=best', 'sort=title&after=2', 'sort=title&after=', f'sort=price&after={cursor}',
                      f'after={cursor}', 'in_stock=1', 'listed=no', 'stock_max=-1', 'stock_max='):
            self.assertEqual(400, self.ask(query).status, query)

        # Without secret files everybody is staff, but not on the public listener.
        self.assertEqual(200, self.ask('listed=false').status)
        self.assertEqual(401, self.ask('listed=false', address=self.public).status)

    def test_only_the_staff_sees_unlisted_books(self):
        self.open(credentials=True)
        self.change(3, listed=False)
        self.assertEqual([2], self.ids('q=hobbit'))
        self.assertEqual([3], self.ids('q=hobbit&listed=false', self.shop.administrator))
        self.assertEqual(200, self.ask('listed=false', self.shop.administrator).status)
        self.assertEqual(401, self.ask('listed=false').status)
        self.assertEqual(403, self.ask('listed=false', {'Authorization': 'Bearer wrong'}).status)
        self.assertEqual(401, self.ask('listed=false', self.shop.administrator, self.public).status)


if __name__ == '__main__':
    unittest.main()
