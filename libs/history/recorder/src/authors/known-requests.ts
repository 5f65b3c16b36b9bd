// Recent writes whose authors are known, from the audit log or from Keelson's own clients, until their changes arrive.
// A request says which version it made only at the audit level RequestResponse. Otherwise it is matched by object,
// action and time, and only if no other user's request fits as well.
import { Deque } from "@keelson/base";
import type { WriteCause } from "@keelson/etcd-client";
import { keyOfRef, type ObjectRef } from "@keelson/history";
import { auditWindowMs, requestKeptMs, requestsMax } from "../limits.ts";
import { isComponentProgram, programOf } from "./programs.ts";

export type Action = "create" | "update" | "delete";

export type KnownRequest = {
  /** Without a name, it deleted a collection. */
  readonly ref: ObjectRef;
  readonly action: Action;
  readonly subresource: string;
  /** The resource version of the result. A client reports it after its announcement. */
  version?: string | undefined;
  readonly author: WriteCause;
};

export type ObservedWrite = Pick<KnownRequest, "ref" | "subresource" | "version"> & {
  /** `remove` ends a deletion that was requested earlier. */
  readonly action: Action | "remove";
  readonly manager: string | undefined;
  readonly arrivedMs: number;
};

type Entry = { readonly request: KnownRequest; readonly key: string; readonly seenMs: number };

/** Undefined for a request that changes no stored object. */
export function actionOf(verb: string, subresource: string): Action | undefined {
  if (verb === "update" || verb === "patch") return subresource === "proxy" ? undefined : "update";
  if (verb === "delete" || verb === "deletecollection") return subresource === "" ? "delete" : undefined;
  if (verb !== "create") return undefined;
  return subresource === ""
    ? "create"
    : subresource === "eviction"
      ? "delete"
      : subresource === "binding"
        ? "update"
        : undefined;
}

export class KnownRequests {
  readonly #byKey = new Map<string, Entry[]>();
  readonly #byAge = new Deque<Entry>();

  add(request: KnownRequest, nowMs: number): void {
    const entry = { request, key: keyOfRef(request.ref), seenMs: nowMs };
    this.#byKey.set(entry.key, [...(this.#byKey.get(entry.key) ?? []), entry]);
    this.#byAge.pushBack(entry);
    for (let oldest = this.#byAge.peekFront(); oldest !== undefined; oldest = this.#byAge.peekFront()) {
      if (oldest.seenMs >= nowMs - requestKeptMs && this.#byAge.size <= requestsMax) break;
      this.remove(oldest.request);
      this.#byAge.popFront();
    }
  }

  remove(request: KnownRequest): void {
    const key = keyOfRef(request.ref);
    const rest = (this.#byKey.get(key) ?? []).filter((entry) => entry.request !== request);
    if (rest.length === 0) this.#byKey.delete(key);
    else this.#byKey.set(key, rest);
  }

  /** The request that made a change, which then stands for no other. */
  take(write: ObservedWrite): KnownRequest | undefined {
    const keys = [keyOfRef(write.ref), keyOfRef({ ...write.ref, name: "" })];
    const entries = keys.flatMap((key) => this.#byKey.get(key) ?? []).filter(({ request }) => fits(request, write));
    const announced = entries.find(
      ({ request }) => request.author.authorFrom === "client" && isOfClient(request, write),
    )?.request;
    const audited = auditedAmong(
      entries.filter(({ request }) => request.author.authorFrom === "audit"),
      write,
    );
    for (const request of [announced, audited])
      if (request !== undefined && request.ref.name !== "") this.remove(request);
    return announced ?? audited;
  }
}

function fits({ action, subresource }: KnownRequest, write: ObservedWrite): boolean {
  if (write.action === "delete" || write.action === "remove") return action === "delete";
  // An apply can create.
  if (write.action === "create") return action !== "delete" && subresource === "";
  return action === "update" && (subresource === "status") === (write.subresource === "status");
}

/** A client reports the version that it made, but a starved one may be later than the change. */
function isOfClient(request: KnownRequest, { action, manager, version }: ObservedWrite): boolean {
  if (request.version !== undefined && action !== "delete" && action !== "remove") return request.version === version;
  const isOwn = manager === undefined || (manager.startsWith("keelson") && !isComponentProgram(manager));
  return action !== "remove" && isOwn;
}

function auditedAmong(entries: readonly Entry[], write: ObservedWrite): KnownRequest | undefined {
  const { action, manager, version, arrivedMs } = write;
  const near = entries
    .filter(({ request, seenMs }) =>
      request.version === undefined ? Math.abs(seenMs - arrivedMs) <= auditWindowMs : request.version === version,
    )
    .map(({ request }) => request)
    .filter(({ author }) => manager === undefined || isComponentProgram(manager) === (author.isByComponent === true));
  // Only the first request starts a deletion, and the last ends it. Of those with one result, the first made it.
  const isExact = near.every((request) => request.version !== undefined);
  if (action === "remove") return near.at(-1);
  const creation = action === "create" ? near.find((request) => request.action === "create") : undefined;
  if (creation !== undefined) return creation;
  if (isExact || (action === "delete" && near.every(({ ref }) => ref.name !== ""))) return near[0];
  const ofProgram = near.filter(
    ({ author }) => manager !== undefined && author.agent?.startsWith(`${programOf(manager)}/`),
  );
  const candidates = ofProgram.length > 0 ? ofProgram : near;
  return new Set(candidates.map(({ author }) => author.actor)).size === 1 ? candidates[0] : undefined;
}
