// The two spans of a revision's way through NATS, by OpenTelemetry's conventions for messaging. The message's header
// `traceparent` joins them. A revision whose write belongs to no trace gets neither.
import { traceOfCause } from "@keelson/etcd-client";
import type { Attributes, BusMessage, Span, Telemetry } from "@keelson/ports";
import { peekRevision, type RevisionRecord } from "@keelson/wire";

type Message = Pick<BusMessage, "subject" | "data">;

export function publishSpan(
  telemetry: Telemetry,
  record: RevisionRecord | undefined,
  message: Message,
): Span | undefined {
  const parent = traceOfCause(record?.cause);
  if (record === undefined || parent === undefined) return undefined;
  const attributes = {
    ...messageAttributes(record.revision, message),
    "messaging.operation.type": "send",
    "messaging.operation.name": "publish",
    subject: message.subject,
  };
  return telemetry.span("eventlog.publish", { kind: "producer", parent, attributes });
}

/** Undefined also if `message` is not the one that has brought `revision`. */
export function processSpan(telemetry: Telemetry, revision: number, message: BusMessage): Span | undefined {
  const parent = message.headers["traceparent"];
  if (parent === undefined || peekRevision(message.data) !== revision) return undefined;
  const attributes = {
    ...messageAttributes(revision, message),
    "messaging.operation.type": "process",
    "messaging.operation.name": "process",
  };
  return telemetry.span("eventlog.process", { kind: "consumer", parent, attributes });
}

function messageAttributes(revision: number, { subject, data }: Message): Attributes {
  return {
    "messaging.system": "nats",
    "messaging.destination.name": subject,
    "messaging.message.id": String(revision),
    "messaging.message.body.size": data.length,
    revision,
  };
}
