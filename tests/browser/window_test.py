"""An owner gives the shop a face, pages and covers, and customers see them. The shop is under a proxy's path."""
import random
import struct
import unittest
import zlib
from typing import Any

from browser import EXPECTED_FAILURES, require_browser
from office import isbn
from owner import Owner
from packages import axe_script
from proxy import Proxy, problem
from support.shop import Shop, wait_until

SETTINGS = '''[shop]
name = Harbour Books
currency = EUR
[checkout]
payment = later
delivery = post 3.90 DE
tax = books 7
seller = 1 Quay Street
'''
BOOKS = [{'title': 'Emma', 'authors': ['Jane Austen'], 'isbn': isbn(1)},
         {'title': 'Emma', 'authors': ['Jane Austen'], 'isbn': isbn(1), 'variant': 'signed'},
         {'title': 'Moby-Dick', 'isbn': isbn(3)}]


def noise_png(width: int, height: int) -> bytes:
    def chunk(kind: bytes, data: bytes) -> bytes:
        return struct.pack('>I', len(data)) + kind + data + struct.pack('>I', zlib.crc32(kind + data))
    rows = b''.join(b'\0' + random.Random(row).randbytes(3 * width) for row in range(height))
    return (b'\x89PNG\r\n\x1a\n' + chunk(b'IHDR', struct.pack('>IIBBBBB', width, height, 8, 2, 0, 0, 0))
            + chunk(b'IDAT', zlib.compress(rows, 0)) + chunk(b'IEND', b''))


