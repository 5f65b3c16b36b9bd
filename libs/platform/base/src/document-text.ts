// Decodes a text file that a user wrote: UTF-8, or UTF-16 with a byte order mark. The mark is not part of the text.

/** Returns undefined if the bytes are not valid in their encoding. */
export function documentText(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
  } catch {
    return undefined; // a truncated or invalid character
  }
}

/** Turns invalid bytes into U+FFFD. It is for formats such as PEM and resolv.conf, whose comments may have any encoding. */
export function lossyDocumentText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  return first === 0xfe && second === 0xff ? "utf-16be" : "utf-8";
}
