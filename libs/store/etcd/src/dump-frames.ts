// Splits a dump, which may arrive in arbitrary chunks, into its parts. A part is emitted only when the running checksum
// is correct. Only zeros may follow the end, because a backup file is padded.
import { AppError, concatBytes, crc32c } from "@keelson/base";
import { storepb, WireError } from "@keelson/wire";
import { framePrefixBytes } from "./dump.ts";

export class DumpFrames {
  /** The chunks of the incomplete part. They are joined only once, since a part can be as large as a revision. */
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  /** The bytes needed before parsing can continue. */
  #needed = framePrefixBytes;
  #checksum = 0;
  #ended = false;

  /** True when the end was seen and nothing is left over. */
  get complete(): boolean {
    return this.#ended && this.#waitingBytes === 0;
  }

  /** Calls `onPart` for every part that is whole now. Throws AppError `state.bad-dump`. */
  push(chunk: Uint8Array, onPart: (part: storepb.DumpPart) => void): void {
    if (!this.#ended && this.#waitingBytes + chunk.length < this.#needed) return this.#keep(new Uint8Array(chunk));
    let rest = this.#waiting.length === 0 ? chunk : concatBytes([...this.#waiting, chunk]);
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#needed = framePrefixBytes;
    while (!this.#ended && rest.length >= framePrefixBytes) {
      const prefix = new DataView(rest.buffer, rest.byteOffset);
      const end = framePrefixBytes + prefix.getUint32(0);
      if (rest.length < end) {
        this.#needed = end;
        break;
      }
      const bytes = rest.subarray(framePrefixBytes, end);
      this.#checksum = crc32c(bytes, this.#checksum);
      if (this.#checksum !== prefix.getUint32(4)) throw badDump("a checksum is wrong");
      const part = decodePart(bytes);
      onPart(part);
      this.#ended = part.end !== undefined;
      rest = rest.subarray(end);
    }
    if (this.#ended && rest.some((byte) => byte !== 0)) throw badDump("data follows its end");
    if (!this.#ended && rest.length > 0) this.#keep(new Uint8Array(rest));
  }

  #keep(bytes: Uint8Array): void {
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
  }
}

function decodePart(bytes: Uint8Array): storepb.DumpPart {
  try {
    return storepb.DumpPart.decode(bytes);
  } catch (error) {
    if (error instanceof WireError) throw badDump(error.message);
    throw error;
  }
}

export function badDump(problem: string): AppError {
  return new AppError("state.bad-dump", `the dump cannot be loaded: ${problem}`);
}
