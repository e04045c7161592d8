"""The shop's pages as wget and extruct read them.
CRAWLED_FILE names a catalogue to import instead of the generated one."""
import gzip
import json
import os
import re
import subprocess
import unittest
import urllib.request
from xml.etree import ElementTree

from support.promises import bookstorectl
from support.shop import LONG_LEASE, TIMEOUT_S, Shop, long_test


def books(count: int) -> list[dict]:
    return [{'id': 3 * n, 'title': f'</script> {n}', 'topic': 'sea', 'cost': 1070, 'stock': 1}
            for n in range(1, count + 1)]


def fetch(url: str) -> str:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(urllib.request.Request(url, headers={'Accept-Encoding': 'gzip'}), timeout=TIMEOUT_S) as answer:
        return gzip.decompress(answer.read()).decode()


def json_ld(page: str) -> list[dict]:
    """Only Debian's Python has Debian's extruct."""
    script = 'import extruct, json, sys; print(json.dumps(extruct.extract(sys.stdin.read(), syntaxes=["json-ld"])))'
    return json.loads(subprocess.check_output(['/usr/bin/python3', '-c', script], input=page, text=True))['json-ld']


def locations(sitemap: str) -> list[str]:
    root = ElementTree.fromstring(fetch(sitemap))
    return [found.text or '' for found in root.iter('{http://www.sitemaps.org/schemas/sitemap/0.9}loc')]


def ids_in(addresses: list[str]) -> list[int]:
    return sorted(int(found) for address in addresses for found in re.findall(r'\?book=(\d+)$', address))


class Crawlers(unittest.TestCase):
    def open(self, count: int) -> tuple[Shop, str]:
        shop = self.enterContext(Shop(1, 1, 1, LONG_LEASE + '[shop]\ncurrency = EUR\n', books=books(count)))
        shop.start()
        return shop, f'http://{shop.frontend().address}/'

    def test_wget_reaches_every_listed_book_and_extruct_reads_its_offer(self) -> None:
        file = os.environ.get('CRAWLED_FILE')
        shop, url = self.open(2 if file else 300)       # "next" alone reaches 240 within wget's five levels
        if file:
            done = bookstorectl(f'--endpoints={shop.frontend().address}', 'import',
                                '--defaults=topic=books,price=9.90,stock=3', file)
            self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        shop.patch('/v1/books/6', {'listed': False})
        listed, after = [], 0
        while after is not None:
            page = shop.get(f'/v1/books?limit=1000&after={after}').json()
            listed += [book['id'] for book in page['books']]
            after = page['next']
        folder = shop.folder / 'crawled'
        subprocess.run(['wget', '--recursive', '--quiet', '--no-proxy', '--no-directories',
                        f'--directory-prefix={folder}', url], check=True, timeout=10 * TIMEOUT_S)
        self.assertEqual(listed, ids_in(os.listdir(folder)))
        self.assertIn(f'Sitemap: {url}sitemap.xml\n', shop.get('/robots.txt').text)
        for host, named in ('a' * 80, 'a' * 80), ('a' * 81, 'localhost'):
            self.assertIn(f'<loc>http://{named}/</loc>', shop.get('/sitemap.xml', headers={'Host': host}).text)
        self.assertEqual(listed, ids_in(locations(url + 'sitemap.xml')))

        for availability in 'InStock', 'OutOfStock':
            book, = json_ld(fetch(url + '?book=3'))
            self.assertEqual((['Book', 'Product'], '</script> 1'), (book['@type'], book['name']))
            self.assertEqual(['10.70', 'EUR', f'https://schema.org/{availability}'],
                             [book['offers'][name] for name in ('price', 'priceCurrency', 'availability')])
            shop.post('/buy?item=3')

    @long_test
    def test_a_large_sitemap_has_an_index(self) -> None:
        _, url = self.open(50_001)
        parts = [locations(part) for part in locations(url + 'sitemap.xml')]
        self.assertEqual([2, 50_000, 1], [len(part) for part in parts])
        self.assertEqual([book['id'] for book in books(50_001)], ids_in(parts[1] + parts[2]))
        self.assertIn('?index=2', fetch(url + '?index=1'))


if __name__ == '__main__':
    unittest.main()
