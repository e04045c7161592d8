"""An empty shop whose owner works with files and bookstorectl."""
import json
import unittest
import uuid

from support.following import CHECKOUT, ctl, customer
from support.shop import TIMEOUT_S, Shop


class ShelfTest(unittest.TestCase):
    replicas, steady = 1, True

    @classmethod
    def setUpClass(cls):
        settings = CHECKOUT.replace('[shop]\n', '[shop]\nstart-empty = yes\n')
        cls.shop = cls.enterClassContext(Shop(cls.replicas, cls.replicas, 1, settings, steady=cls.steady))
        cls.shop.start()

    def ask(self, method, target, body=None):
        answer = self.shop.frontend().request(method, target, body, {'Idempotency-Key': str(uuid.uuid4())})
        self.assertLess(answer.status, 300, answer.text)
        return answer.json()

    def ctl(self, *arguments, status=0):
        return ctl(self.shop, *map(str, arguments), status=status)

    def send(self, command, text, *options, status=0):
        """Runs the command with a file that has this text."""
        file = self.shop.folder / 'file.csv'
        file.write_text(text + '\n')
        return self.ctl(command, file if command == 'import' else f'--file={file}', *options, status=status)

    def add_book(self, **members):
        book = {'title': 'The Salt Road', 'topic': 'novels', 'cost': 1000, 'stock': 0, **members}
        return self.ask('POST', '/v1/books', book)['id']

    def book(self, item):
        return self.ask('GET', f'/v1/books/{item}')

    def order(self, item, quantity=1):
        ann = {**customer('Ann'), 'email': f'{uuid.uuid4()}@example.org'}
        body = {'lines': [{'item': item, 'quantity': quantity, 'wait': True}], 'customer': ann}
        return self.ask('POST', '/v1/checkouts', body)['order']

    def last_import(self):
        return json.loads(self.ctl('--output=json', 'import', '--list'))['imports'][0]['id']

    def audit(self):
        self.ctl('audit', f'--wait={TIMEOUT_S}')
