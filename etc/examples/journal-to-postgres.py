#!/usr/bin/python3
"""Copies the journal and the ledger of a shop into PostgreSQL, each entry exactly once. Needs python3-psycopg2.

    export SHOP_SECRET=... SSL_CERT_FILE=/etc/bookstored/ca.pem
    journal-to-postgres.py 'dbname=analysis' https://shop-1:3213 https://shop-2:3213
    psql analysis -c 'select * from shop.stock' -c 'select * from shop.takings' -c 'select * from shop.balances'

shop.takings has what was ordered, paid or not. shop.postings and shop.balances have the money, in its smallest unit.

SHOP_SECRET is an administrator's secret, if the shop has administrators. Rows and cursor change in one transaction, so
the program may be killed at any moment, and several copies may run. It exits when the database fails; start it again.
"""
import http.client
import itertools
import json
import os
import sys
import time
import urllib.error
import urllib.request
from typing import Any

import psycopg2

WAIT_S = 30
SCHEMA = """
create schema shop;
create table shop.cursor as select 0::bigint as number;
create table shop.entries (number bigint primary key, at timestamptz not null, type text not null, body jsonb not null);
create table shop.movements (entry bigint references shop.entries on delete cascade, item bigint, delta bigint not null,
                             primary key (entry, item));
create view shop.stock as select item, sum(delta) as copies from shop.movements group by item;
create view shop.takings as select at::date as day, count(*) as orders, sum((body->'total')::bigint) as total
                            from shop.entries where type = 'order.placed' group by day;
"""
LEDGER_SCHEMA = """
create table shop.postings (entry bigint, day date not null, order_number bigint, account text, amount bigint not null,
                            currency text not null, primary key (entry, account));
create view shop.balances as select account, currency, sum(amount) as amount from shop.postings group by 1, 2;
"""
INSERT_POSTINGS = """
insert into shop.postings select id, day, "order", account, amount, currency
from jsonb_to_recordset(%s) as t (id bigint, day date, "order" bigint, currency text, postings jsonb),
     jsonb_to_recordset(postings) as p (account text, amount bigint)
where id <= %s
"""
INSERT = """
with added as (insert into shop.entries select (e->'number')::bigint, (e->>'at')::timestamptz, e->>'type', e
               from jsonb_array_elements(%s) e returning number, body)
insert into shop.movements select number, item, delta
from added, jsonb_to_recordset(body->'stock') as (item bigint, delta bigint)
"""


def fetch(frontend: str, target: str) -> dict[str, Any]:
    """Empty: this frontend has failed."""
    request = urllib.request.Request(frontend + target)
    if secret := os.environ.get('SHOP_SECRET'):
        request.add_unredirected_header('Authorization', f'Bearer {secret}')
    try:
        with urllib.request.urlopen(request, timeout=WAIT_S + 10) as response:
            return dict(json.load(response))
    except (OSError, http.client.HTTPException) as error:
        if isinstance(error, urllib.error.HTTPError) and error.code < 500 and error.code != 429:
            sys.exit(f'{frontend}: {error}: {error.read().decode()}')
        print(f'{frontend}: {error}; will try again', file=sys.stderr)
        time.sleep(0.5)
        return {}


def store(sql: Any, after: int, entries: list[dict[str, Any]]) -> int:
    """Returns the new cursor. The caller commits."""
    sql.execute('select number from shop.cursor for update')
    if (cursor := int(sql.fetchone()[0])) != after:
        return cursor  # another copy was faster
    if (kept := entries[0].get('kept', after)) < after:
        # shop.restored: the shop has lost these entries. The next request continues at the last row that is left.
        sql.execute('delete from shop.entries where number > %s', [kept])
    else:
        sql.execute(INSERT, [json.dumps(entries)])
    sql.execute('update shop.cursor set number = (select coalesce(max(number), 0) from shop.entries) returning number')
    cursor = int(sql.fetchone()[0])
    sql.execute('delete from shop.postings where entry > %s', [cursor])
    return cursor


def store_postings(sql: Any, frontend: str) -> bool:
    """Adds the missing postings of the stored entries. False: the frontend has failed. The caller commits."""
    sql.execute('select number from shop.cursor for update')
    cursor = sql.fetchone()[0]
    sql.execute('select coalesce(max(entry), %s) from shop.postings', [-2 ** 53])
    after = sql.fetchone()[0]
    while after is not None and after < cursor:
        if not (page := fetch(frontend, f'/v1/ledger?after={after}')):
            return False
        sql.execute(INSERT_POSTINGS, [json.dumps(page['transactions']), cursor])
        after = page['next']
    return True


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    database = psycopg2.connect(sys.argv[1])
    with database, database.cursor() as sql:
        sql.execute('select pg_advisory_xact_lock(3213)')  # two first starts must not both create the schema
        sql.execute("select from pg_namespace where nspname = 'shop'")
        if sql.rowcount == 0:
            sql.execute(SCHEMA)
        sql.execute("select from pg_tables where schemaname = 'shop' and tablename = 'postings'")
        if sql.rowcount == 0:
            sql.execute(LEDGER_SCHEMA)
        sql.execute('select number from shop.cursor')
        after = int(sql.fetchall()[0][0])
    wait = 0
    for frontend in itertools.cycle(sys.argv[2:]):
        while page := fetch(frontend, f'/v1/journal?after={after}&limit=1000&wait={wait}'):
            with database, database.cursor() as sql:
                if page['entries']:
                    after = store(sql, after, page['entries'])
                wait = WAIT_S if store_postings(sql, frontend) else 1
            if not page['entries']:
                break
            print(f'at entry {after}', flush=True)


if __name__ == '__main__':
    main()
