"""Damage on the disk of a running replica is found, reported and repaired from the others."""
import re
import shutil
import unittest

from support.shop import QUICK_ELECTIONS, TIMEOUT_S, Shop, wait_until

# Everything within a second, over and over.
FAST_SCRUB = '[storage]\nscrub-every-s = 1\nscrub-kb-s = 100000\n'


def overwrite(path, what, by):
    """In place, as a disk does it: the process that has the file open is told nothing. Wherever it is: one place may be where a row
    was before it was written anew."""
    with open(path, 'r+b') as file:
        places = [found.start() for found in re.finditer(re.escape(what), file.read())]
        assert places, f'{what} is not in {path}'
        for at in places:
            file.seek(at)
            file.write(by)


class Rot(unittest.TestCase):
    def test_a_state_and_a_log(self):
        with Shop(catalogs=3, orders=1, frontends=1, settings=QUICK_ELECTIONS + FAST_SCRUB) as shop:
            shop.start()
            shop.bought((1, 2))
            target = shop['catalog', 2]

            def confirmed():  # a row that is written later would put its whole page right again
                shown = target.get('/resync')
                return shown.headers['Bookstore-Unconfirmed'] == '0' and shown.json()[0]['stock'] == 3
            wait_until(confirmed, what='the sale being confirmed there')
            self.assertEqual(0, target.stop())  # all of its state is in state.db now, and nothing beside it
            shop.restart('catalog', 2)
            data = target.data / 'catalog'

            with self.subTest('a title in the state'):
                # Only in the row of the book does the topic follow at once. The journal has the title, too.
                overwrite(data / 'state.db', b'RPCs for Dummiesds', b'RPCs for Mummiesds')
                wait_until(lambda: 'do not add up to the digest' in target.log.read_text(), what='the scrub finding it')
                wait_until(lambda: 'installed a snapshot' in target.log.read_text(), what='a state from another')
                wait_until(target.ready, what='it being ready again')
                books = shop.wait_agreement()
                self.assertEqual(['RPCs for Dummies', 3], [books[1]['title'], books[0]['stock']])
                self.assertNotIn(b'Mummies', (data / 'state.db').read_bytes())

            with self.subTest('a step of the log'):
                oldest = sorted((data / 'log').glob('*.log'))[0]
                overwrite(oldest, oldest.read_bytes()[100:110], b'not so now')
                self.assertEqual(1, target.popen.wait(TIMEOUT_S))
                self.assertIn('its log is damaged on its disk', target.log_tail(20))
                shop.bought((1, 1))
                target.start()
                wait_until(lambda: any('promotes a learner' in p.log.read_text() for p in shop.of('catalog')), what='its new vote')
                wait_until(target.ready, what='it being ready again')
                self.assertEqual(2, shop.wait_agreement()[0]['stock'])
                self.assertIn('rejoining the group as a new member', target.log.read_text())
                self.assertEqual(1, len(list(data.glob('log.damaged-*'))))

    def test_an_older_copy_of_a_data_directory(self):
        """Its log lacks what the replica has acknowledged, so it does not keep its vote."""
        # Only the leader that got the acknowledgement notices the loss.
        with Shop(catalogs=3, orders=1, frontends=1) as shop:
            shop.start()
            leader = shop.wait_leader('catalog')
            target = next(p for p in shop.of('catalog') if p is not leader)
            self.assertEqual(0, target.stop())
            copy = shop.folder / 'copy'
            shutil.copytree(target.data, copy)
            shop.restart('catalog', target.id)
            shop.bought((1, 1))
            shop.wait_agreement()
            self.assertEqual(0, target.stop())
            shutil.rmtree(target.data)
            shutil.copytree(copy, target.data)

            target.start()
            self.assertEqual(1, target.popen.wait(TIMEOUT_S))
            self.assertIn('its log lacks entries that it had acknowledged', target.log_tail(20))
            shop.restart('catalog', target.id)
            wait_until(lambda: shop.voters('catalog'), what='its new vote')
            self.assertEqual(4, shop.wait_agreement()[0]['stock'])
            self.assertEqual(1, len(list((target.data / 'catalog').glob('log.damaged-*'))))


if __name__ == '__main__':
    unittest.main()
