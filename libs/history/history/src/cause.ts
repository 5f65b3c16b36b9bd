// Reads the cause that is stored with a revision. Any client of the store can write one, so every field is checked.
import { jsonFields, text } from "@keelson/base";
import type { AuthorSource, WriteCause } from "@keelson/etcd-client";

const textFields = [
  "actor",
  "impersonator",
  "agent",
  "request",
  "trace",
  "why",
  "session",
  "command",
  "subresource",
  "sourceVersion",
] as const;

const authorSources: readonly AuthorSource[] = ["audit", "client", "managedFields", "context", "none", "list"];

export function parseCause(bytes: Uint8Array): WriteCause {
  const stored = parseFields(bytes);
  const cause: { -readonly [Field in keyof WriteCause]: WriteCause[Field] } = {};
  for (const field of textFields) {
    const value = stored[field];
    if (typeof value === "string") cause[field] = value;
  }
  const { parent, at } = stored;
  if (typeof parent === "number" && Number.isSafeInteger(parent) && parent > 0) cause.parent = parent;
  if (typeof at === "number" && at > 0 && at < timeMsMax) cause.at = at;
  const authorFrom = authorSources.find((source) => source === stored["authorFrom"]);
  if (authorFrom === undefined) return cause;
  cause.authorFrom = authorFrom;
  for (const field of ["isByComponent", "isLate"] as const) if (stored[field] === true) cause[field] = true;
  return cause;
}

/** What the API server changes together with a request's object, by key prefix. */
const bookkeeping: readonly (readonly [prefix: string, cause: WriteCause])[] = [
  ["/registry/resourcequotas/", { why: "updates quota usage", subresource: "status" }],
  ["/registry/poddisruptionbudgets/", { why: "counts an eviction", subresource: "status" }],
  ["/registry/ipaddresses/", { agent: "keelson-apiserver/ip-allocator" }],
];

/**
 * The cause of the change at `position` in a revision. A request's own object comes first. What follows is the API
 * server's doing: it is not part of the user's command, undo leaves it alone, and its readers do not learn who the user was.
 */
export function causeOfKey(cause: WriteCause, key: string, position: number): WriteCause {
  const { request, at } = cause;
  if (position === 0 || request === undefined) return cause;
  const own = bookkeeping.find(([prefix]) => key.startsWith(prefix))?.[1];
  return own === undefined
    ? cause
    : { ...own, actor: "system:apiserver", request, ...(at === undefined ? {} : { at }) };
}

/** The latest time that a Date can hold. */
const timeMsMax = 8.64e15;

function parseFields(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  if (bytes.length === 0) return {};
  return jsonFields(text(bytes));
}

const componentUser =
  /^system:(?:apiserver|kube-controller-manager|keelson-cloud-controller-manager|kube-scheduler|kube-dns|ingress|(?:node|kube-proxy|pod-network)(?::.*)?)$/;

/** True for the cluster's own components, and for the store itself, which has no user name. */
export function isComponent(user: string): boolean {
  return user === "" || componentUser.test(user);
}

/** In a recording, a user's name may be one that a program gave itself, so the recorder has decided. */
export function isByComponent({ actor = "", authorFrom, isByComponent: isOwn }: WriteCause): boolean {
  return authorFrom === undefined ? isComponent(actor) : isOwn === true;
}

/** True if the change may have been made before changes of other objects that have lower revisions. */
export function isUnordered({ authorFrom, isLate }: WriteCause): boolean {
  return authorFrom === "list" || isLate === true;
}

/** The program of a user agent: `kubectl` of `kubectl/v1.34.0 (linux/amd64)`. */
export function toolOf({ agent = "" }: WriteCause): string {
  return agent.split(/[/ ]/)[0] ?? "";
}

const interactiveTools: ReadonlySet<string> = new Set(["kubectl", "kubectl.exe", "keelson", "k9s", "Helm", "curl"]);

/** True if a third-party controller may have made the write, without saying what it reacted to. */
export function mayBeReaction(cause: WriteCause): boolean {
  if (cause.authorFrom === "list" || cause.authorFrom === "none") return false;
  return cause.parent === undefined && !isByComponent(cause) && !interactiveTools.has(toolOf(cause));
}

/** Equal for all writes of one command: one run of kubectl, or else one request. Empty if unknown. */
export function commandOf({ actor = "", session, request }: WriteCause): string {
  const id = session ?? request;
  return id === undefined ? "" : `${actor}\n${id}`;
}
