"""docs/openapi.json and the running programs agree: each documented operation, parameter and status is tried at each role that it names,
and the answers have the documented status, headers and members."""
import hmac
import json
import re
import socket
import subprocess
import time
import unittest
import urllib.parse
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from support import http, schemas
from support.open_library import OpenLibrary
from support.shop import BIN, TOP, Shop, wait_until
from support.stripe import WEBHOOK_SECRET, StripeStandIn, events_of

DOCUMENT = json.loads((TOP / 'docs' / 'openapi.json').read_text())
METHODS = ('get', 'post', 'patch', 'put', 'delete')
BOOK = {'title': 'Knots', 'topic': 'sea', 'cost': 900, 'stock': 2}
BOOKS = [{'id': 1, 'title': 'Tides', 'topic': 'sea', 'cost': 1250, 'stock': 100_000}, {'id': 2, 'title': 'Winds', 'topic': 'sea', 'cost': 5, 'stock': 0},
         {'id': 3, 'title': 'Reefs', 'topic': 'sea', 'cost': 900, 'stock': 1}, {'id': 4, 'title': 'Card', 'topic': 'goods', 'cost': 350, 'stock': 0, 'untracked': True},
         *({'title': f'{i} '.ljust(500, 'x'), 'topic': 'long', 'cost': 1, 'stock': 1} for i in range(9_000))]  # more than an answer holds
NODE = '0123456789abcdef'       # nobody's
SETTINGS = '[http]\nrequest-ms = 5000\n[frontend]\nupload-mb = 1\nimages-mb = 1\n[checkout]\npayment = later, stripe\ndelivery = post 3.90 DE\ndelivery = pickup 0\ntax = books 7\nseller = Quay 2\ntax-number = DE1\nurl = http://127.0.0.1\nmails-per-address-max = 0\n'
LINES = {'lines': [{'item': 1}]}
CUSTOMER = {'name': 'Test', 'email': 'test@books.example', 'address': {'line1': 'Quay 1', 'city': 'Kiel', 'country': 'DE'}}
CHECKOUT = {**LINES, 'delivery': 'post', 'payment': 'later', 'customer': CUSTOMER}
JPEG = b'\xff\xd8\xff'

# Further parameters of a successful call, beside the parameters' examples.
BODIES = {'addBook': BOOK, 'changeBook': {'delta': 1}, 'updateBook': {'delta': 1}, 'createOrder': {'lines': [{'item': 1}]}, 'addMember': {'slot': 0},
          'handOverLeadership': {'slot': 0},
          'changeStock': {'changes': [{'item': 1, 'delta': 1}]}, 'importBooks': {'books': [BOOK]}, 'readBookFile': 'title,topic,price\nKnots,sea,9\n',
          'createReservation': LINES, 'createQuote': {**LINES, 'delivery': 'post', 'country': 'DE'}, 'createCheckout': CHECKOUT, 'receiveStripeEvent': '{}',
          'uploadImage': JPEG, 'previewPage': {'markdown': '*Hello*'}, 'savePage': {'title': 'Us', 'markdown': 'Hello'},
          'saveSettings': {'notice': 'Hello'}, 'inviteStaff': {'name': 'packer'}, 'signIn': {'code': 'none'},
          'shipOrder': {'tracking': '1Z'}, 'correctTracking': {'tracking': '2Z'}, 'returnOrder': {'refund': 1}, 'correctCustomer': {'address': {'line2': 'Shed 2'}},
          'previewSignIn': {'code': 'none'}, 'mailSignInLink': {'email': 'nobody@books.example'},
          'quoteSample': {'notice': 'Hello'}, 'lookUpSku': {'sku': 'Z-4'}, 'lookUpBook': {'isbn': '9786000000011'},
          'sellAtCounter': {**LINES, 'payments': [{'method': 'cash'}], 'tendered': 5000}, 'editSupply': {'minimum': 1}, 'orderFromSupplier': LINES,
          'returnToSupplier': LINES, 'writeCsvFile': {'rows': [{'cells': [{'text': 'Tides'}]}]},
          'moveCash': {'amount': 1, 'reason': 'Change'}, 'closeTill': {'counted': 1}, 'lookUpGiftCard': {'code': 'KEEPS-ITS-OWN-CODE'},
          'importGiftCards': lambda: {'gift_cards': [{'code': uuid.uuid4().hex, 'balance': 900}]},
          'issueGiftCard': lambda: {'code': uuid.uuid4().hex, 'amount': 900}, 'replaceGiftCard': lambda: {'code': uuid.uuid4().hex},
          'moveGiftCardBalance': {'amount': -1, 'method': 'cash'}, 'payOrders': {'orders': [1]},
          'correctTaxClass': {'item': 1, 'tax_class': 'books'},
          'adjustOrder': {'item': 1, 'amount': -1}}
