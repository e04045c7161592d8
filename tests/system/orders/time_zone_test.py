"""Time zones on a host that lacks their former names, as Debian 13 does, or a whole zone."""
import os
import shutil
import subprocess
import tempfile
import unittest
import uuid
from pathlib import Path
from unittest import mock

from support.shop import BIN, TIMEOUT_S, Shop, wait_until

SYSTEM = Path('/usr/share/zoneinfo')
LINES = [line.split() for line in (SYSTEM / 'tzdata.zi').read_text().splitlines()]
# These became former names after the release of Debian 12's ICU. Debian 12 has their files.
AFTER_ICU_72 = ('America/Nipigon', 'America/Pangnirtung', 'America/Rainy_River', 'America/Thunder_Bay',
                'America/Yellowknife', 'Asia/Choibalsan')
KEYS = '[shop]\ntime-zone = {}\n[checkout]\npayment = later\ndelivery = pickup 0\nunpaid-days = 7\n'
CHECKOUT = {'lines': [{'item': 1}], 'delivery': 'pickup', 'payment': 'later',
            'customer': {'name': 'Test', 'email': 'customer@books.example'}}


class TimeZones(unittest.TestCase):
    def open_shop(self, zone: str) -> None:
        self.zones = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in (line[1] for line in LINES if line[0] == 'Z' and '/' in line[1]):
            (self.zones / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(SYSTEM / name, self.zones / name)
        self.enterContext(mock.patch.dict(os.environ, TZDIR=str(self.zones)))
        self.shop = self.enterContext(Shop(1, 1, 1, credentials=True, settings=KEYS.format(zone),
                                           books=[{'id': 1, 'title': 'Book', 'topic': 'all', 'cost': 1, 'stock': 9}]))
        self.shop.start()

    def save(self, zone: str) -> int:
        return int(self.shop.frontend().request('PATCH', '/v1/settings', {'time_zone': zone}, self.key()).status)

    def key(self) -> dict[str, str]:
        return {**self.shop.administrator, 'Idempotency-Key': str(uuid.uuid4())}

    def end_of_day(self) -> str:
        """In UTC."""
        key = {'Idempotency-Key': str(uuid.uuid4())}
        number = self.shop.frontend().request('POST', '/v1/checkouts', CHECKOUT, key).json()['order']
        return str(self.shop.frontend().request('GET', f'/v1/orders/{number}', None, key).json()['pay_by'][11:16])

    def test_former_names_work_in_the_file_and_in_the_settings(self) -> None:
        self.open_shop('Asia/Calcutta')
        self.assertEqual('18:29', self.end_of_day())
        former = [line[2] for line in LINES if line[0] == 'L' and '/' in line[2] and line[2] not in AFTER_ICU_72]
        self.assertIn('Europe/Kiev', former)
        self.assertEqual([], [name for name in [*former, 'Asia/Katmandu'] if self.save(name) != 200])
        self.assertEqual('18:14', self.end_of_day())
        self.assertEqual(400, self.save('Europe/Bonn'))

    def test_a_zone_that_a_host_lacks_is_a_finding(self) -> None:
        def doctor() -> str:
            return subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', '--output=json', 'doctor'],
                                  capture_output=True, text=True, timeout=TIMEOUT_S).stdout

        self.open_shop('UTC')
        self.assertEqual(200, self.save('Asia/Kabul'))
        self.assertNotIn('time-zone-unknown', doctor())
        (self.zones / 'Asia' / 'Kabul').unlink()
        self.shop.frontend().stop()
        self.shop.frontend().start()
        self.shop.wait_ready()
        wait_until(lambda: 'time-zone-unknown' in doctor(), what='the finding')
        self.assertEqual(200, self.save('Asia/Tehran'))
        wait_until(lambda: 'time-zone-unknown' not in doctor(), what='the end of the finding')


if __name__ == '__main__':
    unittest.main()
