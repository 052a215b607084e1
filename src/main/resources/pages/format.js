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
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86_400)} days`;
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
 * Returns null if the type names UTF-8, no charset, or one that browsers do not know.
 * @type {(type: string, bytes: Uint8Array) => string | null}
 */
function inOtherCharset(type, bytes) {
  const label = /;\s*charset\s*=\s*"?([^\s";]+)/i.exec(type)?.[1] ?? 'utf-8';
  // only the first append has the byte-order mark
  const isBigEndian = /^utf-?16$/i.test(label) && bytes[0] !== 0xff && (bytes[0] === 0xfe || bytes.indexOf(0) % 2 === 0);
  try {
    const decoder = new TextDecoder(isBigEndian ? 'utf-16be' : label);
    return decoder.encoding === 'utf-8' ? null : decoder.decode(bytes);
  } catch (unknownCharset) {
    if (unknownCharset instanceof RangeError) return null;
    throw unknownCharset;
  }
}

/**
 * Takes the bytes for Latin-1 if none of those beyond ASCII form a character of UTF-8.
 * @type {(bytes: Uint8Array, decoder: TextDecoder) => string}
 */
function inUsualCharset(bytes, decoder) {
  const text = decoder.decode(bytes, { stream: true });
  const isLatin1 = text.includes('\ufffd') && !bytes.includes(0xbf) && !/[^\p{ASCII}\ufffd]/u.test(text); // U+FFFD itself has the byte 0xbf
  return isLatin1 ? new TextDecoder('latin1').decode(bytes) : text;
}

/**
 * Returns null unless the bytes are valid UTF-8.
 * @type {(bytes: Uint8Array) => string | null}
 */
function inUtf8(bytes) {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch (invalid) {
    if (invalid instanceof TypeError) return null;
    throw invalid;
  }
}

/**
 * Shows JSON one value a line, text as it is, and other bytes in hexadecimal. If the type does not tell, the bytes do.
 * @param {string} type the stream's content type
 * @param {Uint8Array} bytes
 * @param {number} most how many of the last bytes are shown in hexadecimal
 * @param {TextDecoder} decoder has the beginning of a character that an earlier page has split
 */
export function textOf(type, bytes, most, decoder) {
  if (/^application\/json\s*(;|$)/i.test(type)) return valueLines(decoder.decode(bytes));
  if (/^application\/octet-stream\s*$/i.test(type)) { // the type of a stream that was created without one
    const text = inUtf8(bytes);
    if (text !== null && !bytes.includes(0)) return text;
  } else {
    const text = inOtherCharset(type, bytes) ?? inUsualCharset(bytes, decoder);
    if (/^text\/|json|xml|yaml|charset/i.test(type) || !/(?![\t\n\r])[\p{Cc}\ufffd]/u.test(text)) return text;
  }
  return Array.from(bytes.subarray(-most), (byte) => `${byte.toString(16).padStart(2, '0')} `).join('');
}
