"""Groups with replicas of both architectures. tests/arm64/run names the programs for arm64 in ARM64_BIN."""
import os
import unittest
from pathlib import Path
from urllib.parse import quote

from support.shop import Shop, wait_until

# Bytes above 127 are negative in a char of amd64, and positive in one of arm64.
TITLES = ['Zebra', 'Éloge de l’ombre', 'Straße der Ölsardinen', 'Война и мир', '吾輩は猫である', 'ألف ليلة وليلة',
          'İstanbul', 'Cafe\u0301 \U0001F4DA']


class Mixed(unittest.TestCase):
    def test_replicas_agree_whichever_architecture_leads(self):
        shop = self.enterContext(Shop(catalogs=2, orders=2, frontends=2))
        for role in ('catalog', 'order', 'frontend'):
            shop[role, 1].programs = Path(os.environ['ARM64_BIN'])
        shop.start()
        self.assertIn('qemu-aarch64', os.readlink(f'/proc/{shop["catalog", 1].popen.pid}/exe'))
        for away in (0, 1):
            for role in ('catalog', 'order'):
                shop.kill(role, away)
            for number, title in enumerate(TITLES):
                frontend = shop['frontend', number % 2]
                book = {'title': f'{title} {away}', 'topic': title, 'cost': 1234, 'stock': 5}
                added = frontend.request('POST', '/v1/books', book, {'Idempotency-Key': f'add-{away}-{number}'})
                self.assertEqual(201, added.status, added.text)
                shop.bought((added.json()['id'], 2))
            for role in ('catalog', 'order'):
                shop.restart(role, away)
            for role in ('catalog', 'order'):
                wait_until(lambda: self.have_one_state(shop.of(role)), what=f'equal digests of the {role} group')
        for target in ('/v1/books?sort=title', *(f'/v1/books?q={quote(title)}' for title in TITLES)):
            amd64, arm64 = (frontend.get(target).json()['books'] for frontend in shop.of('frontend'))
            self.assertGreaterEqual(len(amd64), 2, target)
            self.assertEqual(amd64, arm64, target)

    @staticmethod
    def have_one_state(replicas):
        beats = [replica.get('/heartbeat').json() for replica in replicas]
        return all(beat['ready'] for beat in beats) and len({(beat['version'], beat['digest']) for beat in beats}) == 1


if __name__ == '__main__':
    unittest.main()
