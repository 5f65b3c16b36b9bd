// Decodes a text file in the encodings that editors use.
import { strictText } from "./bytes.ts";

const littleEndian = new TextDecoder("utf-16le", { fatal: true });
const bigEndian = new TextDecoder("utf-16be", { fatal: true });

/** UTF-8 with or without a byte order mark, or UTF-16 with one; undefined when it is neither. */
export function documentText(bytes: Uint8Array): string | undefined {
  const [first, second] = bytes;
  const isLittle = first === 0xff && second === 0xfe;
  const decoder = isLittle ? littleEndian : first === 0xfe && second === 0xff ? bigEndian : undefined;
  if (decoder === undefined) return strictText(bytes)?.replace(/^\uFEFF/, "");
  try {
    return decoder.decode(bytes);
  } catch {
    return undefined; // a truncated or invalid character
  }
}
