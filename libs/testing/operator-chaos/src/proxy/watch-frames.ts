// Splits the body of a watch into its events without decoding them, so that a watch is never held or ended within one.
import { concatBytes, emptyBytes } from "@keelson/base";

const lineFeed = 10;
const lengthBytes = 4;

/** Protobuf events start with their length. JSON events end with a line feed. */
export class WatchFrames {
  readonly #isProtobuf: boolean;
  #rest: Uint8Array = emptyBytes;

  constructor(contentType: string) {
    this.#isProtobuf = contentType.includes("protobuf");
  }

  /** The events that `chunk` completes. */
  push(chunk: Uint8Array): readonly Uint8Array[] {
    const frames: Uint8Array[] = [];
    let rest = concatBytes([this.#rest, chunk]);
    for (let length = this.#firstLength(rest); length > 0; length = this.#firstLength(rest)) {
      frames.push(rest.subarray(0, length));
      rest = rest.subarray(length);
    }
    this.#rest = rest;
    return frames;
  }

  /** 0 if the first event is incomplete. */
  #firstLength(bytes: Uint8Array): number {
    if (!this.#isProtobuf) return bytes.indexOf(lineFeed) + 1;
    if (bytes.length < lengthBytes) return 0;
    const length = lengthBytes + new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
    return length <= bytes.length ? length : 0;
  }
}
