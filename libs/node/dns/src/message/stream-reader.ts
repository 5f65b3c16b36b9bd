// DNS over TCP: each message follows a two-byte length prefix (RFC 1035, section 4.2.2).
import { concatBytes, emptyBytes } from "@keelson/base";

export class StreamReader {
  #rest: Uint8Array = emptyBytes;

  /** Returns the messages that are now complete. At most one partial message is buffered. */
  push(chunk: Uint8Array): readonly Uint8Array[] {
    const bytes = this.#rest.length === 0 ? chunk : concatBytes([this.#rest, chunk]);
    const messages: Uint8Array[] = [];
    let at = 0;
    while (at + 2 <= bytes.length) {
      const end = at + 2 + ((bytes[at] as number) << 8) + (bytes[at + 1] as number);
      if (end > bytes.length) break;
      messages.push(bytes.subarray(at + 2, end));
      at = end;
    }
    this.#rest = bytes.slice(at);
    return messages;
  }
}

export function withLength(message: Uint8Array): Uint8Array {
  return concatBytes([new Uint8Array([message.length >> 8, message.length & 0xff]), message]);
}
