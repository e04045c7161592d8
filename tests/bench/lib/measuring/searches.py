"""Searches and sorted lists as people ask for them, made from a sample of a catalogue's books, and their times."""
import collections
import random
import time
from urllib.parse import urlencode

from measuring.statistics import percentile
from support import http

SORTS = ('id', 'relevance', 'title', 'price', 'newest')


class Searches:
    """`books`: a sample, each with title, topic, authors and ISBN. The same sample gives the same searches."""

    def __init__(self, books):
        self.books, self.random = books, random.Random(1)
        words = collections.Counter(word for book in books for word in book['title'].lower().split())
        self.frequent = [word for word, _ in words.most_common(20)]

    def with_typos(self, text, count):
        for _ in range(count):
            at, letter = self.random.randrange(len(text)), self.random.choice('abcdefghijklmnopqrstuvwxyz')
            inserted, replaced = letter + text[at], letter
            text = text[:at] + self.random.choice((inserted, replaced, '' if len(text) > 2 else letter)) + text[at + 1:]
        return text

    def round(self):
        """kind -> parameters; one search of each kind."""
        pick = self.random.choice
        book = pick(self.books)
        title, author = book['title'], book['authors'][0]
        return {
            'a title': {'q': title},
            'an author': {'q': author},
            'a title by its author': {'q': f'{title} by {author}'},
            'a word too many': {'q': f"{title} {pick(pick(self.books)['title'].split())}"},
            'a topic': {'q': book['topic']},
            'an ISBN': {'q': book['isbn']},
            'a beginning': {'q': title[:self.random.randint(1, 12)]},
            'frequent words': {'q': ' '.join(self.random.choices(self.frequent, k=self.random.randint(1, 4)))},
            'typos': {'q': self.with_typos(pick((title, author, title.split()[0])), self.random.randint(1, 2))},
            'in a topic': {'q': pick(self.frequent), 'topic': book['topic'], 'sort': pick(SORTS)},
            'without words': {'sort': pick(SORTS),
                              **pick(({'in_stock': 'true'}, {'stock_max': 0}, {'topic': book['topic']}))},
            **{f'a word by {sort}': {'q': pick(title.split()), 'sort': sort} for sort in SORTS},
        }

    def measure(self, address, rounds):
        """kind -> sorted seconds, of one client that asks for pages of 20. `address` must not cache them."""
        times, connection = collections.defaultdict(list), http.Connection(address)
        for _ in range(rounds):
            for kind, parameters in self.round().items():
                target = '/v1/books?' + urlencode({'sort': 'relevance', 'limit': 20, **parameters})
                began = time.perf_counter()
                answer = connection.request('GET', target)
                times[kind].append(time.perf_counter() - began)
                if answer.status != 200:
                    raise RuntimeError(f'{target}: {answer.status} {answer.text}')
        connection.close()
        times['all'] = [seconds for kind in times.values() for seconds in kind]
        return {kind: sorted(seconds) for kind, seconds in times.items()}


def describe(seconds):
    """p50 / p99 / maximum in ms, of sorted times."""
    return ' / '.join(f'{percentile(seconds, share) * 1e3:.1f}' for share in (0.5, 0.99, 1))
