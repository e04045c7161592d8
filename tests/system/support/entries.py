"""Reads a shop's journal, books and orders, and compares them."""
import itertools
from collections import Counter
from contextlib import suppress

from .shop import wait_until


def read(shop, target, role='frontend'):
    """Asks the processes of `role` in turn, until one listens."""
    processes = itertools.cycle(shop.of(role))

    def answered():
        with suppress(ConnectionError):
            return next(processes).get(target, headers=shop.administrator if role == 'frontend' else None)
    answer = wait_until(answered, what=f'an answer to {target}')
    assert answer.status == 200, f'{target}: {answer.status} {answer.text}'
    return answer.json()


def journal_of(shop, after=0):
    entries = []
    while (page := read(shop, f'/v1/journal?after={after}&limit=1000'))['entries']:
        entries, after = entries + page['entries'], page['next']
    return entries


def stock_of(shop):
    return {book['id']: book['stock'] for book in read(shop, '/v1/books')['books']}


def all_orders(shop):
    orders, after = [], 0
    while after is not None:
        page = read(shop, f'/v1/orders?after={after}', 'order')
        orders, after = orders + page['orders'], page['next']
    return orders


def types(entries):
    return [entry['type'] for entry in entries]


def explained_journal(test, shop):
    """The journal of a quiet shop. Asserts that it has no holes, and that its deltas add up to the stock."""
    entries, sums, before = journal_of(shop), Counter(), 0
    for entry in entries:
        if entry['type'] == 'shop.restored':
            test.assertEqual(before, entry['kept'], entry)
            test.assertGreater(entry['number'], before + 1, entry)
        else:
            test.assertEqual(before + 1, entry['number'], entry)
        before = entry['number']
        for change in entry['stock']:
            sums[change['item']] += change['delta']
    listed = stock_of(shop)
    others = [read(shop, f'/v1/books/{item}') for item in sums if item not in listed]
    goods = {book['id']: book['stock'] for book in others if book.get('counter_only')}
    test.assertEqual({**listed, **goods}, dict(sums))
    return entries
