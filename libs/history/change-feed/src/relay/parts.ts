// An event that exceeds NATS' payload limit is sent twice: whole, in parts, and then as a message without its objects,
// which a consumer that ignores parts still understands. A part has the cursor of the message before it.
import { parseExactJson } from "@keelson/api";
import { AppError, decodeBase64Loose, encodeBase64, fnv32Text, text, utf8 } from "@keelson/base";
import type { EventHead } from "../follow.ts";
import type { Content } from "./cloud-event.ts";
import { partBytesMin, partFieldsBytesMax } from "./limits.ts";

/** No UTF-16 unit takes more than three bytes, so most lines need not be encoded to be measured. */
export function fitsBytes(line: string, bytesMax: number): boolean {
  return line.length * 3 <= bytesMax || utf8(line).length <= bytesMax;
}

/**
 * Returns the messages for an event whose line exceeds `bytesMax`. `last` is the stream's last message. If that is a part
 * of this event, the result continues after it. Throws AppError `feed.rejected`.
 */
export function splitEvent(event: Content, last: EventHead, bytesMax: number): readonly Content[] {
  const { revision, cursor } = last;
  const partBytes = bytesMax - cursor.length - partFieldsBytesMax;
  if (partBytes < partBytesMin) throw tooLarge(event.head);
  const encoded = encodeBase64(utf8(event.line));
  const of = fnv32Text(event.line, partBytes).toString(16);
  const parts = Array.from({ length: Math.ceil(encoded.length / partBytes) }, (_, index): Content => {
    const head = { type: "part", revision, cursor, of, index } as const;
    const base64 = encoded.slice(index * partBytes, (index + 1) * partBytes);
    return { head, line: JSON.stringify({ ...head, base64 }), subject: `parts.${event.subject}` };
  });
  const line = shorterForms(event, parts.length).find((form) => fitsBytes(form, bytesMax));
  if (line === undefined) throw tooLarge(event.head);
  const stored = last.of === of ? (last.index ?? 0) + 1 : 0;
  return [...parts.slice(stored), { ...event, line }];
}

/** The event without `before`, and without both objects. */
function* shorterForms({ line, head }: Content, parts: number): Generator<string> {
  const { before, after } = parseExactJson(line) as { readonly before?: object; readonly after?: object };
  if (before !== undefined && after !== undefined) yield JSON.stringify({ ...head, omitted: ["before"], parts, after });
  yield JSON.stringify({ ...head, omitted: [before && "before", after && "after"].filter(Boolean), parts });
}

function tooLarge({ revision }: EventHead): AppError {
  const message = `an event of revision ${revision} exceeds NATS' max_payload even without its values: raise that limit`;
  return new AppError("feed.rejected", message);
}

/** Collects the parts that a reader passes. */
export class PartJoiner {
  #parts: EventHead[] = [];

  add(part: EventHead): void {
    if (part.index === 0) this.#parts = [];
    this.#parts.push(part);
  }

  /** Returns the whole line of an event that has `omitted`, or undefined unless all of its parts came before it. */
  take(event: EventHead): string | undefined {
    const parts = this.#parts.splice(0);
    if (parts.length !== event.parts || parts.some(({ of, index }, i) => index !== i || of !== parts[0]?.of))
      return undefined;
    const bytes = decodeBase64Loose(parts.map(({ base64 }) => base64).join(""));
    return bytes && text(bytes);
  }
}
