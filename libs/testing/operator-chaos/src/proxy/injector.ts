// Decides for each request of the operator in one run whether a fault changes its outcome, and keeps the run's log.
// Requests are not serialized, because a webhook of the operator may call the API while a write waits for it.
import { failure, type FailureStatus, timeout, watchExpired } from "@keelson/api";
import { text } from "@keelson/base";
import { resourceName } from "@keelson/history";
import type { HttpClientResponse, HttpResponse } from "@keelson/ports";
import type { RequestInfo } from "@keelson/rest";
import { classOf, type Fault, formatWrite, type ReadFault, type WriteFault, type WriteId } from "../faults/fault.ts";
import type { Profile } from "../faults/plan.ts";
import { queryAtRevision, readKindOf } from "./reads.ts";
import { covers, Watches } from "./watches.ts";

export type Exchange = {
  readonly info: RequestInfo;
  readonly query: URLSearchParams;
  readonly body: Uint8Array;
  /** Sends the request to the API server, with another query if one is given. */
  readonly forward: (query?: URLSearchParams) => Promise<HttpClientResponse>;
};

/** What the operator gets. */
export type Answer = HttpClientResponse | FailureStatus;

export type InjectorWorld = {
  /** Resolves when the operator's process is gone. */
  readonly kill: () => Promise<void>;
  /** Gives the request's object a new resource version, as another client. False if that failed. */
  readonly touch: (info: RequestInfo) => Promise<boolean>;
  /** Called for whatever the operator will need time to react to. */
  readonly onDisturbance: () => void;
};

export type LoggedRequest = {
  readonly step: number;
  readonly info: RequestInfo;
  /** The status that the operator got; 0 if it was killed first. */
  readonly code: number;
  readonly auditId: string | undefined;
  readonly fault: Fault | undefined;
};

const writeVerbs = new Set(["create", "update", "patch", "delete", "deletecollection"]);

/** Losing a Lease ends the process, which `kill` covers. Nothing may depend on Events. Reviews store nothing. */
const spared = /^(?:leases\.coordination\.k8s\.io|events|events\.events\.k8s\.io|\w+reviews\.auth\w+\.k8s\.io)$/;

const leaderChanged = failure(500, "InternalError", "etcdserver: leader changed");
const storeTimeout = failure(
  500,
  "InternalError",
  "etcdserver: request timed out, possibly due to previous leader failure",
);