ICON = next((TOP / 'src' / 'web' / 'dist' / 'bookstored').glob('icon-*.svg')).name
EXAMPLES = {'item': 1, 'topic': 'sea', 'id': 1, 'q': 'tid', 'limit': 2, 'after': 1, 'offset': 0, 'number': 1, 'wait': 1, 'order': 1, 'node': NODE, 'backup': 'none', 'report': 'daily', 'file': ICON,
            'ahead': 'false', 'cannot_mail': 'false', 'locked_out': 'false',
            'Bookstore-Min-Version': 1, 'If-None-Match': '"0"', 'If-Match': '*', 'sort': 'title', 'in_stock': 'true', 'stock_max': 1, 'listed': 'true', 'ids': '2,1',
            'isbn': '9780131103627', 'dry_run': 'true', 'defaults': 'stock=1', 'columns': 'title=title', 'encoding': 'latin1', 'partial': 'true',
            'round_prices': 'true', 'all': 'true', 'untracked': 'true', 'line': '1:1',
            'status': 'open', 'payment': 'unpaid', 'email': CUSTOMER['email'], 'flagged': 'true', 'force': 'false', 'key': 'key-of-createReservation',
            'from': time.strftime('%Y-%m-%d', time.gmtime()), 'to': time.strftime('%Y-%m-%d', time.gmtime(time.time() + 86_400)), 'by': 'book', 'format': 'csv',
            'needs': 'payment', 'currency': 'USD', 'paper': 'receipt', 'orders': '1', 'min_age_s': 3600, 'part': None, 'author': 'Ann', 'name': 'about',
            'rows': 'all=take', 'cost': 900, 'class': 'books', 'country': 'DE', 'state': 'SH',
            'lines': '1:1', 'keep': 'invoices', 'basis': 'supply', 'sku': 'Z-4', 'purpose': 'catalogue', 'waiting': 'true',
            'card': 1, 'closing': 1, 'last4': 'CODE', 'code': '', 'Bookstore-Till': 'side', 'until': 9_999, 'counts': 'true',
            'supplier': 'Quay', 'confirm': 'open-order', 'test': 'true', 'at': '2026-01-31', 'unsold_since': '2026-01-31',
            'total': 'page'}
GUARDED = ('buyByGet', 'buy', 'createOrder', 'createReservation', 'releaseReservation')     # by the checkout, at frontends
ORDER_CHANGES = ('payOrder', 'shipOrder', 'cancelOrder', 'returnOrder', 'correctCustomer', 'eraseCustomer',
                 'undoPayment', 'correctTracking', 'markReady', 'issueInvoice', 'adjustOrder', 'undoRefund', 'undoStep', 'confirmAgain',
                 'settleWithdrawal', 'correctTaxClass')     # each call gets a new order
PURCHASES = ('buyByGet', 'buy', 'createOrder', 'getOrder', 'getPaper')      # whose example is the first order's key
# Optional parameters that a call must have all the same.
NEEDED = {'eraseCustomer': ['confirm'], 'invalidate': ['item'], 'queryCatalog': ['item'], **dict.fromkeys(('getOrder', 'getPaper', 'withdrawOrder', 'getCheckout', 'giveUpCheckout'), ['Idempotency-Key'])}

