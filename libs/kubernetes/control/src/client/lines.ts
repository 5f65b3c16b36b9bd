// Splits a stream into lines. Node's readline also splits at U+2028, which JSON leaves unescaped in strings.
import { AppError, concatBytes, text } from "@keelson/base";
import { streamLineBytesMax } from "./limits.ts";

export class LineSplitter {
  readonly #bytesMax: number;
  #pending: Uint8Array[] = [];
  #pendingLength = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** The lines that `chunk` completes. Throws AppError `api.malformed` if the next one is too long. */
  *push(chunk: Uint8Array): Generator<string, void> {
    let start = 0;
    for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, start)) {
      const piece = chunk.subarray(start, end);
      const line = this.#pending.length === 0 ? piece : concatBytes([...this.#pending, piece]);
      this.#pending = [];
      this.#pendingLength = 0;
      start = end + 1;
      yield text(line);
    }
    if (start === chunk.length) return;
    this.#pending.push(chunk.slice(start));
    this.#pendingLength += chunk.length - start;
    if (this.#pendingLength > this.#bytesMax)
      throw new AppError("api.malformed", `line longer than ${this.#bytesMax} bytes`);
  }

  /** What follows the last line feed. */
  get rest(): string {
    return text(concatBytes(this.#pending));
  }
}

/** The lines of a stream, in the batches in which they arrive. The last needs no line feed. */
export async function* lineBatches(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<readonly string[], void> {
  const splitter = new LineSplitter(streamLineBytesMax);
  for await (const chunk of chunks) yield [...splitter.push(chunk)];
  const { rest } = splitter;
  if (rest !== "") yield [rest];
}

export async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string, void> {
  for await (const lines of lineBatches(chunks)) yield* lines;
}
