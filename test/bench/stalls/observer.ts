// The steady stream of small requests to every member, and what is measured while an operation runs beside it.
import { existsSync } from "node:fs";
import type { ClientHttp2Session } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { anonymousMb, cpuSeconds } from "../../harness/process-usage.ts";
import type { Member } from "../store/cluster.ts";
import { callOnce, callUnary, framed, openSession } from "../store/grpc-call.ts";
import type { ObservedServers } from "./servers.ts";

/** `get` is linearizable, and `past` is a serializable get at the revision before the operation. */
const kinds = ["put", "get", "past", "renewal"] as const;
type Kind = (typeof kinds)[number];

export type Figures = {
  readonly seconds: number;
  /** The CPU time of all members, from the start of the operation until they are at rest again. */
  readonly cpuSeconds: number;
  readonly waitMs: Readonly<Record<Kind, number>>;
  readonly turnCpuMs: number | undefined;
  readonly failed: number;
  readonly elections: number;
  readonly memoryMb: number;
};

const { KV, Lease, Maintenance } = etcdserverpb;
const key = utf8("/bench/steady");
const leaseId = 77n;
/** Between two requests of one kind to one member. More of them would fill two cores by themselves. */
const pauseMs = 100;
const callMs = 600_000;
/** The members are at rest when together they use less than this share of a core in `restSecondsMin` seconds in a row. */
const restingCpuShare = 0.2;
const restSecondsMin = 4;
const restSecondsMax = 30;

export class Observer {
  readonly #servers: ObservedServers;
  #waitMs = { put: 0, get: 0, past: 0, renewal: 0 };
  #failed = 0;
  #memoryMb = 0;
  #revision = 0;
  #isStopped = false;
  #isPaused = false;
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #loops: Promise<void>[] = [];
  /** A member that is being replaced gets no requests. */
  absent: string | undefined;

  private constructor(servers: ObservedServers) {
    this.#servers = servers;
  }

  static async start(servers: ObservedServers): Promise<Observer> {
    const { cluster } = servers;
    await callOnce((await cluster.leader()).clientPort, Lease.LeaseGrant, { ID: leaseId, TTL: 3_600 });
    const observer = new Observer(servers);
    observer.#loops.push(observer.#sampleMemory());
    for (const member of cluster.members) for (const kind of kinds) observer.#loops.push(observer.#ask(member, kind));
    return observer;
  }

  /** The revision before the current operation. A compaction up to it keeps the past gets valid. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * What follows the operation in the background, such as its archiving, counts towards the waits for `afterMs`.
   * `keepStep` waits for the other side, if that runs at the same time.
   */
  async during(operation: () => Promise<void>, afterMs: number, keepStep: () => Promise<void>): Promise<Figures> {
    await keepStep();
    this.#isPaused = false;
    const before = await this.#status();
    this.#revision = before.header?.revision ?? 0;
    await this.settled();
    this.#waitMs = { put: 0, get: 0, past: 0, renewal: 0 };
    this.#failed = 0;
    this.#memoryMb = 0;
    this.#servers.takeLongestTurn();
    const usedCpu = this.#meterCpu();
    const since = performance.now();
    await operation();
    const seconds = (performance.now() - since) / 1_000;
    await sleep(afterMs);
    await this.settled();
    const elections = (await this.#status()).raftTerm - before.raftTerm;
    const turnCpuMs = this.#servers.takeLongestTurn();
    const observed = { waitMs: { ...this.#waitMs }, failed: this.#failed, memoryMb: this.#memoryMb };
    await this.rest(keepStep);
    return { seconds, cpuSeconds: usedCpu(), turnCpuMs, elections, ...observed };
  }

  /** Resolves when the requests that are in flight now have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#inFlight);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  /** Pauses the requests until the next operation, which must not inherit the background work of the last. */
  async rest(keepStep: () => Promise<void>): Promise<void> {
    this.#isPaused = true;
    await keepStep();
    let quietSeconds = 0;
    for (let second = 0; second < restSecondsMax && quietSeconds < restSecondsMin; second++) {
      const usedCpu = this.#meterCpu();
      await sleep(1_000);
      quietSeconds = usedCpu() < restingCpuShare ? quietSeconds + 1 : 0;
    }
  }

  /** Returns a function that gives the CPU seconds that the running members have used since this call. */
  #meterCpu(): () => number {
    const running = (): number[] =>
      this.#servers.cluster.members.map(({ pid }) => pid).filter((pid) => existsSync(`/proc/${pid}`));
    const before = new Map(running().map((pid) => [pid, cpuSeconds(pid)]));
    return () => running().reduce((sum, pid) => sum + cpuSeconds(pid) - (before.get(pid) ?? 0), 0);
  }

  async #status(): Promise<etcdserverpb.StatusResponse> {
    return callOnce((await this.#servers.cluster.leader()).clientPort, Maintenance.Status, {});
  }

  async #ask({ name, clientPort }: Member, kind: Kind): Promise<void> {
    let session = openSession(clientPort);
    for (; !this.#isStopped; await sleep(pauseMs)) {
      if (this.absent === name || this.#isPaused) continue;
      if (session.destroyed || session.closed) session = openSession(clientPort);
      const since = performance.now();
      const call = this.#call(session, kind)
        .catch(() => this.#failed++)
        .then(() => (this.#waitMs[kind] = Math.max(this.#waitMs[kind], performance.now() - since)));
      this.#inFlight.add(call);
      await call;
      this.#inFlight.delete(call);
    }
    session.destroy();
  }

  #call(session: ClientHttp2Session, kind: Kind): Promise<unknown> {
    const send = (path: string, message: Uint8Array) => callUnary(session, path, framed(message), callMs);
    if (kind === "put") return send(KV.Put.path, KV.Put.encodeRequest({ key, value: new Uint8Array(256) }));
    if (kind === "renewal") return send(Lease.LeaseKeepAlive.path, Lease.LeaseKeepAlive.encodeRequest({ ID: leaseId }));
    const request = kind === "past" ? { key, revision: this.#revision, serializable: true } : { key };
    return send(KV.Range.path, KV.Range.encodeRequest(request));
  }

  async #sampleMemory(): Promise<void> {
    for (; !this.#isStopped; await sleep(pauseMs)) {
      for (const { pid } of this.#servers.cluster.members) {
        try {
          this.#memoryMb = Math.max(this.#memoryMb, anonymousMb(pid));
        } catch {
          continue; // a member that has ended uses none, and its requests count as failed
        }
      }
    }
  }
}
