"""The guide on three fresh hosts: their link shows no secret and no customer, and their certificates can be replaced."""
import json
import subprocess
import sys
import tempfile
import unittest

import guide
from guide import ALL, HOSTS, blocks_of, follow_block, is_whole, on, run, wait_until

CURL = 'curl -sS --fail-with-body --cacert /etc/bookstored/ca.pem'
STREET = 'Lindenstrasse 12'
# Prints an empty line when it listens, and then every packet of the hosts until its input ends.
CAPTURE = '''
import select, socket, sys
link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
print(flush=True)
packets = []
while link in select.select([link, sys.stdin], [], [])[0] and len(packets) < 1_000_000:
    packets.append(link.recv(1 << 17))
sys.stdout.buffer.write(b"".join(packets))
'''


def certificate_of(host):
    """The certificate chain that the host presents."""
    return on(1, f'{CURL} -o /dev/null -w "%{{certs}}" https://shop-{host}:3213/v1/books/1')


class Tls(unittest.TestCase):
    def traffic_of_a_checkout(self):
        on(1, 'bookstorectl --admin-secret-file=/etc/bookstored/admin-secret settings payments=later '
              '''deliveries='[{"name": "post", "price": 390, "countries": ["DE"]}]' ''')
        address = {'line1': STREET, 'postal_code': '53111', 'city': 'Bonn', 'country': 'DE'}
        wanted = {'lines': [{'item': 1}], 'delivery': 'post', 'payment': 'later',
                  'customer': {'name': 'Test', 'email': 'customer@books.example', 'address': address}}
        with subprocess.Popen([HOSTS, 'run', '0', sys.executable, '-c', CAPTURE], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as capture:
            capture.stdout.readline()
            on(1, f"{CURL} https://shop-2:3213/v1/checkouts --json '{json.dumps(wanted)}' -H 'Idempotency-Key: the-key-of-the-first-order'")
            on(3, 'systemctl restart bookstored.target')    # its peers connect again, and send the token
            wait_until(is_whole, 'all replicas are up')
            on(1, 'curl -s http://shop-2:22/a-plain-request', status=None)
            return capture.communicate()[0]

    def test_three_new_hosts_send_nothing_in_plain_text(self):
        with tempfile.TemporaryDirectory() as folder:
            packages = guide.boot(folder)
            self.addCleanup(run, HOSTS, 'down')
            guide.follow(packages)
        on(1, 'rm -r bookstore')
        traffic = self.traffic_of_a_checkout()
        secrets = on(1, 'cat /etc/bookstored/secret'), STREET, 'customer@books.example'
        self.assertEqual(['a-plain-request'], [text for text in (*secrets, 'a-plain-request') if text.encode() in traffic])
        print(f'{len(traffic)} bytes captured', flush=True)
        self.assertRegex(on(2, 'bookstorectl doctor', None), 'ok +certificates +they never expire')

        before = {host: certificate_of(host) for host in ALL}
        follow_block(2, blocks_of('TLS')[0])
        wait_until(lambda: all(certificate_of(host) != before[host] for host in ALL), 'the new certificates')
        on(3, 'systemctl restart bookstored.target')
        wait_until(is_whole, 'all replicas are up')


if __name__ == '__main__':
    unittest.main()
