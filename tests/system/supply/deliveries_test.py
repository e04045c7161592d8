"""After a wrong delivery and its correction, the shop offers the copies that are on the shelf."""
import random
from concurrent.futures import ThreadPoolExecutor

from support.entries import journal_of
from support.shelf import ShelfTest
from support.shop import TEST_ALL, wait_until


class DeliveryTest(ShelfTest):
    def note(self, copies, *options, command='restock', status=0):
        rows = ''.join(f'\n{item},{quantity}' for item, quantity in copies)
        return self.send(command, 'id,Quantity' + rows, *options, status=status)

    def deliver(self, *copies):
        self.note(copies)
        return self.last_import()

    def spare(self, item):
        """The copies on sale, less those that orders wait for."""
        book = self.book(item)
        return book['stock'] - book.get('waiting', 0)


class Corrections(DeliveryTest):
    def setUp(self):
        self.item = self.add_book(orderable=100)
        self.orders = [self.order(self.item) for _ in range(3)]

    def tearDown(self):
        self.audit()

    def correct(self, delivery, copies, *options):
        return self.note([(self.item, copies)], f'--replaces={delivery}', *options)

    def ship(self, *orders):
        for order in orders:
            self.ask('POST', f'/v1/orders/{order}/shipment', {})

    def test_an_undone_delivery_lets_its_orders_wait_again(self):
        said = self.note([(self.item, 12)], '--dry-run')
        self.assertRegex(said, f'would put aside 1 of .* for order {self.orders[0]}, Ann')
        self.assertEqual(3, self.note([(self.item, 12)]).count('put aside'))
        self.assertIn('open orders and reservations give up 3 copies', self.ctl('import', '--undo'))
        self.assertEqual(-3, self.spare(self.item))
        self.deliver((self.item, 10))
        self.assertEqual(7, self.spare(self.item))

    def test_the_undoing_names_shipped_copies_and_its_advice_is_right(self):
        delivery = self.deliver((self.item, 12))
        self.ship(*self.orders)
        self.assertRegex(self.ctl('import', '--undo'), f'3 copies of item {self.item}\n.*--replaces={delivery}')
        said, twice = self.note([(self.item, 10)]), self.last_import()
        self.assertRegex(said, f'count twice: .*--undo {twice}`.*--replaces={delivery}')
        self.ctl('import', '--undo', str(twice))
        self.correct(delivery, 10)
        self.assertEqual(7, self.spare(self.item))

    def test_a_correction_is_repeated_corrected_and_undone(self):
        delivery = self.deliver((self.item, 12))
        self.ship(self.orders[0])
        self.assertRegex(self.correct(delivery, 2, '--dry-run'), f'would take back 1 .* from order {self.orders[2]}')
        self.assertIn('"The Salt Road": 10 came, not 12\n1 book corrected', self.correct(delivery, 10, '--key=note'))
        self.assertIn('0 books corrected', self.correct(delivery, 10, '--key=note'))
        self.assertEqual(7, self.spare(self.item))
        for copies in 10, 12:
            self.assertIn(f'delivery {delivery} of', self.note([(self.item, copies)], '--dry-run', status=None))
        self.correct(self.last_import(), 2)
        self.assertEqual(-1, self.spare(self.item))
        self.ctl('import', '--undo')
        self.assertEqual(7, self.spare(self.item))
        self.assertIn('fewer copies left', self.correct(delivery, 0))
        self.assertEqual(-2, self.spare(self.item))
        self.assertEqual(3, self.ctl('import', '--undo', delivery).count('; undone'))
        self.assertEqual(-2, self.spare(self.item))

    def test_a_correction_moves_copies_to_other_and_new_titles(self):
        self.send('restock', f'id,SKU,Title,Topic,RRP,Qty\n{self.item},,,,,5\n,N-1,Odes,verse,9,4', '--add-new')
        delivery, other = self.last_import(), self.add_book(sku='N-2')
        right = f'id,SKU,Title,Topic,RRP,Qty\n{other},,,,,2\n,N-2,,,,3\n,N-1,Odes,verse,9,3\n,N-3,Maps,verse,9,1'
        self.send('restock', right, f'--replaces={delivery}', status=1)
        self.assertEqual(2, self.spare(self.item))
        for undoes in False, False, True:
            if undoes:
                self.ctl('import', '--undo', delivery)
            self.send('restock', right, f'--replaces={delivery}', '--add-new')
            books = [self.ask('GET', f'/v1/books?sku=N-{i}')['books'][0] for i in (1, 2, 3)]
            self.assertEqual([3, 5, 1], [book['stock'] for book in books if book.get('listed', True)])
            self.assertEqual(-3, self.spare(self.item))

    def test_one_answer_leaves_out_all_unknown_books_of_a_count(self):
        counted = [(self.item, 9), *((900_000 + i, 1) for i in range(40))]
        self.assertIn('--rows=unknown=skip', self.note(counted, command='count', status=1))
        said = self.note(counted, '--rows=unknown=skip', command='count')
        self.assertEqual(40, said.count('is left out: the shop does not have'))
        self.assertEqual(6, self.spare(self.item))

    def test_a_later_count_stands_until_it_is_undone(self):
        delivery = self.deliver((self.item, 12))
        self.note([(self.item, 9)], command='count')
        count = self.last_import()
        self.assertIn('was counted after the delivery', self.correct(delivery, 10))
        self.assertEqual(6, self.spare(self.item))
        self.assertIn('has no delivery', self.note([(self.item, 1)], f'--replaces={count}', status=1))
        for one in delivery, count:
            self.ctl('import', '--undo', one)
        self.correct(delivery, 10)
        self.assertEqual(7, self.spare(self.item))

    def test_another_answer_under_the_same_key_is_led_to_a_correction(self):
        for line in 2, 3:
            copies, key = [(self.add_book(), 4), (self.add_book(), 6)], f'--key=answer-{line}'
            self.note(copies, key, f'--rows={line}=skip')
            self.assertIn('--replaces=ID', self.note(copies, key, status=1))
            self.note(copies, key, f'--replaces={self.last_import()}')
            self.assertEqual(copies, [(item, self.spare(item)) for item, _ in copies])

    def test_a_note_of_several_batches(self):
        def note(copies):
            return 'SKU,Title,Topic,RRP,Qty' + ''.join(f'\nL-{i},Long {i},long,9,{copies}' for i in range(501))
        self.send('restock', note(2), '--add-new')
        self.assertIn('501 books corrected', self.send('restock', note(1), f'--replaces={self.last_import()}'))
        self.assertEqual([1, 1], [self.spare(self.item + i) for i in (1, 501)])

    def test_damage_and_counts_take_from_the_newest_orders_when_asked(self):
        self.deliver((self.item, 3))
        steps = (lambda *more, **how: self.ctl('restock', self.item, -1, *more, **how),
                 lambda *more, **how: self.ctl('count', self.item, 1, *more, **how),
                 lambda *more, **how: self.note([(self.item, 0)], *more, command='count', **how))
        for lost, step in enumerate(steps, 1):
            self.assertIn('--take-from-orders', step(status=1))
            self.assertIn(f'from order {self.orders[-lost]}, Ann', step('--take-from-orders'))
            self.assertEqual(-lost, self.spare(self.item))
        self.ctl('import', '--undo')
        self.assertEqual(-2, self.spare(self.item))

    def test_a_stock_that_is_set_again_offers_no_further_copies(self):
        for option in '--update-stock', '--update-stock', '--fields=stock':
            self.send('import', f'id,stock\n{self.item},5', option)
            self.assertEqual(2, self.spare(self.item))
        self.ctl('set', self.item, 'stock=5')
        self.assertEqual(2, self.spare(self.item))
        self.send('import', self.ctl('--output=json', 'lookup', self.item), '--update-stock')
        self.assertEqual(2, self.spare(self.item))

    def test_random_notes_corrections_and_undoings(self):
        chance = random.Random(1)
        ordered = {self.item: 3, self.add_book(orderable=100): 0}
        versions = [(self.deliver((self.item, 4)), {self.item: 4})]
        delivery = versions[0][0]
        for step in range(25):
            if versions and chance.random() < 0.3:
                place = chance.randrange(len(versions))
                self.ctl('import', '--undo', versions[place][0])
                del versions[place:]
            else:
                copies = {item: chance.randrange(12) for item in chance.sample(sorted(ordered), chance.randint(1, 2))}
                if '0 books corrected' not in self.note(copies.items(), f'--replaces={delivery}'):
                    versions.append((self.last_import(), copies))
            for item in ordered:
                if chance.random() < 0.2:
                    self.order(item)
                    ordered[item] += 1
                shelf = versions[-1][1].get(item, 0) if versions else 0
                self.assertEqual(shelf - ordered[item], self.spare(item), f'step {step}')


class LongQueue(DeliveryTest):
    # The long run has the default timings, so that a slow step would cause an election.
    replicas, steady, orders = 3, not TEST_ALL, 3000 if TEST_ALL else 150

    def terms(self):
        return [self.shop.wait_leader(role).get('/heartbeat').json()['term'] for role in ('catalog', 'order')]

    def test_undoing_a_delivery_causes_no_election(self):
        item = self.add_book(orderable=self.orders)
        with ThreadPoolExecutor(8) as pool:
            orders = sorted(pool.map(self.order, [item] * self.orders))
        self.deliver((item, self.orders + 1))
        wait_until(lambda: self.spare(item) == 1, what='the last order being served')
        self.shop.wait_settled()
        terms = self.terms()
        self.ctl('import', '--undo')
        wait_until(lambda: self.spare(item) == -self.orders, what='the first order waiting again')
        self.assertIn('waiting', self.ask('GET', f'/v1/orders/{orders[0]}')['lines'][0])
        self.assertEqual(terms, self.terms())
        taken = [entry['order'] for entry in journal_of(self.shop) if entry['type'] == 'order.deallocated']
        self.assertEqual(orders[::-1], taken)
        self.audit()