export class Injector {
  readonly watches = new Watches((fault) => this.#onHeld(fault));
  /** The faults that have had an effect, in order. */
  readonly injected = new Set<Fault>();
  /** The writes, and the reads that a fault changed. */
  readonly log: LoggedRequest[] = [];
  readonly writes: Profile["writes"][number][] = [];
  readonly watched = new Set<string>();
  readonly listedFromCache = new Set<string>();
  /** Counts the requests that faults apply to. */
  requests = 0;
  hasConnected = false;
  readonly #world: InjectorWorld;
  readonly #pending: Set<WriteFault>;
  /** By resource, the oldest revision from which it can be watched. */
  readonly #oldest = new Map<string, number>();
  #step = 0;
  #succeeded = new Map<string, number>();
  #staleView: { readonly fault: ReadFault; readonly revision: number } | undefined;
  /** Set while the store has no leader, which lasts for one request. */
  #outage: WriteFault | undefined;

  constructor(faults: readonly Fault[], world: InjectorWorld) {
    this.#world = world;
    this.#pending = new Set(faults.filter((fault) => "write" in fault));
  }

  beginStep(step: number): void {
    this.#step = step;
    this.#succeeded = new Map();
    this.#outage = undefined;
  }

  /** Until the fault ends, lists that accept any state get the one at `revision`, and watches stay there. */
  beginStale(fault: ReadFault, revision: number): void {
    this.#staleView = { fault, revision };
    this.watches.hold(fault);
  }

  /** `revision` is the cluster's. */
  end(fault: ReadFault, revision: number): void {
    if (this.#staleView?.fault === fault) this.#staleView = undefined;
    if (fault.kind !== "skip") this.watches.release(fault);
    else for (const resource of this.watches.skip(fault)) this.#oldest.set(resource, revision);
    this.#world.onDisturbance();
  }

  async answer(exchange: Exchange): Promise<Answer> {
    const { info, query } = exchange;
    this.hasConnected = true;
    if (!info.isResource || spared.test(resourceName(info)) || query.has("dryRun")) return exchange.forward();
    this.requests++;
    const isWrite = writeVerbs.has(info.verb);
    const needsStore = isWrite || (info.verb !== "watch" && readKindOf(info.verb, query).kind === "consistent");
    const outage = this.#outage;
    if (outage === undefined || !needsStore) return isWrite ? this.#write(exchange) : this.#read(exchange);
    this.#outage = undefined;
    this.#record(info, { code: leaderChanged.code, fault: outage });
    return leaderChanged;
  }

  relayWatch(info: RequestInfo, upstream: HttpClientResponse, response: HttpResponse): Promise<void> {
    if (!spared.test(resourceName(info))) this.watched.add(resourceName(info));
    this.#world.onDisturbance();
    return this.watches.relay(resourceName(info), upstream, response);
  }

  async #read({ info, query, forward }: Exchange): Promise<Answer> {
    const resource = resourceName(info);
    const read = readKindOf(info.verb, query);
    const oldest = this.#oldest.get(resource) ?? 0;
    if (read.kind === "exact" && read.revision < oldest) return watchExpired(read.revision, oldest);
    if (read.kind !== "any" || info.verb !== "list") return forward();
    this.listedFromCache.add(resource);
    const view = this.#staleView;
    if (view === undefined || !covers(view.fault, resource)) return forward();
    // This is another API server, whose cache still begins at or before its state.
    this.#oldest.delete(resource);
    const response = await forward(queryAtRevision(query, view.revision));
    this.#record(info, { code: response.status, fault: view.fault });
    return response;
  }

  async #write({ info, body, forward }: Exchange): Promise<Answer> {
    const isConditional = info.verb === "update" || (info.verb === "patch" && text(body).includes("resourceVersion"));
    const early = this.#take(this.#nextWrite(info), ["store-leader-before", "conflict"]);
    if (early?.kind === "store-leader-before") {
      this.#record(info, { code: storeTimeout.code, fault: early });
      return storeTimeout;
    }
    const isTouched = early !== undefined && info.name !== "" && (await this.#world.touch(info));
    const response = await forward();
    const auditId = response.headers["audit-id"];
    let late: WriteFault | undefined;
    if (response.status < 300) {
      const write = this.#nextWrite(info);
      this.#succeeded.set(`${write.verb} ${write.resource}`, write.nth);
      this.writes.push({ ...write, isConditional });
      late = this.#take(write, ["kill", "lost-response", "store-leader-during", "store-leader-after"]);
    }
    const instead = late && failureAfter(late);
    const code = late?.kind === "kill" ? 0 : (instead?.code ?? response.status);
    if (isTouched) this.injected.add(early);
    // A leader that dies after the write shows only in the next request.
    const fault = late?.kind === "store-leader-after" ? undefined : late;
    this.#record(info, { code, auditId, fault: fault ?? (isTouched ? early : undefined) });
    if (late?.kind === "store-leader-during" || late?.kind === "store-leader-after") this.#outage = late;
    if (late?.kind === "kill") await this.#world.kill();
    if (instead !== undefined) response.cancel();
    return instead ?? response;
  }

  #nextWrite(info: RequestInfo): WriteId {
    const resource = info.subresource === "" ? resourceName(info) : `${resourceName(info)}/${info.subresource}`;
    const nth = (this.#succeeded.get(`${info.verb} ${resource}`) ?? 0) + 1;
    return { step: this.#step, verb: info.verb, resource, nth };
  }

  #take(write: WriteId, kinds: readonly WriteFault["kind"][]): WriteFault | undefined {
    const fault = [...this.#pending].find(
      (one) => kinds.includes(one.kind) && formatWrite(one.write) === formatWrite(write),
    );
    if (fault !== undefined) this.#pending.delete(fault);
    return fault;
  }

  #record(
    info: RequestInfo,
    outcome: Pick<LoggedRequest, "code" | "fault"> & Partial<Pick<LoggedRequest, "auditId">>,
  ): void {
    this.log.push({ step: this.#step, info, auditId: undefined, ...outcome });
    if (outcome.fault === undefined) return;
    this.injected.add(outcome.fault);
    this.#world.onDisturbance();
  }

  #onHeld(fault: ReadFault): void {
    if (classOf(fault) !== "stale") this.injected.add(fault);
  }
}

/** What the operator is told about a write that has taken effect. */
function failureAfter({ kind }: WriteFault): FailureStatus | undefined {
  if (kind === "lost-response")
    return timeout("request did not complete within requested timeout - context deadline exceeded");
  return kind === "store-leader-during" ? storeTimeout : undefined;
}
