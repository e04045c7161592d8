"""The shop whose data is in tests/releases/orders."""
import uuid
from typing import Any

from .entries import all_orders, read
from .shop import Shop

BOOK, MAP, NOVEL, ATLAS = 1, 2, 3, 4
SETTINGS = '''[shop]
currency = EUR
[checkout]
payment = later
url = https://books.example
delivery = pickup 0
delivery = post 3.90 DE
tax = books 7
tax = goods 19
'''


def attempt(shop: Shop, method: str, target: str, /, **body: Any) -> Any:
    return shop.frontend().request(method, target, body or None, {'Idempotency-Key': str(uuid.uuid4())})


def send(shop: Shop, method: str, target: str, /, **body: Any) -> Any:
    answer = attempt(shop, method, target, **body)
    assert answer.status < 300, f'{method} {target} {body}: {answer.text}'
    return answer.json()


def ledger_of(shop: Shop) -> list[Any]:
    transactions: list[Any] = []
    after = 0
    while after is not None:
        page = read(shop, f'/v1/ledger?test=true&after={after}')
        transactions, after = transactions + page['transactions'], page['next']
    return transactions


def without_later_members(order: dict[str, Any]) -> dict[str, Any]:
    """Release 0.5.0 has added `line` to the lines of checkouts, and later ones members that follow from the account."""
    assert all(line.get('line', n) == n for n, line in enumerate(order['lines'], 1)), order
    if 'refunded_to' in order:
        assert sum(way['amount'] for way in order['refunded_to']) == order['refunded'], order
    later = ('due', 'adjustable', 'repayable', 'refunded_to', 'give_back', 'undoable_refunds')
    order = {name: order[name] for name in order if name not in later}
    return {**order, 'lines': [{name: line[name] for name in line if name != 'line'} for line in order['lines']]}


def accounts_of(shop: Shop) -> dict[str, Any]:
    """All that an upgrade must leave as it is. The actions of an order may grow."""
    found = {'ledger': ledger_of(shop), 'books': read(shop, '/v1/books')['books']}
    for listed in all_orders(shop):
        path = f'/v1/orders/{listed["order"]}'
        found[path] = without_later_members(read(shop, path))
        found[path].pop('actions', None)
        for paper in found[path].get('invoices', []):
            found[paper['number']] = shop.get(f'{path}/papers/{paper["number"]}', headers={'Accept': 'text/plain'}).text
    days = f'from={found["ledger"][0]["day"]}&to={found["ledger"][-1]["day"]}'
    for by in ('tax', 'book', 'method', 'tax&basis=supply'):
        found[f'report by {by}'] = read(shop, f'/v1/reports/sales?test=true&{days}&by={by}')
    return found
