// @ts-check
// Turns numbers, names and the bytes of streams into text.

/** @param {number} value */
export const number = (value) => value.toLocaleString('en');

/** @type {(value: number, noun: string) => string} */
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? '' : 's'}`;

/** @param {number} bytes */
export function size(bytes) {
  const unit = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return unit === 0 ? `${bytes} B` : `${(bytes / 1024 ** unit).toFixed(1)} ${'KMGT'[unit - 1]}iB`;
}

/** @param {number} millis */
export function duration(millis) {
  const seconds = Math.round(millis / 1000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} days`;
}

/**
 * The name of a stream as a part of a URL's path.
 * @param {string} name
 */
export const encodedName = (name) => name.split('/').map(encodeURIComponent).join('/');

/**
 * Shows a JSON array one value a line, each as it was written. Parsing would round long numbers.
 * @param {string} array
 */
export function valueLines(array) {
  let depth = 0;
  return array.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},]/g, (token) => {
    if (token === '[' || token === '{') return depth++ === 0 ? '' : token;
    if (token === ']' || token === '}') return --depth === 0 ? '\n' : token;
    return token === ',' && depth === 1 ? '\n' : token;
  }).replace(/^\n$/, '');
}

/**
 * Shows JSON one value a line, text as it is, and other bytes in hexadecimal.
 * @param {string} type the stream's content type
 * @param {Uint8Array} bytes
 * @param {number} most how many of the last bytes are shown in hexadecimal
 * @param {TextDecoder} decoder has the beginning of a character that an earlier page has split
 */
export function textOf(type, bytes, most, decoder) {
  if (/^application\/json\s*(;|$)/i.test(type)) return valueLines(decoder.decode(bytes));
  if (/^text\/|json|xml/i.test(type)) return decoder.decode(bytes, { stream: true });
  return Array.from(bytes.subarray(-most), (byte) => `${byte.toString(16).padStart(2, '0')} `).join('');
}