class Window(unittest.TestCase):
    shop: Shop
    proxy: Proxy
    owner: Owner

    @classmethod
    def setUpClass(cls) -> None:
        require_browser()
        books = [{'topic': 'Novels', 'cost': 900, 'stock': 9, **book} for book in BOOKS]
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, books=books, settings=SETTINGS))
        cls.shop.start()
        cls.proxy = cls.enterClassContext(Proxy({'/books/': cls.shop.frontend().address}))
        cls.owner = cls.enterClassContext(Owner(cls.proxy.page + '/books'))

    def setUp(self) -> None:
        self.owner.forget()

    def tearDown(self) -> None:
        self.assertEqual([], self.owner.errors(EXPECTED_FAILURES))

    def ask(self, method: str, target: str, body: object = None) -> Any:
        answer = self.shop.frontend().request(method, target, body)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json()

    def check(self, name: str) -> None:
        self.owner.look(name)
        self.assertEqual([], self.owner.violations(axe_script()), name)

    def choose(self, label: str, files: dict[str, bytes]) -> None:
        for name, content in files.items():
            (self.shop.folder / name).write_bytes(content)
        field = self.owner.find(label).find_element('css selector', 'input')
        field.send_keys('\n'.join(str(self.shop.folder / name) for name in files))

    def picture_width(self, selector: str) -> int:
        script = 'return document.querySelector(arguments[0])?.naturalWidth'
        return wait_until(lambda: self.owner.run(script, selector), what=f'the picture {selector}')

    def test_the_face(self) -> None:
        owner = self.owner
        owner.open('/office?settings=window')
        self.choose('.logo-file', {'logo.png': noise_png(320, 320)})
        self.picture_width('.logo')
        owner.run('arguments[0].value = "#ffff00"; arguments[0].dispatchEvent(new Event("input"))',
                  owner.find('[name=colour]'))
        owner.fill(welcome='**Books** <b>by</b> the [sea](?q=moby)', new_arrivals='2')
        owner.find('.preview', 'Books <b>by</b> the sea')
        owner.type('#scan', f'{isbn(3)}\nemma\n')
        owner.find('.picks', 'Moby-Dick')
        owner.click('.matches button', 'signed')
        owner.click('[aria-label="Move Emma up"]')
        owner.save()
        self.check('appearance')

        owner.open('/')
        owner.find('.welcome', 'Books <b>by</b> the sea')
        self.assertEqual(160, self.picture_width('.top img'))
        self.assertRegex(owner.find('.welcome a').value_of_css_property('color'), r'\((\d+), \1, 0')
        self.assertEqual(['Emma', 'Moby-Dick'], [title.text for title in owner.all('.picks .book-title')])
        self.assertEqual(2, len(owner.all('.arrivals .book')))
        self.check('home')
        self.ask('PATCH', '/v1/settings', {'notice': 'Back on Monday'})
        owner.click('.welcome a')
        owner.find('.notice', 'Back on Monday')

    def test_a_change_keeps_its_key_after_503(self) -> None:
        owner = self.owner
        owner.open('/office?settings=pages')
        owner.click('[aria-label="Write: Terms of sale"]')
        owner.enter('markdown', 'Later')
        self.proxy.keys.clear()
        for status, detail, shown in ((503, 'It needs feature level 99.', 'upgrade'), (418, 'No tea.', 'No tea.')):
            self.proxy.faults['PUT'].append(problem(status, 'urn:bookstored:not-done', detail))
            owner.click('.save-bar .main')
            owner.find('.notice', shown)
        first, second = filter(None, self.proxy.keys)     # a preview has no key
        self.assertEqual(first, second)

    def test_a_page_beside_another_owner(self) -> None:
        owner = self.owner
        owner.open('/office?settings=pages')
        owner.click('[aria-label="Write: Terms of sale"]')
        owner.enter('markdown', '# Prices\n<script>x</script>')
        owner.refresh()
        owner.find('.preview h2', 'Prices')
        owner.click('.save-bar .main')
        owner.click('[aria-label="Edit: Terms of sale"]')
        owner.enter('title', 'Our <terms>')
        self.ask('PUT', '/v1/pages/terms', {'title': 'Theirs', 'markdown': 'Other terms'})
        owner.save('Theirs')
        self.check('page-form')
        owner.click('.save-bar .main')
        owner.click('button', 'Add another page')
        owner.fill(title='Terms', markdown='Lost')
        owner.click('.save-bar .main')
        owner.find('.invalid', 'Another page has this name.')
        owner.click('button', 'Discard')

        owner.open('/')
        owner.click('.book button')
        owner.open('/?checkout')
        self.assertEqual(owner.page + '/?page=terms', owner.find('.legal a').get_property('href'))
        owner.click('footer a', 'Our <terms>')
        owner.find('.prose', '<script>x</script>')
        self.check('page')
        owner.open('/office?settings=pages')
        owner.click('button', 'Edit')
        owner.run('window.confirm = () => true')
        owner.click('button', 'Remove the page')
        owner.find('.notice', 'The page is removed.')
        self.assertEqual(404, self.shop.get('/?page=terms').status)

    def test_saving_waits_for_a_cover(self) -> None:
        owner = self.owner
        item = self.ask('POST', '/v1/books', {'title': 'Slow', 'topic': 'Essays', 'cost': 900, 'stock': 1})['id']
        self.addCleanup(self.ask, 'PATCH', f'/v1/books/{item}', {'listed': False})
        owner.open_book(item)
        owner.fill(publisher='Slow Press')
        owner.run_offline(True)
        self.addCleanup(owner.run_offline, False)
        self.choose('.cover-file', {'photo.png': noise_png(21, 30)})
        owner.find('.save-bar', 'Saving waits for the picture.')
        owner.click('.save-bar .main')
        owner.go('Counter')
        owner.run_offline(False)
        wait_until(lambda: 'publisher' in self.ask('GET', f'/v1/books/{item}'), what='the saved book')
        self.assertIn('cover', self.ask('GET', f'/v1/books/{item}'))

    def test_covers(self) -> None:
        owner, small = self.owner, noise_png(20, 30)
        owner.open_book(3)
        for content, refusal in ((b'no picture', 'not a JPEG, PNG or WebP'), (bytes(50_000_001), 'larger than 50')):
            self.choose('.cover-file', {'photo.png': content})
            owner.find('.invalid', refusal)
        self.choose('.cover-file', {'photo.png': noise_png(640, 960)})
        self.assertLess(self.picture_width('.book-form img'), 640)      # too many bytes at its full size
        owner.save()
        owner.look('cover')

        owner.go('Upload')
        owner.click('a', 'Upload covers')
        self.choose('.drop', {f'{name}.png': small for name in (f'{isbn(1)}-1', isbn(3), isbn(9), 'front')})
        owner.find('.notice', '1 of 4')
        self.assertRegex(owner.find('.skipped').text, '(?s)already has a cover.*no book with this ISBN.*has no ISBN')
        self.check('covers')
        owner.click('[name=replaces]')
        self.proxy.faults['POST'].append(problem(409, 'urn:bookstored:images-full'))
        for saved in (0, 2):
            self.choose('.drop', {f'{isbn(number)}.png': small for number in (1, 3)})
            owner.find('.notice', f'{saved} of 2')
            self.assertEqual(2 - saved, len(owner.all('.skipped td', 'no room for more pictures')))
        owner.click('button', 'Remove unused')
        owner.find('.notice', 'Pictures removed: 0')
        owner.open('/?topic=Novels')
        self.assertEqual([20] * 3, [self.picture_width(f'[href="?book={item}"] img') for item in (1, 2, 3)])

    def test_browsing_without_scripts(self) -> None:
        owner = self.owner
        delivery = {'name': 'post', 'price': 390, 'countries': ['DE'], 'days': '2–4'}
        self.ask('PATCH', '/v1/settings', {'deliveries': [delivery]})
        owner.driver.execute_cdp_cmd('Emulation.setScriptExecutionDisabled', {'value': True})
        self.addCleanup(owner.driver.execute_cdp_cmd, 'Emulation.setScriptExecutionDisabled', {'value': False})
        owner.open('/?book=3')
        owner.find('.book-page', 'incl. tax, plus shipping\nIn stock\nDelivery time: 2–4 days')
        owner.type('[type=search]', 'emma\n')
        owner.find('h1', 'Books for “emma”')
        owner.find('.byline a').click()
        owner.find('h1', 'Jane Austen')
        owner.find('#in-stock').click()
        owner.find('.choices button').click()
        wait_until(lambda: '/books/?author=Jane+Austen&in_stock=true' in owner.driver.current_url, what='the choice')
        owner.find('[href="?book=1"]').click()
        owner.find('.variants a', 'signed').click()
        owner.find('.book-page .byline', 'Jane Austen · signed')
        owner.find('footer', '1 Quay Street')

        owner.driver.execute_cdp_cmd('Emulation.setScriptExecutionDisabled', {'value': False})
        owner.refresh()
        owner.click('.actions button')
        self.assertEqual([{'item': 2, 'title': 'Emma', 'variant': 'signed', 'cost': 900, 'quantity': 1}],
                         owner.stored('cart', '/books/')['lines'])
        self.check('book')


if __name__ == '__main__':
    unittest.main()
