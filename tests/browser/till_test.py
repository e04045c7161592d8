"""The pages that tell a clerk what the drawer should hold."""
import unittest

import counter_test


class Till(counter_test.AtTheCounter):
    def test_a_clerk_counts_the_drawer_while_another_device_sells(self) -> None:
        office, cash = self.office, [{'method': 'cash'}]
        item = self.add('Emma', 2000)
        self.ask('POST', '/v1/tills/main/closings', {'counted': 15000})
        self.ask('POST', '/v1/sales', {'gift_cards': [{'code': 'PRINTED4711', 'amount': 2500}], 'payments': cash})
        office.go('Takings')
        office.find('.shares.cards tr', 'Cash €25.00')
        self.look('sold-cards')
        self.join('Bob', 'staff')
        office.find('.day-takings tr', 'Cash, for gift cards €25.00')

        office.go('Till')
        office.find('.counts', '€175.00')
        self.ask('POST', '/v1/sales', {'lines': [{'item': item}], 'payments': cash})
        office.fill(counted='195')
        office.find('form [role=status]', 'Difference €0.00')
        office.find('.counts', '€195.00')

        office.fill(amount='1200')
        office.click('form .main', 'Take out')
        office.find('.asking', '€1,200.00, which is more than the drawer should hold')
        office.click('.asking button', 'No')
        office.fill(counted='19500')
        office.click('form .main', 'Close the till')
        office.find('.asking', 'You have counted €19,500.00')
        office.click('.asking button', 'Yes')
        office.find('.notice', '€19,305.00')

        office.refresh()
        office.click('a.button', 'Latest closing')
        self.paper('latest-closing', 'closing 2', '19,500.00')


if __name__ == '__main__':
    unittest.main()
