"""Prints the longest gap between purchases when the host of the catalog's leader dies: once while its name still
resolves, once while its look-up takes 5 s to fail. Run it in this folder: python3 measure_names.py [ROUNDS]"""
import statistics
import sys
import time
import uuid

from support.names import NamedShop
from support.shop import whole

WATCHED_S = 8


def longest_gap_ms(slow):
    with NamedShop(steady=False) as shop:
        shop.start()
        whole(shop)
        shop.patch('/v1/books/1', {'delta': 1_000_000})
        dead = shop.wait_leader('catalog').id
        frontend = (dead + 1) % 3
        shop.bought((1, 1), frontend=frontend)
        if slow:
            shop.answer(dead, 5000)
        times = [time.monotonic()]
        for p in shop.on(dead):
            p.kill()
        while time.monotonic() < times[0] + WATCHED_S:
            if shop.order((1, 1), key=str(uuid.uuid4()), frontend=frontend).status == 201:
                times.append(time.monotonic())
            time.sleep(0.01)
        times.append(time.monotonic())
        return round(1000 * max(later - earlier for earlier, later in zip(times, times[1:])))


def main(rounds=5):
    pairs = [(longest_gap_ms(False), longest_gap_ms(True)) for _ in range(int(rounds))]
    for name, gaps in zip(('usual name', 'slow name'), zip(*pairs)):
        print(f'{name}: longest {max(gaps)} ms, median {statistics.median(gaps)} ms, all {list(gaps)}')


if __name__ == '__main__':
    main(*sys.argv[1:])
