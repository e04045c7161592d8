/** The pages that a first visit does not load. They share one script, because each further one compresses less well. */
export {InvoicesPage} from './invoices';
export {NewOrderPage} from './new_order';
export {SettingsPage} from './settings';
export {TakingsPage} from './takings';
export {UploadPage} from './uploading';
