// Counts the events in the bytes of one watch stream, however they are cut, without copying or keeping any: it steps from one
// top-level field of a WatchResponse to the next.

const eventsTag = 0x5a;
const createdTag = 0x18;
/** gRPC's flag before a message; no field has this tag. Four bytes of length follow. */
const messageStart = 0;

export type WatchCounts = { events: number; created: number };

export class WatchCounter {
  readonly #counts: WatchCounts;
  /** Bytes to pass over. */
  #skip = 0;
  /** The field whose number or length is being read; 0 between two fields. */
  #tag = 0;
  #value = 0;
  #shift = 0;

  constructor(counts: WatchCounts) {
    this.#counts = counts;
  }

  take(bytes: Uint8Array, start: number, end: number): void {
    let at = start + this.#skip;
    while (at < end) {
      const byte = bytes[at++] as number;
      if (this.#tag === 0) {
        this.#tag = byte;
        if (byte === messageStart) at += 4;
        continue;
      }
      this.#value |= (byte & 0x7f) << this.#shift;
      this.#shift += 7;
      if (byte >= 0x80) continue;
      if ((this.#tag & 7) === 2) at += this.#value;
      if (this.#tag === eventsTag) this.#counts.events++;
      if (this.#tag === createdTag) this.#counts.created++;
      this.#tag = this.#value = this.#shift = 0;
    }
    this.#skip = at - end;
  }
}
