// Creates DOM elements without parsing HTML, so a message with markup in it is shown as text.

/** Creates an element. Omits attributes that are null or false; attributes named on* are listeners. */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === null || value === undefined || value === false) continue;
    if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else if (name === 'class') element.className = value;
    else if (name === 'style') for (const [k, v] of Object.entries(value)) element.style.setProperty(k, v);
    else element.setAttribute(name, value === true ? '' : String(value));
  }
  element.append(...children.flat().filter((child) => child !== null && child !== undefined && child !== false));
  return element;
}

/**
 * Choices of the user in the address of this page. Links to the pages of other nodes pass them on. The Back button
 * restores an older address, but must not undo a choice such as the theme.
 */
export const options = new URLSearchParams(location.search);

export const option = (name) => options.get(name);

/** The address of this page with these choices. */
export const addressOf = (chosen) => (chosen.size === 0 ? location.pathname : `?${chosen}`);

/** Changes a choice in the address of this page; null removes it. */
export function setOption(name, value) {
  if (value === null) options.delete(name);
  else options.set(name, value);
  history.replaceState(history.state, '', addressOf(options));
}

/** @type {(id: string) => HTMLElement} */
export const byId = (id) => document.getElementById(id);

/** Announces a text to screen readers. The added space makes them repeat an unchanged text. */
export function say(text) {
  const region = byId('say');
  region.textContent = region.textContent === text ? `${text}\u00a0` : text;
}

/** Formats a duration given in milliseconds. */
export function ms(value) {
  if (value < 9.95) return `${value.toFixed(1)} ms`;
  if (value < 9_950) return `${Math.round(value)} ms`;
  return `${(value / 1000).toFixed(1)} s`;
}

const UNSEEN = /(?![\t\n\r])[\p{Cc}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu;

/**
 * Shortens a text from a node to a number of code points; never splits a surrogate pair. Escapes control
 * characters, and those that would show other text backwards.
 */
export function short(given, most) {
  const text = given.slice(0, most * 2 + 2).replace(UNSEEN, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const characters = Array.from(text.slice(0, most * 2 + 2));
  return characters.length > most ? `${characters.slice(0, most - 1).join('')}…` : text;
}

/** How the entries of named streams begin. A message may begin so too; only a stream's frame has the empty key. */
export const STREAM_PREFIX = '\u001estream ';

/** A name or a text in the head of a stream's entry. An imported entry may be malformed. */
function decoded(word = '') {
  try {
    return decodeURIComponent(word);
  } catch {
    return word;
  }
}

const KINDS = new Map([['create', 'created'], ['delete', 'deleted'], ['part', 'part of a long append'], ['state', 'description repeated']]);

/** Says what a stream's entry does, apart from its body. */
function effects(kind, fields) {
  const field = (name) => fields.find((one) => one.startsWith(`${name}=`))?.slice(name.length + 1);
  if (KINDS.has(kind)) return [KINDS.get(kind)];
  const [reader, offset] = field('reader')?.split(',') ?? [];
  const found = [
    reader && `reader ${decoded(reader)} ${offset ? `at append ${Number.parseInt(offset, 10)}` : 'removed'}`,
    field('parts') && 'end of a long append',
    ...['closed', 'base64'].filter((flag) => fields.includes(flag)),
  ].filter(Boolean);
  if (kind === 'update') return found.length > 0 ? found : [field('used') ? 'TTL renewed' : 'updated'];
  return kind === 'append' ? found : [kind, ...found];
}

/** Shortens the text of an entry. That of a named stream becomes a label, the stream's name and the body. */
export function entryText(text, isOfStream, most) {
  if (isOfStream && text === '') return [h('em', { class: 'mute' }, 'stream or compaction')]; // below the role operate
  if (!isOfStream || !text.startsWith(STREAM_PREFIX)) return [short(text, most)];
  const [head] = text.split('\n', 1);
  const [kind, name, ...fields] = head.slice(STREAM_PREFIX.length).split(' ');
  if (kind === 'offer' || kind === 'keep') return [h('em', { class: 'mute' }, 'compaction'), kind === 'offer' ? ' step offered' : ' step in force'];
  const effect = effects(kind, fields).join(', ');
  const body = text.slice(head.length + 1);
  return [
    h('em', { class: 'mute' }, 'stream'), ' ', h('bdi', { class: 'stream-name' }, short(decoded(name), most)),
    effect && h('span', { class: 'mute' }, ` ${short(effect, most)}`),
    body && h('span', { class: 'stream-body' }, ` ${short(body, 2 * most)}`),
  ];
}

/** Replaces the children only if their HTML differs, so that focus and selection are kept. */
export function show(parent, ...children) {
  const next = h('div', {}, ...children);
  if (parent.innerHTML === next.innerHTML && !next.querySelector('[data-live]')) return;
  const focused = document.activeElement;
  const losesFocus = focused !== parent && parent.contains(focused);
  parent.replaceChildren(...next.childNodes);
  if (!losesFocus) return;
  const twin = [...parent.querySelectorAll(focused.localName)].find(({ id, href }) => id === focused.id && href === focused.href);
  (twin ?? parent).focus({ preventScroll: true });
}

export const calm = () => matchMedia('(prefers-reduced-motion: reduce)').matches;
