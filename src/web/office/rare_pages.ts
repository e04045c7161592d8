/** The pages that a first visit does not load. They share one script, because each further one compresses less well.
 *  The pages for a scanner are not among them: a scan must not be lost while a script loads. */
export {BookPage, NewBookPage} from './book';
export {CoversPage} from './images';
export {InvoicesPage} from './invoices';
export {NewOrderPage} from './new_order';
export {OrderPage} from './order';
export {PackingPage, PackingPapers} from './packing_page';
export {PaperPage, SlipsPage} from './papers';
export {PaymentsPage} from './payments';
export {ReorderPage} from './reorder';
export {SettingsPage} from './settings';
export {TakingsPage} from './takings';
export {UploadPage} from './uploading';
