/** The shop's settings for orders: its checkout, and the time zone of its days. */
import {useEffect} from 'preact/hooks';
import type {CheckoutChoices} from '../../common/api';
import {request} from '../../common/request';
import {locale} from '../../common/settings';
import {signal} from '../../common/signal';
import {persist} from './session';

export interface Shop { name?: string; paused?: boolean; time_zone?: string; cover_origins?: string[]; checkout?: CheckoutChoices }

const shop = signal<Shop | undefined>(undefined);
let is_asked = false;

export function reload_shop() {
    void persist(() => request<Shop>('v1/shop')).catch(() => ({})).then(answer => { shop.value = answer; });
}

/** Undefined until the shop has answered. The page asks once. */
export function useShop() {
    useEffect(() => {
        if (is_asked) return;
        is_asked = true;
        reload_shop();
    }, []);
    return shop.use();
}

/** Uses the browser's time zone when the browser does not know the shop's. */
function format_in_shop(language: string, options: Intl.DateTimeFormatOptions) {
    try {
        return new Intl.DateTimeFormat(language, {...options, timeZone: shop.value?.time_zone ?? 'UTC'});
    } catch {
        return new Intl.DateTimeFormat(language, options);
    }
}

export const time_text = (iso: string) => format_in_shop(locale, {dateStyle: 'medium', timeStyle: 'short'}).format(new Date(iso));
export const date_text = (iso: string) => format_in_shop(locale, {dateStyle: 'long'}).format(new Date(iso));

/** `day` is written as 2026-12-31. */
export const day_text = (day: string) => new Date(day).toLocaleDateString(locale, {dateStyle: 'medium', timeZone: 'UTC'});

/** The date of `time` in the shop's time zone, as 2026-12-31. */
export function day_of(time: string | number) {
    const parts = format_in_shop('en', {year: 'numeric', month: '2-digit', day: '2-digit'}).formatToParts(new Date(time));
    return ['year', 'month', 'day'].map(type => parts.find(part => part.type === type)!.value).join('-');
}

export const today = () => day_of(Date.now());
