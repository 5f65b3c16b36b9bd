// Reads one level of ASN.1 DER at a time. Malformed input gives undefined or no elements, never an exception.

export type DerElement = {
  readonly tag: number;
  readonly content: Uint8Array;
  /** The whole encoding, with tag and length. */
  readonly bytes: Uint8Array;
};

export const tags = {
  boolean: 1,
  integer: 2,
  bitString: 3,
  octetString: 4,
  oid: 6,
  utf8String: 0x0c,
  numericString: 0x12,
  printableString: 0x13,
  teletexString: 0x14,
  ia5String: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
  certificateVersion: 0xa0,
} as const;

/** The consecutive elements that fill the bytes exactly; none if they do not. */
export function derElements(bytes: Uint8Array): DerElement[] {
  const elements: DerElement[] = [];
  for (let at = 0; at < bytes.length;) {
    const [tag = 0, first = 0x80] = [bytes[at], bytes[at + 1]];
    // 0x80 is the indefinite length, which DER forbids.
    if (first === 0x80 || first > 0x84) return [];
    const start = at + 2 + Math.max(0, first - 0x80);
    const length = first < 0x80 ? first : bytes.subarray(at + 2, start).reduce((sum, byte) => sum * 256 + byte, 0);
    if (start + length > bytes.length) return [];
    elements.push({ tag, content: bytes.subarray(start, start + length), bytes: bytes.subarray(at, start + length) });
    at = start + length;
  }
  return elements;
}

/** The members of a SEQUENCE; none for anything else. */
export function membersOf(element: DerElement | undefined): DerElement[] {
  return element?.tag === tags.sequence ? derElements(element.content) : [];
}

/** The members of the one SEQUENCE that the bytes hold. */
export function sequenceIn(bytes: Uint8Array | undefined): DerElement[] {
  const [only, ...rest] = bytes === undefined ? [] : derElements(bytes);
  return rest.length === 0 ? membersOf(only) : [];
}

/** An object identifier in dotted form; empty for anything else, and for an encoding that is cut off or not the shortest. */
export function oidOf(element: DerElement | undefined): string {
  if (element?.tag !== tags.oid || (element.content.at(-1) ?? 0) >= 0x80) return "";
  const arcs: number[] = [];
  let value = 0;
  for (const byte of element.content) {
    if (value === 0 && byte === 0x80) return "";
    value = value * 128 + (byte & 0x7f);
    if (byte >= 0x80) continue;
    const root = Math.min(2, Math.floor(value / 40));
    arcs.push(...(arcs.length === 0 ? [root, value - 40 * root] : [value]));
    value = 0;
  }
  return arcs.join(".");
}
