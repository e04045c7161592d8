/** Parts that several pages use. */
import {Notice} from '../common/parts';
import {t} from './texts';

export function Trouble({shown}: {shown: boolean}) {
    return shown ? <Notice kind="warn">{t.trouble}</Notice> : null;
}

/** − 2 + */
export function Stepper({title, quantity, most, change}: {title: string; quantity: number; most: number; change: (quantity: number) => void}) {
    return (
        <div class="stepper" role="group" aria-label={`${t.copies}: ${title}`}>
            <button type="button" aria-label={quantity === 1 ? t.remove : t.fewer} onClick={() => change(quantity - 1)}>−</button>
            <output class="number">{quantity}</output>
            <button type="button" aria-label={t.another} disabled={quantity >= most} onClick={() => change(quantity + 1)}>+</button>
        </div>
    );
}
