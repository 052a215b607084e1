const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** Unlike crypto.randomUUID, this also works in a page from plain HTTP. */
export function randomId(): string {
  return crypto.getRandomValues(new Uint8Array(16)).reduce((text, byte) => text + HEX[byte], "");
}
