// A request body whose beginning is kept, so that it can be sent again after a backend has refused the request.
import type { Readable, Writable } from "node:stream";
import { replayedBodyBytesMax } from "./limits.ts";

export class ReplayableBody {
  readonly #source: Readable;
  /** All that has been read; undefined once that is too much, or is no longer needed. */
  #chunks: Buffer[] | undefined = [];
  #readBytes = 0;

  constructor(source: Readable) {
    this.#source = source;
  }

  get isReplayable(): boolean {
    return this.#chunks !== undefined;
  }

  /** Sends the body from its start, until the returned function is called. `onRead` gets the bytes read so far. */
  sendTo(backend: Writable, onRead: (bytes: number) => void): () => void {
    const keep = (chunk: Buffer): void => {
      this.#readBytes += chunk.length;
      if (this.#readBytes > replayedBodyBytesMax) this.forget();
      this.#chunks?.push(chunk);
      onRead(this.#readBytes);
    };
    for (const chunk of this.#chunks ?? []) backend.write(chunk);
    this.#source.on("data", keep).pipe(backend);
    return () => void this.#source.unpipe(backend).off("data", keep);
  }

  forget(): void {
    this.#chunks = undefined;
  }
}
