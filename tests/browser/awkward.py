"""A shop whose data does not suit the design: long German names, a wide black logo, and covers of every shape."""
import contextlib
import struct
import zlib
from collections.abc import Callable, Iterator
from typing import Any

from support.shop import Shop

NAME = 'Universitätsbuchhandlung am Alten Markt'
# The title, the topic, and the width and height of the cover. The shop has one copy of each.
BOOKS = [
    ('Das Quadrat', 'Kunst', (120, 120)),
    ('Die Donaudampfschifffahrtsgesellschaft und ihre Kapitäne: eine Geschichte der Binnenschifffahrt von den '
     'Anfängen bis zur Gegenwart', 'Wirtschafts-, Verkehrs- und Sozialgeschichte Mitteleuropas', None),
    ('ألف ليلة وليلة (الجزء 1)', 'Kunst', None),
    ('Alpenpanorama', 'Reiseführer', (240, 80)),
    ('Türme', 'Kunst', (50, 200)),
    ('Grundstücksverkehrsgenehmigungszuständigkeitsübertragungsverordnung', 'Rechtswissenschaften', (100, 150)),
    ('Der Frühjahrsroman', 'Romane', (14, 20)),
    ('吾輩は猫である', 'Romane', None),
    ('Z', 'Kunst', None),
]
LEGAL_TEXT = '''## Muster-Widerrufsformular
Hiermit widerrufe(n) ich/wir (*) den von mir/uns (*) abgeschlossenen Vertrag. Für Kund*innen und Händler*innen.

(*) Unzutreffendes streichen. Geschlossen ist am:

24. Dezember
31. Dezember

| Bestimmungsland | Versandart | Rücksendekosten | Bearbeitungsdauer |
|---|---|--:|---|
| Deutschland | Büchersendung | 2,55 € | 2 bis 4 Werktage |
| Österreich | Päckchen | 12,00 € | eine Woche |

[Schlichtung](www.example.org), https://example.org/verbraucherstreitbeilegung/universalschlichtungsstelle/antrag
'''
SETTINGS = {
    'name': NAME, 'locale': 'de-DE', 'time_zone': 'Europe/Berlin', 'colour': '#ffdd00',
    'seller': [f'{NAME} GmbH & Co. KG', 'Alter Markt 12–14', '12345 Musterstadt'], 'tax_number': 'DE000000000',
    'email': 'bestellungen@universitaetsbuchhandlung-am-alten-markt.example', 'phone': '+49 (0)30 23125 000',
    'hours': ['Montag bis Freitag 9–13 und 14–18:30 Uhr', 'Samstag 9–14 Uhr'],
    'welcome': 'Neue und antiquarische Bücher für Leser*innen und Sammler*innen.', 'picks': [1, 4, 5],
    'payments': ['later'], 'bank_details': ['IBAN DE00000000000000000000'], 'pickup': ['An der Kasse im Erdgeschoss'],
    'taxes': [{'class': 'books', 'rate': '7'}],
    'deliveries': [{'name': 'pickup', 'price': 0},
                   {'name': 'post', 'label': 'Büchersendung mit Sendungsverfolgung', 'price': 1200,
                    'countries': ['DE', 'AT'], 'days': '2–4', 'free_from': 2900}],
}


def png(width: int, height: int, pixel: Callable[[int, int], str]) -> bytes:
    """`pixel` returns RRGGBBAA for a column and a row."""
    def chunk(kind: bytes, data: bytes) -> bytes:
        return struct.pack('>I', len(data)) + kind + data + struct.pack('>I', zlib.crc32(kind + data))
    rows = bytes.fromhex(''.join('00' + ''.join(pixel(x, y) for x in range(width)) for y in range(height)))
    return (b'\x89PNG\r\n\x1a\n' + chunk(b'IHDR', struct.pack('>IIBBBBB', width, height, 8, 6, 0, 0, 0))
            + chunk(b'IDAT', zlib.compress(rows)) + chunk(b'IEND', b''))


def framed(width: int, height: int) -> bytes:
    """A cover whose frame shows whether a page cuts it."""
    return png(width, height, lambda x, y: 'f0e6d0ff' if 4 <= x < width - 4 and 4 <= y < height - 4 else '98402cff')


@contextlib.contextmanager
def awkward_shop() -> Iterator[Shop]:
    """Book 7 can be pre-ordered, book 8 comes in some days, and book 9 is sold out."""
    books = [{'title': title, 'topic': topic, 'cost': 129_900 if number == 6 else 1498, 'stock': 1,
              'authors': ['Arbeitsgemeinschaft für Beispielliteratur'] * (number % 2)}
             for number, (title, topic, _) in enumerate(BOOKS, 1)]
    with Shop(1, 1, 1, books=books, settings='[shop]\ncurrency = EUR\n') as shop:
        def ask(method: str, target: str, body: object) -> Any:
            headers = {'Content-Type': 'image/png'} if isinstance(body, bytes) else {}
            answer = shop.frontend().request(method, target, body, headers, repeat=True)
            assert answer.status < 300, answer.text
            return answer.json()

        shop.start()
        logo = png(480, 60, lambda x, y: '000000ff' if x % 40 < 10 or (y % 25 < 10 and x % 40 < 30) else '00000000')
        ask('PATCH', '/v1/settings', {**SETTINGS, 'logo': ask('POST', '/v1/images', logo)['url']})
        for name, title in ('withdrawal', 'Widerrufsbelehrung'), ('terms', 'Allgemeine Geschäftsbedingungen'):
            ask('PUT', f'/v1/pages/{name}', {'title': title, 'markdown': LEGAL_TEXT})
        for number, (_, _, size) in enumerate(BOOKS, 1):
            if size:
                ask('PATCH', f'/v1/books/{number}', {'cover': ask('POST', '/v1/images', framed(*size))['url']})
        ask('PATCH', '/v1/books/7', {'stock': 0, 'orderable': 5, 'arrives': '2099-04-15'})
        ask('PATCH', '/v1/books/8', {'stock': 0, 'orderable': 5, 'arrives': '2-4'})
        ask('PATCH', '/v1/books/9', {'stock': 0})
        yield shop
