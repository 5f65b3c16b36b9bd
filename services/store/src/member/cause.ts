// The `keelson-cause` metadata of a write: on whose behalf it happens. It travels percent-encoded (metadata is
// ASCII), is kept as UTF-8 JSON with the revision, and is never interpreted by the state machine.
import { isRecord, text, tryDecodePercent, tryParseJson, utf8 } from "@keelson/base";
import { causeBytesMax, causeMetadata, traceOfCause } from "@keelson/etcd-client";
import { RpcError, rpcStatus, type RpcMetadata, type TraceParent } from "@keelson/ports";

/** The bytes to store with the revision, or undefined without a cause. Throws RpcError unless it is a JSON object. */
export function readCause(metadata: RpcMetadata): Uint8Array | undefined {
  const given = metadata[causeMetadata];
  if (given === undefined || given === "") return undefined;
  const json = tryDecodePercent(given);
  if (json === undefined || json.length > causeBytesMax || parseObject(json) === undefined) {
    throw new RpcError(rpcStatus.invalidArgument, `etcdserver: invalid ${causeMetadata} metadata`);
  }
  return utf8(json);
}

/** The user who is logged in to the store, and the time of the write in ms since 1970. */
export type Author = { readonly user: string; readonly isRoot: boolean; readonly atMs: number };

/**
 * Adds the logged-in user to a cause, as its actor. Only a user with the role root, such as an API server, can name
 * another actor unnoticed. Anybody else who does is recorded as the impersonator.
 */
export function withAuthor(cause: Uint8Array | undefined, { user, isRoot, atMs }: Author): Uint8Array {
  const given = cause === undefined ? undefined : parseObject(text(cause));
  const actor = given?.["actor"];
  const namesOther = typeof actor === "string" && actor !== "" && actor !== user;
  if (cause !== undefined && namesOther && isRoot) return cause;
  const author = namesOther ? { impersonator: user } : { actor: user, impersonator: undefined };
  return utf8(JSON.stringify({ at: Math.floor(atMs), ...given, ...author }));
}

/** The trace that a write belongs to: named by `traceparent` metadata, else in the cause. */
export function traceOf(metadata: RpcMetadata, cause: Uint8Array | undefined): TraceParent | undefined {
  return metadata["traceparent"] ?? traceOfCause(cause);
}

/** Adds a trace to a cause that has none, so that it continues in the event log. */
export function withTrace(cause: Uint8Array | undefined, trace: TraceParent): Uint8Array {
  const given = cause === undefined ? undefined : parseObject(text(cause));
  return cause !== undefined && given?.["trace"] !== undefined ? cause : utf8(JSON.stringify({ ...given, trace }));
}

function parseObject(json: string): Readonly<Record<string, unknown>> | undefined {
  const value = tryParseJson(json);
  return isRecord(value) ? value : undefined;
}