# (operation, status, arguments of ask()): what makes the programs answer so.
FORM = {'Content-Type': 'application/x-www-form-urlencoded'}
LARGE = ' ' * 70_000
REFUSALS = [
    ('reportDailyBackup', 404, dict(report='weekly')),
    ('searchTopic', 413, dict(topic='long')),
    ('lookup', 404, dict(item=99_999)),
    ('buyByGet', 404, dict(item=99_999)),
    ('buyByGet', 422, {'item': 2, 'Idempotency-Key': 'the-first'}),
    ('buy', 404, dict(item=99_999)),
    ('buy', 422, {'item': 2, 'Idempotency-Key': 'the-first'}),
    ('hasCrashed', 404, dict(id=9)),
    ('addBook', 409, dict(body={**BOOK, 'id': 1})),
    ('addBook', 413, dict(body=LARGE)),
    ('addBook', 415, dict(body='title=Knots', headers=FORM)),
    ('addBook', 422, {'body': {**BOOK, 'stock': 3}, 'Idempotency-Key': 'key-of-addBook'}),
    ('getShop', 304, {'If-None-Match': '*'}),
    ('getConsole', 304, {'If-None-Match': '*'}),
    ('getShop', 431, dict(headers={'Cookie': 'a' * 40_000})),
    ('getConsole', 431, dict(headers={'Cookie': 'a' * 40_000})),
    ('getWebFile', 304, {'If-None-Match': '*'}),
    ('getWebFile', 404, dict(file='none')),
    ('getShop', 404, dict(more='book=99999')),
    ('getSitemap', 404, dict(part='none')),
    *((name, 404, dict(name='none')) for name in ('getPage', 'removePage')),
    *((name, status, arguments) for name in ('savePage', 'removePage')
      for status, arguments in ((412, {'If-Match': '"999999"'}), (422, {'Idempotency-Key': 'the-first'}))),
    ('getPage', 304, {'If-None-Match': '*'}),
    ('getPage', 412, {'If-Match': '"999999"'}),
    ('savePage', 413, dict(body=LARGE * 8)),
    ('savePage', 415, dict(body='a=1', headers=FORM)),
    *(('lookUpBook', status, dict(body={'isbn': isbn})) for status, isbn in ((404, '9786000000028'), (502, '9786000000035'), (413, LARGE))),
    *((name, 415, dict(body='a=1', headers=FORM)) for name in ('lookUpBook', 'lookUpSku', 'releaseGiftCards', 'importGiftCards')),
    ('importGiftCards', 413, dict(body=LARGE * 8)), ('importGiftCards', 422, {'Idempotency-Key': 'the-first'}),
    ('lookUpSku', 413, dict(body=LARGE)),
    ('releaseGiftCards', 422, {'Idempotency-Key': 'the-first'}),
    ('getImage', 304, {'If-None-Match': '*'}),
    ('getImage', 404, dict(hash='0' * 64)),
    ('uploadImage', 412, dict(headers={'If-Match': '"1"'})),
    ('uploadImage', 413, dict(body=LARGE * 4)),
    ('uploadImage', 415, dict(body=b'GIF89a')),
    ('uploadImage', 422, {'body': JPEG * 2, 'Idempotency-Key': 'key-of-uploadImage'}),
    ('getBook', 304, {'If-None-Match': '*'}),
    ('getBook', 412, {'If-Match': '"999999"'}),
    ('getBook', 404, dict(id=99_999)),
    ('changeBook', 404, dict(id=99_999)),
    ('changeBook', 409, dict(id=2, body={'delta': -1})),
    ('changeBook', 412, {'If-Match': '"999999"'}),
    ('changeBook', 413, dict(body=LARGE)),
    ('changeBook', 415, dict(body='delta=1', headers=FORM)),
    ('changeBook', 422, {'body': {'delta': 2}, 'Idempotency-Key': 'key-of-changeBook'}),
    ('listBooks', 401, dict(listed='false')),
    ('listBooks', 403, dict(listed='false', headers={'Authorization': 'Bearer guess'})),
    ('getOffice', 304, {'If-None-Match': '*'}),
    ('getOffice', 431, dict(headers={'Cookie': 'a' * 40_000})),
    ('changeStock', 404, dict(body={'changes': [{'isbn': '9780131103627', 'delta': 1}]})),
    ('changeStock', 409, dict(body={'changes': [{'item': 2, 'delta': -1}]})),
    ('changeStock', 413, dict(body=LARGE)),
    ('changeStock', 415, dict(body='item=1', headers=FORM)),
    ('changeStock', 422, {'body': {'changes': [{'item': 1, 'delta': 2}]}, 'Idempotency-Key': 'key-of-changeStock'}),
    ('undoImport', 404, dict(id=1)),
    ('undoImport', 415, dict(body='a=b', headers=FORM)),
    ('importBooks', 404, dict(body={'books': [BOOK], 'matches': [{'row': 0, 'item': 9999}]})),
    ('importBooks', 413, dict(body=LARGE * 8)),
    ('importBooks', 415, dict(body='title=Knots', headers=FORM)),
    ('importBooks', 422, {'body': {'books': [{'id': 1}]}, 'Idempotency-Key': 'key-of-importBooks'}),
    ('readBookFile', 413, dict(body=LARGE * 16)),
    ('readBookFile', 422, dict(body='title\nKnots\n')),
    ('createOrder', 404, dict(body={'lines': [{'item': 99_999}]})),
    ('createOrder', 409, dict(body={'lines': [{'item': 2}]})),
    ('createOrder', 413, dict(body=LARGE)),
    ('createOrder', 415, dict(body='item=1', headers=FORM)),
    ('createOrder', 422, {'body': {'lines': [{'item': 2}]}, 'Idempotency-Key': 'the-first'}),
    ('getOrder', 404, dict(number=99_999)),
    ('readJournal', 410, dict(after=99_999_999)),
    ('queryCatalog', 404, dict(item=99_999)),
    ('queryCatalog', 422, dict(item=None, topic='long')),
    ('updateBook', 404, dict(item=99_999)),
    ('updateBook', 409, dict(item=2, body={'delta': -1})),
    ('updateBook', 412, {'If-Match': '"999999"'}),
    ('updateBook', 413, dict(body=LARGE)),
    ('updateBook', 422, {'body': {'delta': 2}, 'Idempotency-Key': 'key-of-updateBook'}),
    ('getBackup', 404, {}),
    ('readBackup', 404, {}),
    ('addMember', 409, {}),
    ('handOverLeadership', 409, dict(body={'slot': 9})),
    ('removeMember', 404, {}),
    *((name, status, dict(body={**BODIES[name], 'lines': [{'item': item}]}))
      for name in ('createReservation', 'createQuote', 'createCheckout') for status, item in ((404, 99_999), (409, 2))),
    *((name, 413, dict(body=LARGE)) for name in ('createReservation', 'createQuote', 'createCheckout', *ORDER_CHANGES)),
    ('receiveStripeEvent', 413, dict(body=LARGE * 16)),
    *((name, 415, dict(body='item=1', headers=FORM)) for name in ('createReservation', 'createQuote', 'createCheckout', *ORDER_CHANGES)),
    *((name, 422, {'body': {**BODIES[name], 'lines': [{'item': 1, 'quantity': 2}]}, 'Idempotency-Key': f'key-of-{name}'}) for name in ('createReservation', 'createCheckout')),
    *((name, 404, dict(number=99_999)) for name in ORDER_CHANGES),
    *((name, 409, dict(number=1, body={'refund': 99_999} if name == 'returnOrder' else None)) for name in ORDER_CHANGES if name != 'eraseCustomer'),
    ('eraseCustomer', 409, dict(confirm=None)),
    *((name, 412, {'If-Match': '"999999"'}) for name in ORDER_CHANGES),
    *((name, 422, {'Idempotency-Key': f'key-of-{name}'}) for name in ORDER_CHANGES if name != 'correctCustomer'),
    *((name, 404, dict(id=99_999)) for name in ('readSupply', 'editSupply', 'listDeliveries')),
    *((name, 404, dict(body={**BODIES[name], 'lines': [{'item': 99_999}]})) for name in ('sellAtCounter', 'orderFromSupplier', 'returnToSupplier')),
    ('returnToSupplier', 409, dict(body={'lines': [{'item': 2}]})),
    *((name, 404, dict(number=1)) for name in ('readSupplierReturn', 'getSupplierReturnSlip')),
    *((name, 404, dict(closing=99)) for name in ('getClosing', 'getClosingPaper')),
    *((name, 404, dict(card=99)) for name in ('getGiftCard', 'getGiftCardPaper', 'moveGiftCardBalance', 'replaceGiftCard')),
    ('lookUpGiftCard', 404, dict(body={'code': 'NOBODY-HAS-THIS-CODE'})),
    ('issueGiftCard', 409, dict(body={**BODIES['lookUpGiftCard'], 'amount': 1})),
    ('replaceGiftCard', 409, dict(body=BODIES['lookUpGiftCard'])),
    ('moveGiftCardBalance', 409, dict(body={'amount': -901, 'method': 'cash'})),
    *((name, status, arguments) for name in ('moveCash', 'closeTill', 'lookUpGiftCard', 'issueGiftCard', 'moveGiftCardBalance', 'replaceGiftCard')
      for status, arguments in ((413, dict(body=LARGE)), (415, dict(body='a=1', headers=FORM)), (422, {'Idempotency-Key': 'key-of-addBook'}))),
    ('moveCash', 409, dict(body={'amount': -10**9})), ('closeTill', 409, dict(body={'counted': 10**9})),
    ('writeCsvFile', 413, dict(body=LARGE * 32)),
    ('sellAtCounter', 409, dict(body={**BODIES['sellAtCounter'], 'expected_total': 1})),
    ('editSupply', 409, dict(id=4)),
    ('orderFromSupplier', 409, dict(body={'lines': [{'item': 4}]})),
    *((name, status, arguments) for name in ('sellAtCounter', 'editSupply', 'orderFromSupplier', 'returnToSupplier')
      for status, arguments in ((412, dict(headers={'If-Match': '"999999"'})), (413, dict(body=LARGE)), (415, dict(body='a=1', headers=FORM)),
                                (422, {'Idempotency-Key': 'key-of-addBook'}))),
    ('quoteSample', 404, dict(country='FR')),
    ('saveSettings', 400, dict(body={'copies_max': -1})),
    *((name, 412, {'If-Match': '"999999"'}) for name in ('getSettings', 'saveSettings')),
    *((name, status, arguments) for name in ('saveSettings', 'sendTestMail', 'inviteStaff', 'signIn', 'previewSignIn', 'mailSignInLink')
      for status, arguments in ((413, dict(body=LARGE)), (415, dict(body='a=1', headers=FORM)))),
    *((name, 422, {'Idempotency-Key': 'the-first'}) for name in ('saveSettings', 'inviteStaff', 'removeStaff')),
    *((name, 412, dict(headers={'If-Match': '"1"'})) for name in ('inviteStaff', 'removeStaff')),
    *((name, 422, {'order': 1, 'Idempotency-Key': f'key-of-{name}'}) for name in ('retryMails', 'dismissMails')),
    ('getPaper', 401, dict(paper='slip')),
    ('getPaper', 403, dict(paper='slip', headers={'Authorization': 'Bearer guess'})),
    ('getPaper', 404, dict(paper='none')),
    ('getSlips', 404, dict(orders=99_999)),
    ('suggestRefund', 404, dict(number=99_999)),
    ('getStatement', 404, dict(number=99_999)),
    ('getStatement', 409, dict(number=1)),
    ('payOrders', 404, dict(body={'orders': [99_999]})),
    ('payOrders', 413, dict(body=LARGE)),
    ('payOrders', 415, dict(body='a=1', headers=FORM)),
    ('createQuote', 422, dict(body={**LINES, 'code': 'none'})),
    ('quoteSample', 422, dict(code='none')),
    ('withdrawOrder', 404, {'Idempotency-Key': 'guess'}),
    ('withdrawOrder', 409, {'number': 1, 'Idempotency-Key': 'the-first'}),
    ('withdrawOrder', 412, {'If-Match': '"999999"'}),
    ('releaseReservation', 404, dict(key='none')),
    ('createCheckout', 429, dict(body={**CHECKOUT, 'lines': [{'item': 1, 'quantity': 101}]})),
    ('getCheckout', 404, {'Idempotency-Key': 'guess'}),
    ('giveUpCheckout', 401, dict(force='true')),
    ('giveUpCheckout', 404, {'Idempotency-Key': 'guess'}),
    ('refundStrayPayment', 404, dict(payment_id='pi_none')),
    ('settleStrayPayment', 404, dict(payment_id='pi_none')),
]
# Documented, and not tried here: they need a replica that joins (member_test.py), one whose disk is full or damaged, or more than
# 25,000 books (tests/unit/roles/catalog/query_service_test.cpp), or uploads that wait, or a report of millions of orders (tests/unit/roles/frontend).
# The findings need a token only on the public listener (tests/unit/api/staff/staff_test.cpp).
UNTRIED = {('handOverLeadership', 202),     # whole_test.py
           ('readCatalog', 422), ('addMember', 200), ('removeMember', 200), ('removeMember', 409), ('readCatalog', 503), ('getBackup', 503), ('readBackup', 503),
           ('readBackupLog', 503), ('reportBackupFollowed', 503), ('listFindings', 401), ('listFindings', 403),
           ('lookUpGiftCard', 429), ('createQuote', 429),     # tests/unit/api/tills/till_test.cpp
           ('lookUpGiftCard', 409),     # tests/unit/api/gift_cards/gift_cards_test.cpp
           ('buy', 409), ('buyByGet', 409),     # tests/unit/api/checkout/embargo_test.cpp
           ('lookUpBook', 501),     # lookups_test.py
           ('reportBackupBegun', 503), ('reportBackupStored', 503), ('reportDailyBackup', 503), ('readBookFile', 503), ('reportSales', 422),
           ('importGiftCards', 409), ('reportStockMovements', 422),     # 100,000 cards; value_test.cpp
           ('reportStock', 422), ('reportMargins', 422), ('getStatement', 422)}


