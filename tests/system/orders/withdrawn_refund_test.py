"""A refund of a withdrawn order that the staff takes back without its return."""
import subprocess
import unittest

from support.released_orders import send
from support.shop import BIN, TIMEOUT_S, Shop

SETTINGS = '[checkout]\npayment = later\nurl = https://books.example\ndelivery = post 3.90 DE\ntax = books 7\n'
CUSTOMER = {'name': 'Test', 'email': 'test@books.example',
            'address': {'line1': 'Quay 1', 'city': 'Kiel', 'postal_code': '24103', 'country': 'DE'}}


class WithdrawnRefund(unittest.TestCase):
    def test_the_shop_owes_the_shipping_again(self):
        shop = self.enterContext(Shop(1, 1, 1, SETTINGS))
        shop.start()
        order = send(shop, 'POST', '/v1/checkouts',
                     lines=[{'item': 1}], delivery='post', payment='later', customer=CUSTOMER)
        path = f'/v1/orders/{order["order"]}'
        for step in ('payment', 'shipment', 'withdrawal'):
            send(shop, 'POST', f'{path}/{step}')
        refund, = send(shop, 'POST', f'{path}/returns', refund=order['total'])['refunds']

        undone = send(shop, 'DELETE', f'{path}/refunds/{refund["id"]}')
        self.assertEqual((-order['total'], 0), (undone['balance'], undone['reduced_total']))
        repaid = send(shop, 'POST', f'{path}/returns', lines=[], refund=order['total'])
        self.assertEqual((0, 0), (repaid['balance'], repaid['reduced_total']))
        audit = subprocess.run([BIN / 'bookstorectl', f'--config={shop.config}', 'audit'],
                               capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertEqual(0, audit.returncode, audit.stdout + audit.stderr)
