// Everything about one request that handlers pass along.
import { AppError, strictText, tryDecodePercent } from "@keelson/base";
import type { WriteCause } from "@keelson/etcd-client";
import type { HttpRequest, HttpResponse, Span } from "@keelson/ports";
import type { FailureStatus, PodIdentity } from "@keelson/api";
import type { AuditTrail } from "@keelson/audit";
import { type Attributes, parseRevision, type Query, type RequestInfo, type UserInfo } from "@keelson/rest";
import { commandLengthMax, whyLengthMax } from "../limits.ts";
import type { Latencies } from "./latencies.ts";
import type { RequestSettings } from "./settings.ts";

export type RequestContext = {
  readonly request: HttpRequest;
  readonly response: HttpResponse;
  readonly info: RequestInfo;
  readonly query: Query;
  readonly settings: RequestSettings;
  readonly user: UserInfo;
  /** The name of the authenticated user, if that one impersonates `user`. */
  readonly impersonator?: string;
  /** The pod whose service account token the request has, whomever it impersonates. */
  readonly pod?: PodIdentity | undefined;
  /** Also returned in the Audit-ID response header. */
  readonly auditId: string;
  readonly span: Span;
  /** Wall clock at the start, milliseconds. */
  readonly startedMs: number;
  readonly startedMonoMs: number;
  /** Sent as `Warning: 299` headers. */
  readonly warnings: string[];
  /** Audit annotations added by admission. */
  readonly annotations: Map<string, string>;
  /** Whether one of its writes has taken effect, after which it must not end as a refusal. */
  readonly progress: { hasWritten: boolean };
  /** Set once Priority and Fairness has admitted the request. */
  readonly flow?: { readonly schemaUid: string; readonly levelUid: string } | undefined;
  readonly leaveSeat?: () => void;
  /** Set if the audit policy records this request. */
  readonly trail?: AuditTrail;
  /** Set if the server audits. */
  readonly latencies?: Latencies;
};

/** The result of a filter: the context for the following steps, and the Status if the request ends here. */
export type Filtered = { readonly context: RequestContext; readonly refusal?: FailureStatus | undefined };

/** The cause to store with this request's writes. */
export function causeOf(context: RequestContext): WriteCause {
  const { headers } = context.request;
  const parent = parseRevision(headers["keelson-parent-revision"] ?? "");
  const trace = context.span.traceparent;
  const agent = headers["user-agent"];
  const why = headers["keelson-why"];
  // Helm names no session, but one run of it uses one connection.
  const connection = agent?.startsWith("Helm/") === true ? context.request.connectionId : undefined;
  const session = (headers["kubectl-session"] ?? headers["keelson-session"] ?? connection)?.slice(0, commandLengthMax);
  const command = (headers["kubectl-command"] ?? headers["keelson-command"])?.slice(0, commandLengthMax);
  const { subresource } = context.info;
  return {
    actor: context.user.name,
    ...(context.impersonator === undefined ? {} : { impersonator: context.impersonator }),
    ...(agent === undefined ? {} : { agent }),
    request: context.auditId,
    ...(trace === "" ? {} : { trace }),
    ...(parent === undefined ? {} : { parent }),
    ...(why === undefined ? {} : { why: decodeHeader(why) }),
    ...(session === undefined ? {} : { session }),
    ...(command === undefined ? {} : { command }),
    ...(subresource === "" ? {} : { subresource }),
    at: context.startedMs,
  };
}

/** Returns an empty string for a malformed value: an invalid reason never fails a request. */
function decodeHeader(text: string): string {
  return tryDecodePercent(text)?.slice(0, whyLengthMax) ?? "";
}

/** The request as authorizers see it. */
export function attributesOf(info: RequestInfo, user: UserInfo): Attributes {
  return {
    user,
    verb: info.verb,
    isResource: info.isResource,
    group: info.group,
    version: info.version,
    resource: info.resource,
    subresource: info.subresource,
    namespace: info.namespace,
    name: info.name,
    nodeName: info.nodeName,
    path: info.path,
  };
}

/** The body as text; throws AppError `http.bad-encoding` when it is not UTF-8. */
export function textOf(bytes: Uint8Array): string {
  const decoded = strictText(bytes);
  if (decoded === undefined) throw new AppError("http.bad-encoding", "the body is not valid UTF-8");
  return decoded;
}
