// An audit.k8s.io/v1 Event. Fields are in upstream's order, so that logs can be compared line by line.
import type { StatusDetails } from "@keelson/api";

export type AuditLevel = "None" | "Metadata" | "Request" | "RequestResponse";
export type AuditStage = "RequestReceived" | "ResponseStarted" | "ResponseComplete" | "Panic";

export type AuditUser = {
  readonly username?: string;
  readonly uid?: string;
  readonly groups?: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>>;
};

export type AuditObjectRef = {
  readonly resource?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly uid?: string;
  readonly apiGroup?: string;
  readonly apiVersion?: string;
  readonly resourceVersion?: string;
  readonly subresource?: string;
};

export type AuditStatus = {
  readonly metadata: object;
  readonly status?: string;
  readonly message?: string;
  readonly reason?: string;
  readonly details?: StatusDetails;
  readonly code: number;
};

export type AuditEvent = {
  readonly kind: "Event";
  readonly apiVersion: "audit.k8s.io/v1";
  readonly level: AuditLevel;
  readonly auditID: string;
  readonly stage: AuditStage;
  readonly requestURI: string;
  readonly verb: string;
  readonly user: AuditUser;
  readonly impersonatedUser?: AuditUser;
  readonly authenticationMetadata?: { readonly impersonationConstraint: string };
  readonly sourceIPs?: readonly string[];
  readonly userAgent?: string;
  readonly objectRef?: AuditObjectRef;
  readonly responseStatus?: AuditStatus;
  readonly requestObject?: unknown;
  readonly responseObject?: unknown;
  readonly requestReceivedTimestamp: string;
  readonly stageTimestamp: string;
  readonly annotations?: Readonly<Record<string, string>>;
};

/**
 * Fits the event into `bytesMax`, dropping its request and response objects if needed; undefined if still too large.
 */
export function truncated(event: AuditEvent, bytesMax: number): AuditEvent | undefined {
  if (sizeOf(event) <= bytesMax) return event;
  const { requestObject: _, responseObject: __, ...rest } = event;
  const smaller = { ...rest, annotations: { ...event.annotations, "audit.k8s.io/truncated": "true" } };
  return sizeOf(smaller) <= bytesMax ? smaller : undefined;
}

/** The size of the event's JSON in UTF-8 bytes. */
function sizeOf(event: AuditEvent): number {
  const json = JSON.stringify(event);
  let bytes = json.length;
  for (const character of json.match(/[^\0-\x7f]/gu) ?? [])
    bytes += character.length === 2 ? 2 : (character.codePointAt(0) ?? 0) < 0x800 ? 1 : 2;
  return bytes;
}

/** The line of --audit-log-format=legacy. */
export function legacyLine(event: AuditEvent): string {
  const { user, impersonatedUser: as } = event;
  const groups = user.username === undefined || user.groups === undefined ? "<none>" : listed(user.groups);
  const fields: readonly (readonly [string, string])[] = [
    ["id", event.auditID],
    ["stage", event.stage],
    ["ip", event.sourceIPs?.[0] ?? "<unknown>"],
    ["method", event.verb],
    ["user", user.username ?? "<none>"],
    ["groups", groups],
    ["as", as === undefined ? "<self>" : (as.username ?? "")],
    ["asgroups", as?.groups === undefined ? "<lookup>" : listed(as.groups)],
    ["user-agent", event.userAgent ?? ""],
    ["namespace", event.objectRef?.namespace ?? "<none>"],
    ["uri", event.requestURI],
    ["response", event.responseStatus === undefined ? "<deferred>" : String(event.responseStatus.code)],
  ];
  const shown = fields.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(" ");
  return `${event.requestReceivedTimestamp} AUDIT: ${shown}`;
}

function listed(texts: readonly string[]): string {
  return texts.map((text) => JSON.stringify(text)).join(",");
}
