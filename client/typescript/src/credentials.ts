/** Returns the lines of a file with a token or secrets as nodes and commands see them: without comments and invisible characters. */
export function linesOf(content: string | Uint8Array): string[] {
  return (typeof content === "string" ? content : decode(content))
    .replace(/^\uFFFD{2}(?=.?\0)/s, "") // the mark of UTF-16, in a file that was read as UTF-8
    .replace(/[\p{Cf}\0\x1a]|\x1b\[[0-9;]*[mK]/gu, "") // eslint-disable-line no-control-regex -- a terminal's colors, and the end of a file in DOS
    .replace(/\p{Zs}/gu, " ")
    .split(/[\r\n]/)
    .map((line) => line.replace(/(^|\s)#.*/s, "").trim())
    .filter((line) => line !== "");
}

/** UTF-16 without a mark needs no charset: credentials are ASCII, and zeros are invisible. */
function decode(bytes: Uint8Array): string {
  const [first, second] = bytes;
  return new TextDecoder(first === 0xff && second === 0xfe ? "utf-16le" : first === 0xfe && second === 0xff ? "utf-16be" : "utf-8").decode(bytes);
}
