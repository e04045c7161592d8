/** The steps to a new shop's first order. */
import {useAnswer} from '../../common/answer';
import type {Settings} from '../../common/api';
import {staff_request} from '../base/session';
import {t} from '../base/texts';

interface Step { name: keyof typeof t.guide.steps; address: string; is_done: boolean }

/** Empty once the shop has an order, and for a shop that sells without a checkout. `version` makes it ask again. */
export function useSteps(version = 0): Step[] {
    const is_new = useAnswer<{orders: unknown[]}>('v1/orders?limit=1', staff_request).value?.orders.length === 0;
    const settings = useAnswer<Settings>(is_new ? `v1/settings#${version}` : null, staff_request).value;
    const is_guided = is_new && settings !== undefined && (settings.version !== 0 || settings.deliveries.length > 0);
    const books = useAnswer<{books: unknown[]}>(is_guided ? 'v1/books?limit=1' : null).value?.books;
    if (!is_guided || !books) return [];
    const {seller, deliveries, pickup, taxes, payments} = settings;
    return [
        {name: 'details', address: '?settings=details', is_done: seller.length > 0},
        {name: 'delivery', address: '?settings=delivery', is_done: deliveries.some(({countries}) => countries?.length || pickup.length)},
        {name: 'tax', address: '?settings=tax', is_done: taxes.length > 0},
        {name: 'payments', address: '?settings=payments', is_done: payments.length > 0},
        {name: 'books', address: '?upload=catalogue', is_done: books.length > 0},
        {name: 'order', address: './', is_done: false},
    ];
}

export function Guide() {
    const steps = useSteps(), next = steps.find(step => !step.is_done);
    return next ? (
        <section class="card padded guide">
            <div class="card-title"><h2>{t.guide.title}</h2><span class="soft small">{t.guide.progress(steps.filter(step => step.is_done).length, steps.length)}</span></div>
            <ol>
                {steps.map((step, index) => (
                    <li key={step.name} class={step.is_done ? 'done' : ''}>
                        <a href={step.address} aria-current={step === next ? 'step' : undefined}>
                            <span class="step" aria-hidden="true">{step.is_done ? '✓' : index + 1}</span>
                            {t.guide.steps[step.name]}{step.is_done && <span class="unseen">{t.guide.done}</span>}
                        </a>
                    </li>
                ))}
            </ol>
        </section>
    ) : null;
}
