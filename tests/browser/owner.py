"""A new shop's owner, from the link to a shipped order. SHOP_PICTURES names a folder for a picture of each page.

Usage, for tests/hosts: owner.py LINK ADDRESS-OF-THE-HOST"""
import os
import sys
import tempfile
from pathlib import Path
from urllib.parse import urlsplit

from office import Office

BOOKS = 'title,authors,topic,price,stock\nMoby-Dick,Herman Melville,novels,14.99,9\n'


class Owner(Office):
    def look(self, name: str) -> None:
        """Checks that the page fits a phone and a laptop."""
        for width in (390, 1366):
            size = {'width': width, 'height': 1100, 'deviceScaleFactor': 1, 'mobile': False}
            self.driver.execute_cdp_cmd('Emulation.setDeviceMetricsOverride', size)
            if folder := os.environ.get('SHOP_PICTURES'):
                self.save_screenshot(f'{folder}/{name}-{width}.png')
            assert self.run('return document.documentElement.scrollWidth') <= width, f'{name} at {width} px'

    def enter(self, field: str, text: str) -> None:
        self.type(f'[name="{field}"]', text)

    def save(self, answer: str = 'Saved.') -> None:
        self.click('.save-bar .main:enabled')
        self.find('.save-bar .notice', answer)

    def save_and_go_on(self, picture: str, step: str) -> None:
        self.save()
        self.look(picture)
        self.click('.page-head a', step)

    def open_the_shop(self, link: str) -> None:
        self.join(link)
        self.find('.guide', '0 of 6')
        self.look('guide')
        self.click('.guide [aria-current]')
        self.fill(name='Harbour Books', seller='Marktplatz 1\n53111 Bonn', email='owner')
        self.save('Nothing was saved')
        self.find('[name=email] + .invalid', 'name@example.com')
        self.enter('email', 'owner@books.example')
        self.save_and_go_on('details', 'shipping')

        self.click('button', 'Add shipping')
        for field, text in {'label': 'Post', 'days': '2-4', 'price': 'cheap', 'free_from': '30'}.items():
            self.enter(f'deliveries.1.{field}', text)
        self.save('Nothing was saved')
        self.find('[name="deliveries.1.price"] + .invalid', '3.90')
        self.look('mistakes')
        self.enter('deliveries.1.price', '3,90')
        self.find('.countries option[value=EU]').click()
        self.save_and_go_on('delivery', 'tax')
        self.click('button', 'Add a rate')
        self.enter('taxes.0.rate', '7')
        self.save_and_go_on('tax', 'pay')
        self.click('[name=later]')
        self.enter('bank_details', 'IBAN DE00 0000')
        self.save_and_go_on('payments', 'books')

        with tempfile.TemporaryDirectory() as folder:
            (file := Path(folder) / 'books.csv').write_text(BOOKS)
            self.upload(file)
            self.click('button', 'Save 1 book')
            self.find('main', 'The list is saved')
        self.go('Today')
        self.click('.guide [aria-current]', 'trial order')

    def order_and_ship(self) -> None:
        self.click('main a', 'Moby-Dick')
        self.click('.actions .button', 'Add to cart')
        self.click('.actions a', 'Go to the cart')
        self.click('.summary a', 'Go to checkout')
        self.click('[value=post]')
        self.find('.option', '2-4 days · Free from €30.00')
        self.fill(name='Test', email='customer@books.example', line1='Ring 1', postal_code='1010', city='Wien')
        self.find('.summary button', '18.89')
        self.look('checkout')
        self.click('.summary button:enabled', '18.89')
        self.find('main', 'IBAN DE00 0000')
        self.open('/office?order=1')
        for action, state in (('Mark as paid', 'Paid'), ('Ship', 'Shipped')):
            self.click('button', action)
            self.click('.action .main')
            self.find('.pill', state)
        self.look('shipped')


if __name__ == '__main__':
    domain = urlsplit(sys.argv[1]).netloc
    # The test host signs its own certificate.
    own_host = f'--host-resolver-rules=MAP {domain} {sys.argv[2]}', '--ignore-certificate-errors'
    with Owner(f'https://{domain}', arguments=own_host) as owner:
        owner.open_the_shop(sys.argv[1])
        owner.order_and_ship()
