// A feed event as a NATS message: a CloudEvent 1.0 in structured JSON, whose `data` is the event. Two relays make the same
// message of the same event at the same sequence.
import { isJsonObject, parseExactJson, parseJson, textAt } from "@keelson/api";
import { AppError, decodeBase64Loose, emptyBytes, fnv32Text, text, utf8 } from "@keelson/base";
import type { StreamMessage } from "@keelson/ports";
import { parseCursor, type Position } from "../feed/cursor.ts";
import type { EventHead } from "../feed/follow.ts";
import { headerBytesMax, subjectDirectoriesMax, subjectDirectoryBytesMax } from "./limits.ts";

export type Placement = {
  readonly subjectPrefix: string;
  readonly sequence: number;
  /** The sequence of the latest reset, which may be this message. */
  readonly resetSequence: number;
  readonly payloadBytesMax: number;
};

const typePrefix = "io.keelson.feed.";

/** An event that exceeds the payload limit goes without `before`, or else without both objects, and says so in `omitted`. */
export function toStreamMessage(line: string, head: EventHead, placement: Placement): StreamMessage {
  const { subjectPrefix, sequence, resetSequence, payloadBytesMax } = placement;
  const { type, cursor, time, traceparent, ref } = head;
  // With the sequence in the ID, a snapshot that is repeated on purpose is not taken for a duplicate.
  const id = `${sequence}-${head.revision}-${fnv32Text(cursor, fnv32Text(type, resetSequence))}`;
  const attributes = JSON.stringify({
    specversion: "1.0",
    id,
    source: `/keelson/${subjectPrefix}`,
    type: typePrefix + type,
    subject: ref && [ref.group || "core", ref.resource, ref.namespace, ref.name].filter(Boolean).join("/"),
    time,
    traceparent,
    // CloudEvents' integers have only 32 bits.
    resetsequence: String(resetSequence),
    datacontenttype: "application/json",
  });
  const subject = [subjectPrefix, ...subjectTokens(head), type].join(".");
  const headers = { "Content-Type": "application/cloudevents+json", ...(traceparent !== undefined && { traceparent }) };
  for (const event of shorterForms(line, head)) {
    const data = `${attributes.slice(0, -1)},"data":${event}}`;
    if (fitsBytes(data, payloadBytesMax - headerBytesMax)) return { sequence, id, subject, headers, data };
  }
  const message = `an event of revision ${head.revision} exceeds NATS' max_payload even without its values: raise that limit`;
  throw new AppError("feed.rejected", message);
}

/** No UTF-16 unit takes more than three bytes, so most messages need not be encoded to be measured. */
function fitsBytes(json: string, bytesMax: number): boolean {
  return json.length * 3 <= bytesMax || utf8(json).length <= bytesMax;
}

function* shorterForms(line: string, head: EventHead): Generator<string> {
  yield line;
  const { before, after } = parseExactJson(line) as { readonly before?: object; readonly after?: object };
  if (before !== undefined && after !== undefined) yield JSON.stringify({ ...head, omitted: ["before"], after });
  yield JSON.stringify({ ...head, omitted: [before && "before", after && "after"].filter(Boolean) });
}

function subjectTokens({ ref, key, keyBase64 }: EventHead): readonly string[] {
  if (ref !== undefined) {
    const names = [ref.group.replaceAll(".", "_") || "core", ref.resource, ref.namespace || "_"];
    return ["objects", ...names.map(subjectToken)];
  }
  const path = keyBase64 === undefined ? key : text(decodeBase64Loose(keyBase64) ?? emptyBytes);
  if (path === undefined) return ["control"];
  const directories = path.split("/").slice(0, -1).filter(Boolean).slice(0, subjectDirectoriesMax);
  const tooLongAt = directories.findIndex((name) => utf8(name).length > subjectDirectoryBytesMax);
  return ["keys", ...(tooLongAt < 0 ? directories : directories.slice(0, tooLongAt)).map(subjectToken)];
}

/** Percent-encodes a name, including the dot and the wildcards, which have a meaning in a subject. */
function subjectToken(name: string): string {
  if (/^[\w-]+$/.test(name)) return name;
  return encodeURIComponent(name).replaceAll(".", "%2E").replaceAll("*", "%2A");
}

export type Checkpoint = { readonly position: Position; readonly resetSequence: number };

/** Reads where a stored message leaves the feed. Returns undefined if no relay wrote it. */
export function readCheckpoint(payload: Uint8Array): Checkpoint | undefined {
  const parsed = parseJson(text(payload));
  if (!parsed.ok || !isJsonObject(parsed.value) || !textAt(parsed.value, "type").startsWith(typePrefix))
    return undefined;
  const position = parseCursor(textAt(parsed.value, "data", "cursor"));
  const resetSequence = Number(textAt(parsed.value, "resetsequence"));
  return position !== undefined && resetSequence > 0 ? { position, resetSequence } : undefined;
}
