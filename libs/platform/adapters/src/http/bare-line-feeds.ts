// Accepts response heads whose lines end in LF alone, as Go and nginx do (RFC 9112, section 2.2). Node's lenient parser
// would also accept ambiguous message lengths, so the missing CRs are inserted ahead of its strict parser instead.
// Bodies, chunk framing and requests are never touched.
import type { Readable } from "node:stream";

const [cr, lf] = [0x0d, 0x0a];
const crlf = Buffer.of(cr, lf);
/** Enough of a status line to see its code. */
const statusBytes = "HTTP/1.1 200".length;

/** Applies to the next response on `socket`. Call it once per request, before the response arrives. */
export function acceptBareLineFeeds(socket: Readable): void {
  const head = new HeadRepair();
  const push = (Object.getPrototypeOf(socket) as Readable).push;
  socket.push = (chunk: Buffer | null) => {
    const repaired = chunk === null ? null : head.repair(chunk);
    if (head.isComplete) socket.push = push;
    return push.call(socket, repaired);
  };
}

/** Follows a response up to the end of its final head, through any interim (1xx) heads. */
class HeadRepair {
  isComplete = false;
  /** The start of the present head's status line. */
  #status = "";
  /** Bytes of the present line so far, and the last of them. */
  #lineBytes = 0;
  #last = 0;

  repair(chunk: Buffer): Buffer {
    const pieces: Buffer[] = [];
    let copied = 0;
    for (let at = 0; at < chunk.length && !this.isComplete;) {
      const found = chunk.indexOf(lf, at);
      const end = found < 0 ? chunk.length : found;
      if (end > at) this.#extendLine(chunk, at, end);
      if (found < 0) break;
      at = end + 1;
      if (this.#last !== cr) {
        pieces.push(chunk.subarray(copied, end), crlf);
        copied = at;
      }
      this.#endLine();
    }
    return pieces.length === 0 ? chunk : Buffer.concat([...pieces, chunk.subarray(copied)]);
  }

  #extendLine(chunk: Buffer, start: number, end: number): void {
    if (this.#status.length < statusBytes)
      this.#status += chunk.toString("latin1", start, Math.min(end, start + statusBytes));
    this.#lineBytes += end - start;
    this.#last = chunk[end - 1] ?? 0;
  }

  #endLine(): void {
    if (this.#lineBytes === (this.#last === cr ? 1 : 0)) {
      // Empty lines before a status line are skipped, and another head follows each 1xx but 101.
      this.isComplete = !/^\r?$|^HTTP\/\d\.\d 1(?!01)/.test(this.#status);
      this.#status = "";
    }
    this.#lineBytes = 0;
    this.#last = 0;
  }
}
