// A feed event as a NATS message: a CloudEvent 1.0 in structured JSON, whose `data` is the event. Two relays make the same
// message of the same event at the same place in a stream. `data` comes last, so that a reader need not parse the objects.
import { isJsonObject, parseJson, textAt } from "@keelson/api";
import { AppError, text } from "@keelson/base";
import type { StreamMessage } from "@keelson/ports";
import { parseCursor, type Position } from "../cursor.ts";
import { type EventHead, parseEventHead } from "../follow.ts";
import { envelopeBytesMax } from "./limits.ts";

/** A message's place in the chain. */
export type Links = {
  readonly sequence: number;
  readonly id: string;
  /** The ID of the message before it. It is empty for a stream's first message. */
  readonly previous: string;
  /** The same among the messages since the latest reset that share its subject's first token, its first two, and so on. */
  readonly previousByFilter: readonly string[];
  /** The latest reset, which may be this message. */
  readonly resetSequence: number;
  readonly resetId: string;
};

/** What one message carries. */
export type Content = {
  readonly line: string;
  readonly head: EventHead;
  /** Without the stream's prefix. */
  readonly subject: string;
};

const typePrefix = "io.keelson.feed.";
const dataField = ',"data":';

export function toStreamMessage({ line, head, subject }: Content, links: Links, prefix: string): StreamMessage {
  const { sequence, id, previous, previousByFilter, resetSequence, resetId } = links;
  const { type, time, traceparent, ref } = head;
  const attributes = JSON.stringify({
    specversion: "1.0",
    id,
    source: `/keelson/${prefix}`,
    type: typePrefix + type,
    subject: ref && [ref.group || "core", ref.resource, ref.namespace, ref.name].filter(Boolean).join("/"),
    time,
    traceparent,
    // CloudEvents' integers have only 32 bits.
    resetsequence: String(resetSequence),
    resetid: resetId,
    datacontenttype: "application/json",
    previous,
  });
  // An ID has nothing that JSON escapes.
  const byFilter = previousByFilter.map((one, i) => `,"previous${i + 1}":"${one}"`).join("");
  const data = `${attributes.slice(0, -1)}${byFilter}${dataField}${line}}`;
  const headers = { "Content-Type": "application/cloudevents+json", ...(traceparent !== undefined && { traceparent }) };
  return { sequence, id, subject: `${prefix}.${subject}`, headers, data };
}

/** The most bytes that the line of this event may have in a message of at most `payloadBytesMax`. */
export function lineBytesMax({ head, subject }: Content, prefix: string, payloadBytesMax: number): number {
  const namesBytes = prefix.length + (head.ref === undefined ? 0 : subject.length + 3 * head.ref.name.length);
  return payloadBytesMax - envelopeBytesMax - namesBytes;
}

/** A message that a relay has stored. A stream may still hold legacy messages, which have no `previous` and no `resetId`. */
export type StoredMessage = Pick<Links, "sequence" | "id" | "resetSequence"> & {
  readonly previous: string | undefined;
  readonly resetId: string | undefined;
  readonly line: string;
  readonly head: EventHead;
  /** Where it leaves the feed. */
  readonly position: Position;
};

/** Throws AppError `feed.other-stream` if no relay wrote it. */
export function parseMessage(payload: Uint8Array): StoredMessage {
  const json = text(payload);
  const dataAt = json.indexOf(dataField);
  const parsed = parseJson(`${json.slice(0, Math.max(0, dataAt))}}`);
  const attributes = parsed.ok && isJsonObject(parsed.value) ? parsed.value : {};
  if (!textAt(attributes, "type").startsWith(typePrefix)) throw foreignMessage();
  const line = json.slice(dataAt + dataField.length, -1);
  const head = parseEventHead(line);
  const position = parseCursor(head.cursor);
  const id = textAt(attributes, "id");
  const sequence = Number.parseInt(id, 10);
  const resetSequence = Number(textAt(attributes, "resetsequence"));
  if (position === undefined || !(sequence > 0 && resetSequence > 0)) throw foreignMessage();
  const previous = "previous" in attributes ? textAt(attributes, "previous") : undefined;
  const resetId = textAt(attributes, "resetid") || undefined;
  return { sequence, id, previous, resetSequence, resetId, line, head, position };
}

/** Whether nothing is missing between two messages. For a legacy message, only the sequence tells. */
export function isSuccessor(message: StoredMessage, before: StoredMessage): boolean {
  return message.previous === undefined ? message.sequence === before.sequence + 1 : message.previous === before.id;
}

function foreignMessage(): AppError {
  return new AppError("feed.other-stream", "the stream has a message that is not from a relay");
}
