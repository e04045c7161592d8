"""A customer who knows only the shop's address, and verifies its certificate with the host's authorities. Checks out
book 1 until the standard input ends, and prints a line of JSON for each checkout.
Usage: python3 domain_customer.py https://DOMAIN"""
import http.client
import json
import select
import ssl
import sys
import time
import urllib.error
import urllib.request
import uuid

ATTEMPT_S = 2           # for a connection, and for an answer
PACE_S = 0.2
GIVE_UP_S = 600         # on one checkout; it may last through a restore
CHECKOUTS_MAX = 10_000


def check_out(url: str, context: ssl.SSLContext) -> dict[str, object]:
    """Repeats the request with the same key, as the shop's page does. A refusal or a bad certificate is final."""
    key = str(uuid.uuid4())
    wanted = {'lines': [{'item': 1}], 'delivery': 'pickup', 'payment': 'later',
              'customer': {'name': 'Test', 'email': f'{key}@books.example'}}
    headers = {'Idempotency-Key': key, 'Content-Type': 'application/json'}
    request = urllib.request.Request(f'{url}/v1/checkouts', json.dumps(wanted).encode(), headers)
    end = time.monotonic() + GIVE_UP_S
    errors = 0      # answers with a status from 500 on
    while True:
        try:
            with urllib.request.urlopen(request, timeout=ATTEMPT_S, context=context) as answer:
                return {'answer': json.load(answer), 'errors': errors}
        except (OSError, http.client.HTTPException) as failure:
            refused = isinstance(failure, urllib.error.HTTPError) and failure.code < 500
            errors += isinstance(failure, urllib.error.HTTPError)
            distrusted = isinstance(getattr(failure, 'reason', None), ssl.SSLCertVerificationError)
            if refused or distrusted or time.monotonic() > end:
                return {'failure': repr(failure)}
        time.sleep(PACE_S)


def main(url: str) -> None:
    context = ssl.create_default_context()
    for _ in range(CHECKOUTS_MAX):
        if select.select([sys.stdin], [], [], PACE_S)[0]:
            return
        print(json.dumps({**check_out(url, context), 'ended': time.monotonic()}), flush=True)


if __name__ == '__main__':
    main(*sys.argv[1:])
