/** The pages that a first visit does not load. They share one script, because each further one compresses less well.
 *  The counter is not among them, because a customer waits there. */
export {BookPage, NewBookPage} from './books/book';
export {BooksPage} from './books/books';
export {CardPage, CardPaper, CardsPage} from './money/gift_cards';
export {ClosingPaper, TillPage} from './money/till';
export {CoversPage} from './books/images';
export {InvoicesPage} from './money/invoices';
export {MarginsPage} from './money/margins';
export {NewOrderPage} from './counter/new_order';
export {OrderPage} from './orders/order';
export {PackingPage, PackingPapers} from './orders/packing_page';
export {PaperPage, SlipsPage} from './orders/papers';
export {PaymentsPage} from './money/payments';
export {ReorderPage} from './stock/reorder';
export {ReturnSlip, ReturnsPage} from './stock/returns';
export {SettingsPage} from './settings/settings';
export {StockPage} from './stock/stock_page';
export {StockValuePage} from './stock/stock_value';
export {TakingsPage} from './money/takings';
export {UnsoldPage} from './stock/unsold';
export {UploadPage} from './uploads/uploading';
