"""Breaks shops that a real Prometheus watches with etc/alerts.yml, and prints which alert fires when. It takes
17 minutes. Run it in this folder: python3 measure_alerts.py"""
import concurrent.futures
import contextlib
import json
import subprocess
import time

from support import breakage, http
from support.shop import TOP, Shop, free_ports, wait_until, whole

WATCHED_S = {breakage.failed_replicas: 100, breakage.lost_majority: 100, breakage.damage_that_is_repaired: 100,
             breakage.failed_backup: 960}


@contextlib.contextmanager
def prometheus(shop, port):
    """Yields a function that returns the samples of a query."""
    job = {'job_name': 'bookstored', 'scrape_interval': '15s',
           'static_configs': [{'targets': [p.address for p in shop.processes.values()]}]}
    config = shop.folder / 'prometheus.yml'
    config.write_text(json.dumps({'rule_files': [str(TOP / 'etc' / 'alerts.yml')], 'scrape_configs': [job]}))
    address = f'127.0.0.1:{port}'

    def query(expression):
        answer = http.request(address, 'GET', f'/api/v1/query?query={expression}')
        return answer.json()['data']['result'] if answer.status == 200 else []
    with subprocess.Popen(['prometheus', f'--config.file={config}', f'--web.listen-address={address}',
                           f'--storage.tsdb.path={shop.folder}/tsdb'], stderr=subprocess.DEVNULL) as server:
        try:
            wait_until(lambda: http.accepts(address), what='Prometheus')
            wait_until(lambda: len(query('up')) == len(shop.processes) and not query('ALERTS'), what='a quiet shop')
            yield query
        finally:
            server.terminate()


def watch(harm, shop, port):
    """One buyer tries once a second meanwhile."""
    with shop:
        shop.start()
        whole(shop)
        shop.patch('/v1/books/1', {'delta': 10_000})
        with prometheus(shop, port) as query:
            harm(shop)
            began, fired = time.monotonic(), {}
            while time.monotonic() < began + WATCHED_S[harm]:
                shop.order((1, 1))
                for alert in (sample['metric'] for sample in query('ALERTS')):
                    if alert['alertstate'] == 'firing':
                        fired.setdefault(alert['alertname'], round(time.monotonic() - began))
                time.sleep(1)
    print(f'{harm.__name__}:', ', '.join(f'{name} after {s} s' for name, s in fired.items()) or 'none', flush=True)


def main():
    shops = [Shop(catalogs=3, orders=3, frontends=1, settings=breakage.SETTINGS, steady=False) for _ in WATCHED_S]
    with concurrent.futures.ThreadPoolExecutor(len(shops)) as pool:
        list(pool.map(watch, WATCHED_S, shops, free_ports(len(shops))))


if __name__ == '__main__':
    main()
