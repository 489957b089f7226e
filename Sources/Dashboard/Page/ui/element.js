// Describes elements, and updates the document to match. Strings always become text nodes, never markup.

/** @typedef {Record<string, any>} Props Attributes, `on...` handlers, `style` as an object, and a `key` in lists. */
/** @typedef {Description | Node | string | number | false | null | undefined} Item */
/** @typedef {Item | Children} Child */
/** @typedef {Child[]} Children */

const SVG_TAGS = new Set(['svg', 'path', 'line']);
/** The user changes these, so they are compared with the element and not with its last description. */
const LIVE_PROPERTIES = new Set(['value', 'checked']);

/** @type {WeakMap<Node, {key: string, props: Props}>} */
const drawn = new WeakMap();

export class Description {
  /** @param {string} tag @param {Props} props @param {Children} children */
  constructor(tag, props, children) {
    this.tag = tag;
    this.props = props;
    this.children = children;
  }
}

/**
 * Describes an element: `h('a.button', { href }, 'Open')`.
 * @param {string} selector A tag, followed by classes.
 * @param {Props | Child} [first]
 * @param {Children} children
 */
export function h(selector, first, ...children) {
  const [tag, ...classes] = selector.split('.');
  const hasProps = first?.constructor === Object;
  const props = hasProps ? { .../** @type {Props} */ (first) } : {};
  props.class = [...classes, props.class].filter(Boolean).join(' ') || null;
  return new Description(tag, props, hasProps ? children : [/** @type {Child} */ (first), ...children]);
}

/**
 * Makes the children of `parent` match `content`. Elements are reused, so focus, selection and scrolling survive.
 * @param {Element} parent
 * @param {Child} content
 */
export function patch(parent, content) {
  const former = new Map([...parent.childNodes].map((node) => [drawn.get(node)?.key, node]));
  const nodes = flatten(content, '').map(({ key, item }) => {
    const node = update(former.get(key), item, key);
    former.delete(key);
    return node;
  });
  // Removing comes first, because moving an element would take its focus away.
  const kept = new Set(nodes);
  for (const node of [...parent.childNodes]) if (!kept.has(node)) node.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/**
 * Gives each item a key: its own, or else its position. Absent items keep their position.
 * @param {Child} content
 * @param {string} position
 * @returns {{key: string, item: Description | Node | string}[]}
 */
function flatten(content, position) {
  if (Array.isArray(content)) return content.flatMap((child, index) => flatten(child, `${position}.${index}`));
  if (content instanceof Description) {
    return [{ key: `${content.tag} ${content.props.key ?? position}`, item: content }];
  }
  if (content instanceof Node) return [{ key: `node ${position}`, item: content }];
  return content || content === 0 ? [{ key: `text ${position}`, item: String(content) }] : [];
}

/** @param {Node | undefined} former @param {Description | Node | string} item @param {string} key */
function update(former, item, key) {
  if (item instanceof Node) return item;
  if (typeof item === 'string') {
    const text = former ?? new Text();
    if (text.nodeValue !== item) text.nodeValue = item;
    drawn.set(text, { key, props: {} });
    return text;
  }
  const element = /** @type {HTMLElement} */ (former ?? create(item.tag));
  const formerProps = drawn.get(element)?.props ?? {};
  patch(element, item.children);
  for (const name of Object.keys({ ...formerProps, ...item.props })) {
    const present = LIVE_PROPERTIES.has(name) ? Reflect.get(element, name) : formerProps[name];
    if (name !== 'key' && present !== item.props[name]) setProp(element, name, item.props[name]);
  }
  drawn.set(element, { key, props: item.props });
  return element;
}

/** @param {string} tag */
function create(tag) {
  return SVG_TAGS.has(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
}

/** @param {HTMLElement} element @param {string} name @param {any} value */
function setProp(element, name, value) {
  if (name.startsWith('on') || LIVE_PROPERTIES.has(name)) Reflect.set(element, name, value ?? null);
  else if (name === 'style') Object.assign(element.style, value);
  else if (value === false || value === null || value === undefined) element.removeAttribute(name);
  else element.setAttribute(name, value === true ? '' : value);
}

/**
 * An input handler that passes the field's text on.
 * @param {(text: string) => void} accept
 * @returns {(event: Event) => void}
 */
export function withText(accept) {
  return (event) => accept(/** @type {HTMLInputElement} */ (event.target).value);
}
