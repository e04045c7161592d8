"""Each row that was for sale in a former system can be scanned and sold at the counter, for the same total."""
import unittest

from support.shelf import ShelfTest

SHOPIFY = """\
Handle,Title,Type,Published,Option1 Value,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,\
Variant Price,Variant Taxable,Variant Barcode,Gift Card,Status
emma,Emma,Novels,true,Default Title,B-1,shopify,3,8.99,true,'9780141439587,false,active
puzzle,Puzzle,Games,false,Small,PZ-1,shopify,2,14.50,true,'4000000000013,false,active
puzzle,,,,Large,PZ-2,shopify,1,24.50,true,'4000000000020,,
card,Postcard,Paper,true,Default Title,,,-7,1.20,true,'4000000000037,false,active
gift,Gift card,Gifts,true,25,,,,25.00,false,,true,active
old,Calendar,Paper,false,Default Title,,shopify,4,9.00,true,'4000000000044,false,archived"""
SQUARE = """\
Token,Item Name,Variation Name,SKU,GTIN,Categories,Square Online Item Visibility,Price,Archived,\
Current Quantity Pier,Tax - VAT (7%)
T1,Persuasion,Regular,1001,9780141439686,Novels (QW3R5T7Y9U2I3O5P7A6S4D3F),visible,7.99,N,2,Y
T2,Mug,Regular,MG-1,4000000000051,Gifts,unavailable,11.00,N,5,Y
T3,Coffee,Regular,400000000060,,Drinks,unavailable,2.80,N,,Y"""
WOOCOMMERCE = """\
ID,Type,SKU,"GTIN, UPC, EAN, or ISBN",Name,Published,Visibility in catalog,Tax status,In stock?,Stock,\
Regular price,Categories
11,simple,W-1,9780141439518,Pride and Prejudice,1,visible,taxable,1,4,6.99,Novels
12,simple,W-2,4000000000075,Globe,1,hidden,taxable,1,1,39.00,Maps
13,simple,W-3,4000000000082,Bookmark,1,visible,taxable,1,,0.90,Paper"""


class MovingIn(ShelfTest):
    def check(self, export: str, online: dict[str, int], at_counter: dict[str, int]) -> None:
        """The maps give the price of each barcode."""
        prices = online | at_counter
        self.send('import', export)
        lines = []
        for code in prices:
            found = (self.ask('GET', f'/v1/books?isbn={code}') if code.startswith('978')
                     else self.ask('POST', '/v1/sku-lookups', {'sku': code}))
            [book] = found['books']
            self.assertEqual(code in at_counter, book.get('counter_only', False), code)
            lines.append({'item': book['id']})
        sale = self.ask('POST', '/v1/sales', {'lines': lines, 'payments': [{'method': 'cash'}]})
        self.assertEqual(sum(prices.values()), sale['total'])

    def test_shopify(self) -> None:
        self.check(SHOPIFY, {'9780141439587': 899},
                   {'4000000000013': 1450, '4000000000020': 2450, '4000000000037': 120})

    def test_square(self) -> None:
        self.check(SQUARE, {'9780141439686': 799}, {'4000000000051': 1100, '400000000060': 280})

    def test_woocommerce(self) -> None:
        self.check(WOOCOMMERCE, {'9780141439518': 699}, {'4000000000075': 3900, '4000000000082': 90})


if __name__ == '__main__':
    unittest.main()
