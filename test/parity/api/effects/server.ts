// What the comparison needs of an API server: requests by different users, the store's changes, and the audit log.
import type { JsonObject } from "@keelson/api";
import type { Request, Response } from "../requests.ts";

/** The user of the compared requests. Webhooks, policies and the audit log ignore all others. */
export const testerPrefix = "tester";

/** Without a user, the request is an administrator's. Every user is in `system:masters`. */
export type UserRequest = Request & { readonly user?: string };

export type AuditedResponse = Response & { readonly auditId: string; readonly text: string };

export type Watch = {
  readonly code: number;
  /** What has arrived so far. */
  readonly text: () => string;
  readonly hasEnded: () => boolean;
  readonly close: () => void;
};

export type Server = {
  readonly isUpstream: boolean;
  readonly send: (request: UserRequest) => Promise<AuditedResponse>;
  /** Resolves when the headers have arrived. */
  readonly watch: (request: UserRequest) => Promise<Watch>;
  /** The store's keys that were written or deleted since the previous call. */
  readonly changedKeys: () => Promise<readonly string[]>;
  /** The audit log's new lines since the previous call. */
  readonly auditLines: () => string;
  /** Lets the quota controller run, at least until `isDone`. */
  readonly runQuotaController: (isDone: () => Promise<boolean>) => Promise<void>;
  readonly stop: () => Promise<void>;
};

export const commonFlags = {
  "allow-privileged": "true",
  "service-cluster-ip-range": "10.96.0.0/16,fd00:96::/112",
  // No controller creates service accounts.
  "disable-admission-plugins": "ServiceAccount",
  "authorization-mode": "RBAC",
  "service-account-issuer": "https://kubernetes.default.svc",
  "audit-log-mode": "blocking",
};

export const auditPolicy: string = JSON.stringify({
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  omitStages: ["RequestReceived", "ResponseStarted"],
  rules: [{ level: "RequestResponse", userGroups: [testerPrefix] }],
});

export function groupsOf(user: string): string[] {
  return user.startsWith(testerPrefix) ? ["system:masters", testerPrefix] : ["system:masters"];
}

export function headersOf({ contentType }: Request): Record<string, string> {
  const usual = { accept: "application/json", "user-agent": "parity" };
  return contentType === undefined ? usual : { ...usual, "content-type": contentType };
}

/** Some errors, and the responses of proxies, are plain text. */
export function bodyOf(text: string): JsonObject {
  return text.startsWith("{") ? (JSON.parse(text) as JsonObject) : { message: text };
}
