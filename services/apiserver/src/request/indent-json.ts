// Indents compact JSON for `?pretty=true`. It works on the bytes, piece by piece, so that long lists are still streamed
// and integers beyond 2^53 stay exact.

const [quote, backslash, comma, colon, space, newline] = [0x22, 0x5c, 0x2c, 0x3a, 0x20, 0x0a] as const;
const opening: ReadonlySet<number> = new Set([0x5b, 0x7b]);
const closing: ReadonlySet<number> = new Set([0x5d, 0x7d]);
const spacesPerLevel = 2;
/** Deeper values are not indented further, which bounds how much larger a response can get. */
const levelsMax = 32;

export class JsonIndenter {
  #depth = 0;
  #isInString = false;
  #isEscaped = false;
  /** An empty object or list stays on one line. */
  #hasJustOpened = false;
  #out = new Uint8Array(0);
  #length = 0;

  /** Returns the indented form of the next piece. */
  push(piece: Uint8Array): Uint8Array {
    this.#out = new Uint8Array(2 * piece.length);
    this.#length = 0;
    for (const byte of piece) {
      if (this.#isInString) this.#inString(byte);
      else this.#outsideString(byte);
    }
    return this.#out.subarray(0, this.#length);
  }

  #inString(byte: number): void {
    this.#write(byte);
    this.#isInString = this.#isEscaped || byte !== quote;
    this.#isEscaped = !this.#isEscaped && byte === backslash;
  }

  #outsideString(byte: number): void {
    const closes = closing.has(byte);
    if (closes) this.#depth--;
    if (closes !== this.#hasJustOpened) this.#breakLine();
    this.#write(byte);
    this.#isInString = byte === quote;
    this.#hasJustOpened = opening.has(byte);
    if (this.#hasJustOpened) this.#depth++;
    if (byte === comma) this.#breakLine();
    if (byte === colon) this.#write(space);
  }

  #breakLine(): void {
    this.#write(newline);
    for (let count = 0; count < spacesPerLevel * Math.min(this.#depth, levelsMax); count++) this.#write(space);
  }

  #write(byte: number): void {
    if (this.#length === this.#out.length) {
      const larger = new Uint8Array(2 * this.#length);
      larger.set(this.#out);
      this.#out = larger;
    }
    this.#out[this.#length++] = byte;
  }
}

export async function* indentedPieces(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const indenter = new JsonIndenter();
  for await (const piece of pieces) yield indenter.push(piece);
}
