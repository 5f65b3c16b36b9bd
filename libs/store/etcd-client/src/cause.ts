// The cause of a write: who made it and why. It is sent to the store as gRPC metadata and stored with the revision.
import { jsonFields, strictText, utf8 } from "@keelson/base";
import type { TraceParent } from "@keelson/ports";

/** Absent fields are left out of the stored JSON. */
export type WriteCause = {
  /** User name. */
  readonly actor?: string;
  /** The authenticated user, if that one impersonated `actor`. */
  readonly impersonator?: string;
  /** User agent of the client. */
  readonly agent?: string;
  /** Request id (Audit-ID). */
  readonly request?: string;
  /** W3C trace context of the request. */
  readonly trace?: string;
  /** Revision the writer acted on. */
  readonly parent?: number;
  /** Its reason, in words. */
  readonly why?: string;
  /** Shared by all requests of one command, such as one run of kubectl. */
  readonly session?: string;
  /** That command, without its arguments: `kubectl set image`. */
  readonly command?: string;
  /** The subresource that was written, such as `status`. */
  readonly subresource?: string;
  /** When the request came, in ms since 1970. */
  readonly at?: number;
  /** Only in a recording of another cluster: how `actor` is known. `parent` is then inferred. */
  readonly authorFrom?: AuthorSource;
  /** Only in a recording, of a change that was seen: the resource version in the recorded cluster. */
  readonly sourceVersion?: string;
  /** Only in a recording: `actor` is one of the cluster's components, whatever its name. */
  readonly isByComponent?: boolean;
  /** Only in a recording: the change was made before others that have lower revisions. */
  readonly isLate?: boolean;
};

/**
 * `audit`: the audit log names the user. `client`: Keelson's own client announced the write. `managedFields`: only the
 * program is known, by the name that it gave. `context`: other changes suggest a controller. `none`: it is unknown.
 * `list`: the change was not seen, but found as a difference after a gap.
 */
export type AuthorSource = "audit" | "client" | "managedFields" | "context" | "none" | "list";

/** The metadata entry that carries a cause. */
export const causeMetadata = "keelson-cause";

/** The longest cause (UTF-8 JSON) that the store accepts. Senders shorten longer ones. */
export const causeBytesMax = 8 * 1024;

/** gRPC metadata is printable ASCII, and a percent sign would be decoded. */
const needsEscapes = /[^ -$&-~]/;

/** JSON, percent-encoded if it must be. A cause that is too long goes without agent, trace and reason. */
export function encodeCause(cause: WriteCause): string {
  const whole = JSON.stringify(cause);
  // No character takes more than three bytes.
  if (whole.length * 3 <= causeBytesMax || utf8(whole).length <= causeBytesMax)
    return needsEscapes.test(whole) ? encodeURIComponent(whole) : whole;
  const { agent: _agent, trace: _trace, why: _why, ...short } = cause;
  return encodeURIComponent(
    JSON.stringify({
      ...short,
      actor: short.actor?.slice(0, 256),
      impersonator: short.impersonator?.slice(0, 256),
      request: short.request?.slice(0, 128),
    }),
  );
}

/** The `trace` of a stored cause; undefined when it is missing or invalid, since causes are untrusted input. */
export function traceOfCause(cause: Uint8Array | undefined): TraceParent | undefined {
  const json = cause === undefined ? undefined : strictText(cause);
  if (json === undefined) return undefined;
  const { trace } = jsonFields(json);
  return typeof trace === "string" ? trace : undefined;
}
