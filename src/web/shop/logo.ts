/** Tells the style sheet what kind of logo the owner has uploaded. */

/** A logo that is this much wider than high spells the shop's name. */
const wordmark_ratio_min = 3;

/** White strokes on a transparent ground vanish on the page's paper. */
function is_light(logo: HTMLImageElement): boolean {
    const side = 48, context = document.createElement('canvas').getContext('2d', {willReadFrequently: true})!;
    context.drawImage(logo, 0, 0, side, side);
    const {data} = context.getImageData(0, 0, side, side);
    let drawn = 0, light = 0;
    for (let at = 0; at < data.length; at += 4) {
        const opacity = data[at + 3]! / 255;
        drawn += opacity;
        if (0.2 * data[at]! + 0.7 * data[at + 1]! + 0.1 * data[at + 2]! > 215) light += opacity;
    }
    return light > 0.75 * drawn && drawn < 0.75 * side * side;
}

export function describe_logo(logo: HTMLImageElement): void {
    logo.decode().then(() => {
        const {classList} = document.documentElement;
        classList.toggle('wordmark', logo.naturalWidth >= wordmark_ratio_min * logo.naturalHeight);
        classList.add(is_light(logo) ? 'light-logo' : 'dark-logo');
    }).catch(() => undefined); // the name stays beside a logo that does not load
}
