/** A browser that translates a page replaces its text nodes. Preact would go on changing the former ones, so a button could
 *  keep an outdated total. Each text therefore gets an element of its own, which is replaced when the text changes.
 *  A page imports this file before it draws anything. */
import {ComponentChildren, Fragment, createElement, options} from 'preact';

const wrapper = 'drawn-text';
/** These cannot contain an element of HTML. */
const plain = [wrapper, 'option', 'textarea', 'title', 'text', 'tspan'];

function wrapped(child: ComponentChildren, index = 0): ComponentChildren {
    if (Array.isArray(child)) return child.map(wrapped);
    const is_text = typeof child === 'number' || (typeof child === 'string' && child.trim() !== '');
    return is_text ? createElement(wrapper, {key: `${index} ${child}`}, child) : child;
}

options.vnode = ({type, props}) => {
    if (type === Fragment || (typeof type === 'string' && !plain.includes(type))) props.children = wrapped(props.children);
};
