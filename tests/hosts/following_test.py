"""A backup that follows a shop on one host, set up by the guides word for word, and restored on a third host."""
from guide import HOSTS, blocks_of, follow_block, on, run, wait_until
from grow_test import AS_STAFF
from shop_guide_test import DOMAIN, GuideTest

FOLDER = '/var/backups/bookstored/follow'
INSTALL = 'apt-get install -y ./bookstored_*.deb ./bookstorectl_*.deb'


class Following(GuideTest):
    def test_an_order_after_the_backup_outlives_its_host(self):
        self.boot(3)
        on(1, f'{INSTALL} && bookstorectl setup --domain={DOMAIN} --currency=EUR')
        self.follow('Without a browser')
        on(2, INSTALL)
        for block in blocks_of('A backup that follows'):
            follow_block(2, block)

        def starts():
            return on(2, 'journalctl -u bookstored-follow').count('up to date')
        wait_until(starts, 'the first backup')
        self.take_the_first_order()
        order, before = on(1, f'{AS_STAFF} order 1'), starts()
        on(2, 'systemctl kill --signal=KILL bookstored-follow')
        wait_until(lambda: starts() > before, 'the follower is back')
        run(HOSTS, 'cut', 1, check=True)

        on(3, INSTALL)
        on(3, f'scp -r root@shop-2:{FOLDER} .')
        on(3, 'bookstorectl verify follow && bookstorectl restore follow --hosts=localhost --run')
        on(3, 'bookstorectl audit --wait=60')
        self.assertIn('completed, paid', order)
        self.assertEqual(order, on(3, f'{AS_STAFF} order 1'))
        self.assertRegex(on(3, 'curl -s localhost:3212/metrics'), r'\nbookstored_backup_followed 1')
