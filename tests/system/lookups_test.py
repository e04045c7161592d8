"""POST /v1/book-lookups against a stand-in for Open Library, also one that misbehaves."""
import re
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.http import Answer
from support.open_library import OpenLibrary, picture, record, redirect
from support.shop import Shop, wait_until

ISBN = '9786000000011'
EDITION = f'/isbn/{ISBN}.json'


class Lookups(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.source = cls.enterClassContext(OpenLibrary())
        settings = f'[shop]\nname = Harbour Books\n[checkout]\nurl = https://books.example\n{cls.source.settings}'
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, settings=settings))
        cls.shop.start()

    def setUp(self) -> None:
        self.source.answers.clear()
        self.source.asked.clear()

    def look_up(self, isbn: str = ISBN) -> Answer:
        return self.shop.post('/v1/book-lookups', {'isbn': isbn}, repeat=False)

    def check_failure(self, reason: str) -> None:
        answer = self.look_up()
        self.assertEqual(502, answer.status, answer.text)
        self.assertIn(reason, answer.json()['detail'])

    def test_the_details_come_from_the_edition_its_work_and_its_authors(self) -> None:
        source, books = self.source, self.shop.get('/v1/books').json()
        number = source.add(ISBN, '<b>Tides</b>', publishers=['Quay'], publish_date='May 3, 2019',
                            works=[{'key': '/works/OL1W'}])
        source.answers |= {'/works/OL1W.json': record(description={'type': '/type/text', 'value': 'Ebb.'},
                                                      authors=[{'author': {'key': '/authors/OL1A'}}]),
                           '/authors/OL1A.json': record(type={'key': '/type/redirect'}, location='/authors/OL2A'),
                           '/authors/OL2A.json': record(name='A. Writer')}
        began = time.monotonic()    # the first request may reach the source late
        found = self.look_up('978-6-00-000001-1').json()
        self.assertEqual(picture(120, 180, number), self.shop.get('/' + found.pop('cover')).body)
        self.assertEqual({'title': '<b>Tides</b>', 'authors': ['A. Writer'], 'publisher': 'Quay',
                          'published': '2019-05-03', 'description': 'Ebb.'}, found)
        self.assertEqual(books, self.shop.get('/v1/books').json())
        self.assertEqual({'bookstored (Harbour Books; https://books.example)'}, {one[2] for one in source.asked})
        times = [at for at, path, _ in source.asked if re.match('/(isbn|works|authors)/', path)]
        self.assertGreater(times[3] - began, 2.99, 'four records need three pauses')

    def test_a_merged_work_is_followed(self) -> None:
        self.source.add(ISBN, 'Tides', covers=[], works=[{'key': '/works/OL1W'}])
        self.source.answers |= {'/works/OL1W.json': record(type={'key': '/type/redirect'}, location='/works/OL2W'),
                                '/works/OL2W.json': record(description='*Ebb.*', authors=[{'key': '/authors/OL2A'}]),
                                '/authors/OL2A.json': record(name='A. Writer')}
        self.assertEqual({'title': 'Tides', 'authors': ['A. Writer'], 'description': 'Ebb.'}, self.look_up().json())

    def test_unknown_and_wrong_isbns(self) -> None:
        self.assertEqual([404, 400], [self.look_up(isbn).status for isbn in (ISBN, '9786000000012')])
        self.assertEqual([EDITION], [one[1] for one in self.source.asked])

    def test_a_record_with_only_other_isbns_is_another_book(self) -> None:
        self.source.add(ISBN, 'Tides', isbn_13=['9781000000016'])
        self.assertEqual(404, self.look_up().status)
        self.source.add(ISBN, 'Tides', isbn_13=['9781000000016'], isbn_10=[None, '6-00-000001-4'])
        self.assertEqual('Tides', self.look_up().json()['title'])

    def test_a_part_that_fails_leaves_the_rest(self) -> None:
        source = self.source
        number = source.add(ISBN, 'Tides', 'A. Writer')
        large, medium = (f'/b/id/{number}-{size}.jpg' for size in 'LM')
        source.answers |= {large: (200, picture(1, 1), {}), f'/authors/OL{number}A.json': (429, b'', {})}
        self.assertEqual({'title': 'Tides', 'incomplete': True}, self.look_up().json())
        source.answers[EDITION] = record(title='Tides', covers=[number])
        self.assertEqual({'title': 'Tides'}, self.look_up().json())
        source.answers[large] = 200, picture(120, 180) + bytes(256 << 10), {}
        self.assertEqual(picture(60, 90, number), self.shop.get('/' + self.look_up().json()['cover']).body)
        source.answers |= {large: (500, b'', {}), medium: (500, b'', {})}
        self.assertEqual({'title': 'Tides', 'incomplete': True}, self.look_up().json())

    def test_a_source_that_hangs_delays_no_sale(self) -> None:
        self.source.answers[EDITION] = self.source.hang
        with ThreadPoolExecutor() as pool:
            lookup = pool.submit(self.check_failure, 'The source of book data has failed')
            wait_until(lambda: self.source.asked)
            self.shop.bought((1, 1))
            self.assertFalse(lookup.done())
            lookup.result()

    def test_a_flood_is_cut_off(self) -> None:
        def peak_kb() -> int:
            status = Path(f'/proc/{self.shop.frontend().popen.pid}/status').read_text()
            return int(re.findall(r'VmHWM:\s*(\d+)', status)[0])
        self.source.answers[EDITION] = self.source.flood
        before = peak_kb()
        self.check_failure('too long')
        self.assertLess(peak_kb() - before, 30_000)
        self.assertLess(self.source.flooded_bytes, 30_000_000)

    def test_redirects_are_limited(self) -> None:
        self.source.answers[EDITION] = redirect(EDITION)
        self.check_failure('redirects too often')
        self.assertEqual(5, len(self.source.asked))
        with OpenLibrary() as neighbour:
            self.source.answers[EDITION] = redirect(neighbour.url + EDITION)
            self.check_failure('private network')
            self.assertEqual([], neighbour.asked)

    def test_a_page_in_place_of_a_record(self) -> None:
        self.source.answers[EDITION] = 200, b'<html>', {}
        self.check_failure('no record')

    def test_a_shop_without_a_source_asks_nobody_and_a_busy_source_gets_a_rest(self) -> None:
        self.source.answers[EDITION] = 429, b'', {'Retry-After': '60'}
        with Shop(1, 1, 2) as shop:
            for process in shop.processes.values():
                process.start(*[f'--book-data.url={self.source.url}'] * process.id)
            shop.wait_settled()
            answers = [shop.post('/v1/book-lookups', {'isbn': ISBN}, frontend, repeat=False) for frontend in (0, 1, 1)]
        self.assertEqual(([501, 502, 503], 1), ([answer.status for answer in answers], len(self.source.asked)))


if __name__ == '__main__':
    unittest.main()