def resolved(thing):
    return schemas.resolved(DOCUMENT, thing)


def is_at(role, part):
    """Whether a role that serves an operation has this parameter or response of it."""
    return role in part.get('x-served-by', [role])


class Operation:
    def __init__(self, path, method, item):
        self.path, self.method, self.document = path, method, item[method]
        self.name, self.roles = self.document['operationId'], self.document['x-served-by']
        self.parameters = [resolved(p) for p in [*item.get('parameters', []), *self.document.get('parameters', [])]]


OPERATIONS = {o.name: o for o in (Operation(path, method, item) for path, item in DOCUMENT['paths'].items() for method in METHODS if method in item)}


class OpenApi(unittest.TestCase):
    has_majority = True
    refund = '1'      # the id of the last one

    def example(self, operation, name):
        if (operation, name) in self.examples:
            return self.examples[operation, name]
        if name == 'Idempotency-Key':
            return 'the-first' if operation in PURCHASES else f'key-of-{operation}'
        if name == 'Stripe-Signature':
            now = int(time.time())
            return f"t={now},v1={hmac.new(WEBHOOK_SECRET.encode(), f'{now}.{BODIES[operation]}'.encode(), 'sha256').hexdigest()}"
        if name == 'id' and operation == 'undoRefund':
            return self.refund
        if name == 'number' and operation == 'undoRefund':
            self.ask('payOrder', 'frontend', number=(number := self.checkout()['order']))
            self.refund = self.ask('returnOrder', 'frontend', number=number, body={'lines': [], 'refund': 1}).json()['refunds'][0]['id']
            return number
        if name == 'number' and operation == 'getStatement' and self.has_majority:
            return self.checkout()['order']
        if name == 'number' and operation == 'returnOrder':
            return self.ask('createOrder', 'frontend').json()['order']
        if name == 'number' and operation == 'settleWithdrawal':
            checkout = self.checkout()
            return self.ask('withdrawOrder', 'frontend', number=checkout['order'], **{'Idempotency-Key': checkout['key']}).json()['order']
        if name == 'number' and operation in ORDER_CHANGES:
            number = self.checkout(delivery='pickup' if operation == 'markReady' else 'post')['order']
            if earlier := {'undoPayment': 'payOrder', 'correctTracking': 'shipOrder', 'undoStep': 'shipOrder'}.get(operation):
                self.ask(earlier, 'frontend', number=number)
            return number
        if operation == 'removeStaff':
            return self.ask('inviteStaff', 'frontend').json()['name'] if self.has_majority else 'packer'
        if name == 'name' and operation in ('getPage', 'removePage') and self.has_majority:
            self.ask('savePage', 'frontend')
        return EXAMPLES[name]

    def checkout(self, **members):
        """As the staff, whose unpaid orders are not limited."""
        answer = self.ask('createCheckout', 'frontend', headers=self.shop.administrator, body={**CHECKOUT, **members})
        self.assertEqual(201, answer.status, answer.text)
        return answer.json()

    def ask(self, name, role, /, headers=None, body=None, more='', **given):
        """Calls an operation with what it needs, the parameters given, and `more` in the query. The answer must be documented."""
        operation = OPERATIONS[name]
        path, query, headers = operation.path, {}, {**self.credential(operation, role), **(headers or {})}
        for p in operation.parameters:
            needed = p['name'] not in given and (p.get('required') or p['name'] in NEEDED.get(name, ()))
            value = self.example(name, p['name']) if needed else given.get(p['name'])
            if p['in'] == 'path':
                path = path.replace('{%s}' % p['name'], urllib.parse.quote(str(value), safe=''))
            elif value is not None:
                (query if p['in'] == 'query' else headers)[p['name']] = str(value)
        query = '&'.join(part for part in (urllib.parse.urlencode(query), more) if part)
        target = path + (f'?{query}' if query else '')
        if isinstance(body, str):
            headers.setdefault('Content-Type', 'application/json')
        body = BODIES.get(name) if body is None else body
        server = self.shop[role, 0]
        send = partial(http.request, server.address, operation.method.upper(), target, body() if callable(body) else body, headers,
                       repeat=self.has_majority)
        answer = self.as_leader(server, send) if name == 'handOverLeadership' and self.has_majority else send()
        self.check(operation, answer)
        self.seen.add((name, answer.status))
        return answer

    def credential(self, operation, role):
        """The one that opens it; a frontend's public operations need none."""
        security = operation.document['security']
        if role != 'frontend' and {'cluster': []} in security:
            return self.shop.credential
        if {'administrator': []} in security and ({} not in security or operation.name in GUARDED):
            return self.shop.administrator
        return self.shop.credential if {'cluster': []} in security and {} not in security else {}

    def check(self, operation, answer):
        documented = operation.document['responses']
        self.assertIn(str(answer.status), documented, f'{operation.name}: {answer.body[:300]}')
        response = resolved(documented[str(answer.status)])
        for name, header in response.get('headers', {}).items():
            if resolved(header).get('required'):
                self.assertIn(name, answer.headers, f'{operation.name} {answer.status}')
        if 'content' not in response:
            return self.assertEqual(b'', answer.body)
        kind = answer.headers['Content-Type'].split(';')[0]
        self.assertIn(kind, response['content'])
        if kind.endswith('json') and operation.name != 'getOpenApi':
            self.assertEqual([], schemas.mismatches(DOCUMENT, answer.json(), response['content'][kind]['schema']), operation.name)

    def wrong_values(self, parameter):
        """That its schema does not allow."""
        schema = parameter['schema']
        if 'integer' in schema['type']:
            yield from ('x', '1.5')
            yield from (schema[bound] + step for bound, step in (('minimum', -1), ('maximum', 1)) if bound in schema)
        if 'maxLength' in schema:
            yield 'x' * (schema['maxLength'] + 1)
        if 'pattern' in schema or 'enum' in schema or schema['type'] == 'boolean':
            yield 'two words'

    def test_the_document_and_the_programs_agree(self):
        self.seen, self.examples = set(), {('listOrders', 'sort'): 'newest', ('reportStock', 'sort'): 'value', ('listClosings', 'sort'): 'newest'}
        with Shop(catalogs=2, orders=2, frontends=1, settings=SETTINGS, books=BOOKS, credentials=True) as self.shop:
            self.stripe = self.enterContext(StripeStandIn(events=events_of(self.shop)))
            self.shop.arguments += self.stripe.options(self.shop.folder)
            source = self.enterContext(OpenLibrary())
            source.add('9786000000011', 'Tides', publishers=['Quay'], publish_date='1999', description='Ebb.')
            source.answers['/isbn/9786000000035.json'] = 500, b'', {}
            self.shop.arguments.append(f'--book-data.url={source.url}')
            mail = self.enterContext(socket.socket())     # it refuses connections, so mails stay in the outbox
            mail.bind(('127.0.0.1', 0))
            self.shop.arguments += [f'--mail.server=smtp://127.0.0.1:{mail.getsockname()[1]}', '--mail.from=shop@books.example']
            self.shop.start()
            self.assertEqual(1, self.ask('createOrder', 'frontend', **{'Idempotency-Key': 'the-first'}).json()['order'])
            self.assertEqual(DOCUMENT, self.shop.get('/openapi.json').json())
            self.try_backup()
            self.try_journal()
            self.try_repetitions()
            self.try_supplier_returns()
            self.ask('closeTill', 'frontend')
            self.ask('issueGiftCard', 'frontend')
            self.ask('issueGiftCard', 'frontend', body={**BODIES['lookUpGiftCard'], 'amount': 1})
            self.try_reservations()
            self.try_checkouts()
            self.try_stray_payments()
            self.try_sign_ins()
            self.try_images()
            saved = [self.ask('savePage', 'frontend', name=name).status for name in ('about', *range(32))]
            self.assertEqual([200] * 32 + [409], saved)
            for operation in OPERATIONS.values():
                for role in operation.roles if operation.name not in ('signIn', 'previewSignIn', 'signOut') else ():
                    with self.subTest(f'{operation.name} at {role}'):
                        self.try_operation(operation, role)
            for name, status, arguments in REFUSALS:
                for role in OPERATIONS[name].roles:
                    response = OPERATIONS[name].document['responses'].get(str(status))
                    if response and is_at(role, response) and (role, status) != ('order', 415):     # order replicas take any type
                        with self.subTest(f'{name} at {role}: {status}'):
                            answer = self.ask(name, role, **arguments)
                            self.assertEqual(status, answer.status, answer.text)
            for name, arguments in (('readJournal', dict(after=len(BOOKS), limit=1000)), ('listOrders', {}), ('reportSales', dict(by='tax'))):
                self.assertEqual(200, self.ask(name, 'frontend', **arguments).status)     # with all that has happened
            self.try_without_a_majority()
        documented = {(o.name, int(status)) for o in OPERATIONS.values() for status in o.document['responses']}
        self.assertEqual(UNTRIED, documented - self.seen)

    def as_leader(self, replica, send: Callable[[], http.Answer]) -> http.Answer:
        """The answer that `replica` gives while it leads. A busy machine can move the leadership at any time."""
        def attempt() -> http.Answer | None:
            answer = send()
            if answer.status != 503:
                return answer
            subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', 'member', 'lead', replica.name], check=False)
            return None
        return wait_until(attempt, what=f'an answer of {replica.name} as the leader')

    def try_operation(self, operation, role):
        refused = {status for name, status, _ in REFUSALS if name == operation.name} if operation.name in ('getBackup', 'readBackup', 'addMember', 'removeMember') else set()
        answer = self.ask(operation.name, role)
        self.assertTrue(answer.status < 300 or answer.status in refused, answer.body[:300])
        is_page = operation.name in ('getShop', 'getConsole', 'getOffice', 'getWebFile', 'getImage')
        self.assertEqual(200 if is_page else 400, self.ask(operation.name, role, more='%zz').status)
        parameters = [p for p in operation.parameters if is_at(role, p)]
        if operation.path.startswith('/v1/'):
            unknown = self.ask(operation.name, role, more='page=2')
            named = {p['name'] for p in parameters if p['in'] == 'query'}
            self.assertEqual((400, {'page', *named}), (unknown.status, set(unknown.json()['detail'].split('"')[1::2])))
        if self.credential(operation, role):
            self.assertEqual(403, self.ask(operation.name, role, headers={'Authorization': 'Bearer guess'}).status)
            self.assertEqual(401, self.ask(operation.name, role, headers={'Authorization': 'none'}).status)
        for parameter in parameters:
            if parameter['in'] != 'path':
                others = {'item': None} if parameter['name'] == 'topic' else {}     # one or the other
                if parameter['name'] in ('waiting', 'untracked') or (operation.name, parameter['name']) == ('listBooks', 'supplier'):
                    self.assertEqual(401, self.ask(operation.name, role, **{parameter['name']: 'true'}).status)
                    self.assertEqual(403, self.ask(operation.name, role, {'Authorization': 'Bearer guess'}, **{parameter['name']: 'true'}).status)
                    others = {'headers': self.shop.administrator}
                status = self.ask(operation.name, role, **others, **{parameter['name']: self.example(operation.name, parameter['name'])}).status
                self.assertTrue(status < 300 or status in refused, f"{parameter['name']}: {status}")
            for wrong in self.wrong_values(parameter):
                self.assertEqual(400, self.ask(operation.name, role, **{parameter['name']: wrong}).status, f"{parameter['name']}={wrong}")

    def try_sign_ins(self) -> None:
        """A code and a token can be given up only once."""
        code = {'code': self.ask('inviteStaff', 'frontend').json()['link'].rsplit('/', 1)[1]}
        self.assertEqual([200, 403, 400], [self.ask('previewSignIn', 'frontend', body=body).status for body in (code, None, {'a': 1})])
        self.assertEqual(412, self.ask('signIn', 'frontend', {'If-Match': '"1"'}, code).status)
        self.token = {'Authorization': 'Bearer ' + self.ask('signIn', 'frontend', body=code).json()['token']}
        self.assertEqual([403, 400], [self.ask('signIn', 'frontend', body=body).status for body in (code, {'a': 1})])
        for status, headers in ((400, {'If-Match': '1'}), (401, {'Authorization': 'none'}), (412, {'If-Match': '"1"'}),
                                (404, self.shop.administrator), (422, {'Idempotency-Key': 'the-first'}),
                                (204, {}), (403, {})):
            self.assertEqual(status, self.ask('signOut', 'frontend', {**self.token, **headers}).status)
        self.assertEqual(404, self.ask('removeStaff', 'frontend', name='nobody').status)
        invited = [self.ask('inviteStaff', 'frontend', body={'name': str(i)}).status for i in range(50)]
        self.assertEqual([201] * 49 + [409], invited)

    def try_images(self) -> None:
        self.examples['getImage', 'hash'] = self.ask('uploadImage', 'frontend').json()['url'].removeprefix('images/')
        large = [self.ask('uploadImage', 'frontend', body=JPEG + bytes(250_000 + i)).status for i in range(5)]
        self.assertEqual([201] * 4 + [409], large)

    def try_backup(self):
        name = self.ask('beginBackup', 'catalog').json()['backup']
        self.assertEqual(409, self.ask('beginBackup', 'catalog').status)
        wait_until(lambda: self.ask('getBackup', 'catalog', backup=name).json()['complete'], what='a backup')
        self.assertGreater(len(self.ask('readBackup', 'catalog', backup=name).body), 1000)
        self.assertEqual(204, self.ask('deleteBackup', 'catalog', backup=name).status)

    def try_journal(self):
        """Entries of each type that a running shop makes have the documented members."""
        book = self.ask('addBook', 'frontend').json()['id']
        for change in ({'delta': 1}, {'cost': 1}):
            self.ask('changeBook', 'frontend', id=book, body=change)
        types = [entry['type'] for item in (1, book) for entry in self.ask('readJournal', 'frontend', item=item).json()['entries']]
        self.assertEqual(['stock.opened', 'order.placed', 'book.added', 'stock.changed', 'book.changed'], types)
        imported = self.ask('importBooks', 'frontend', body={'books': [{'id': book, 'cost': 0}], 'update': True})
        self.examples['undoImport', 'id'] = imported.json()['import']

    def try_repetitions(self):
        delivery = {'purpose': 'delivery', 'books': [{'id': 1, 'stock': 1}]}
        self.assertEqual([200, 409], [self.ask('importBooks', 'frontend', body=delivery).status for _ in range(2)])
        once = {'number': self.checkout()['order'], 'Idempotency-Key': 'correction'}     # an order remembers its own keys
        self.assertEqual([200, 422], [self.ask('correctCustomer', 'frontend', body={'name': name}, **once).status for name in 'AB'])

    def try_supplier_returns(self):
        number = self.ask('returnToSupplier', 'frontend').json()['number']
        self.examples |= {(name, 'number'): number for name in ('readSupplierReturn', 'getSupplierReturnSlip')}
        for name in ('reportStock', 'reportMargins'):
            self.examples[name, 'after'] = '0.1'

    def try_reservations(self):
        bought, released = (self.ask('createReservation', 'frontend').json()['reservation'] for _ in range(2))
        self.assertEqual(204, self.ask('releaseReservation', 'frontend', key=released).status)
        self.assertEqual([201, 410], [self.ask('createOrder', 'frontend', body={'reservation': key}).status for key in (bought, released)])
        self.assertEqual(409, self.ask('releaseReservation', 'frontend', key=bought).status)

    def try_checkouts(self):
        waiting, ordered = self.checkout(payment='stripe'), self.checkout()
        for name in ('getCheckout', 'giveUpCheckout'):
            self.examples |= {(name, 'id'): waiting['checkout'], (name, 'Idempotency-Key'): waiting['key']}
        self.examples |= {('withdrawOrder', 'number'): ordered['order'], ('withdrawOrder', 'Idempotency-Key'): ordered['key']}
        self.assertEqual([waiting], self.ask('listCheckouts', 'frontend').json()['checkouts'])
        self.assertEqual(409, self.ask('giveUpCheckout', 'frontend', id=ordered['checkout'], **{'Idempotency-Key': ordered['key']}).status)

    def try_stray_payments(self):
        """Two customers pay for a copy that the staff has released and sold. One refund fails."""
        last_copy, urls = {'lines': [{'item': 3}]}, []
        for _ in range(2):
            checkout = self.checkout(payment='stripe', **last_copy)
            self.assertEqual(204, self.ask('giveUpCheckout', 'frontend', headers=self.shop.administrator, id=checkout['checkout'], force='true').status)
            urls.append(checkout['payment_url'])
        self.assertEqual(201, self.ask('createOrder', 'frontend', body=last_copy).status)
        for url in urls:
            self.assertTrue(self.stripe.pay(url))
        wait_until(lambda: all(self.stripe.session(url)['refunds'] for url in urls), what='the refunds')
        refunded, failed = map(self.stripe.session, urls)
        self.assertTrue(self.stripe.act(failed['url'], 'fail-refund', failed['refunds'][0]['id']))
        wait_until(lambda: 'unmatched' in [p['status'] for p in self.ask('listStrayPayments', 'frontend').json()['payments']], what='the failure')
        self.examples |= {('refundStrayPayment', 'payment_id'): refunded['payment_id'], ('settleStrayPayment', 'payment_id'): failed['payment_id']}
        self.assertEqual(200, self.ask('settleStrayPayment', 'frontend').status)
        self.assertEqual(409, self.ask('settleStrayPayment', 'frontend', payment_id=refunded['payment_id']).status)
        self.assertEqual(409, self.ask('refundStrayPayment', 'frontend', payment_id=failed['payment_id']).status)

    def try_without_a_majority(self):
        """Then everybody says 503, with Retry-After."""
        def wait_refusals(calls):
            def wait(call):
                wait_until(lambda: self.ask(*call).status == 503, what=f'{call} refusing')
            with ThreadPoolExecutor(len(calls)) as together:    # some wait for their deadline
                list(together.map(wait, calls))
        self.has_majority = False
        refusing = [o for o in OPERATIONS.values() if '503' in o.document['responses'] and (o.name, 503) not in UNTRIED]
        self.examples |= {(name, 'number'): 1 for name in ORDER_CHANGES}
        for gone in (('catalog', 1), ('order', 1), ('frontend', 0)):
            self.shop.kill(*gone)
        wait_refusals([(o.name, role) for o in refusing if 'frontend' not in o.roles for role in o.roles])
        self.shop.kill('catalog', 0)
        self.shop.kill('order', 0)
        self.shop.frontend().start()
        wait_until(self.shop.frontend().readiness, what='the frontend listening')
        wait_refusals([(o.name, 'frontend', self.token if o.name == 'getSignIn' else {})
                       for o in refusing if 'frontend' in o.roles])

    def test_every_405_names_the_documented_methods(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            shop.start()
            for path, item in DOCUMENT['paths'].items():
                for role in ('catalog', 'order', 'frontend'):
                    documented = {m.upper() for m in METHODS if m in item and role in item[m]['x-served-by']}
                    if 'GET' in documented:
                        documented.add('HEAD')
                    with self.subTest(f'{path} at {role}'):
                        answer = http.request(shop[role, 0].address, 'POST' if 'put' in item else 'PUT', re.sub('{.*?}', '1', path))
                        if documented:
                            self.assertEqual(405, answer.status)
                            self.assertEqual(documented, {m.strip() for m in answer.headers['Allow'].split(',')})
                        else:
                            self.assertEqual(404, answer.status)


if __name__ == '__main__':
    unittest.main()
