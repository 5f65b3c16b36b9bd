// Slow is not down: in place of the other faults, all disks of the store or the whole network become slow and stay so.
// Its liveness check applies while they are still slow.
import { type ConfigMap, type Deployment, type Pod, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient, ApiOutcome } from "@keelson/control";
import type { SimProcess } from "@keelson/sim";
import { sleep } from "../store/clients.ts";
import type { Member } from "../store/members.ts";
import type { Slowness } from "./options.ts";
import { userClient, type UserParts, userProcess } from "./user.ts";
import { configMap, deployment } from "./workloads.ts";

const startedMs = 8_000;
/**
 * A simulated link delays some packets by twice the round trip. Until the members have measured that, they cannot tell it
 * from a partition, so an election is allowed.
 */
const measuringMs = 5_000;
const stallEveryMs = 40_000;
const [replicasBefore, replicasAfter] = [2, 4];
/** As kubectl, which waits for the API server's own timeout. */
const patient = { timeoutMs: 60_000 };

export class SlowCluster {
  readonly #parts: UserParts;
  readonly #members: readonly Member[];
  readonly #process: SimProcess;
  readonly #client: ApiClient;
  #termBefore = 0;

  constructor(parts: UserParts, members: readonly Member[], slowness: Slowness) {
    this.#parts = parts;
    this.#members = members;
    this.#process = userProcess(parts, "patient", 99);
    this.#client = userClient(parts, this.#process, 0, patient.timeoutMs);
    this.#process.wake("work", 3_000, () => void this.#run(slowness));
    parts.truth.onChange(({ key, next }) => {
      const isGoing = next.object === undefined || next.object.metadata?.deletionTimestamp !== undefined;
      if (key.startsWith("/registry/pods/") && isGoing) parts.context.violation(`${key} was evicted or deleted`);
    });
  }

  /** Checks what must have happened in spite of the slowness, and ends it. */
  heal(): void {
    const { context, network, truth } = this.#parts;
    const elections = this.#term() - this.#termBefore;
    if (elections > 0) context.violation(`the store held ${elections} elections while it was slow`);
    const running = (truth.now("/registry/pods/") as Pod[]).filter(({ status }) => status?.phase === "Running").length;
    if (running !== replicasAfter) context.violation(`${running} of ${replicasAfter} pods run while it is slow`);
    network.weather.delayMs = context.options.delayMs;
    for (const { weather } of this.#members) weather.syncMs = context.options.syncMs;
  }

  async #run(slowness: Slowness): Promise<void> {
    const { context } = this.#parts;
    const template = deployment({ prng: context.prng.fork("slow"), tolerationSeconds: 0 });
    const key = `default/${template.metadata?.name}`;
    const created = { ...template, spec: { ...template.spec, replicas: replicasBefore } } as Deployment;
    await this.#mustSucceed(this.#client.create(resources.deployments, created));
    await sleep(this.#process, startedMs - context.scheduler.nowMs);
    this.#begin(slowness);
    const scale = { spec: { replicas: replicasAfter } };
    await this.#mustSucceed(this.#client.patch(resources.deployments, key, scale, { type: "merge" }));
    for (let number = 0; context.scheduler.nowMs < context.options.safetyMs; number++) {
      await this.#mustSucceed(this.#client.create<ConfigMap>(resources.configmaps, configMap(`slow-${number}`)));
      context.count("writes while slow");
      await sleep(this.#process, 2_000);
    }
  }

  #begin({ syncMs, stallMs, roundTripMs }: Slowness): void {
    const { context, network } = this.#parts;
    context.story("everything becomes slow");
    this.#termBefore = this.#term();
    if (roundTripMs !== undefined) {
      network.weather.delayMs = roundTripMs / 2;
      context.scheduler.schedule(measuringMs, 5, () => (this.#termBefore = this.#term()));
    }
    if (syncMs !== undefined) for (const { weather } of this.#members) weather.syncMs = syncMs;
    if (stallMs !== undefined) this.#stallIn(context.prng.fork("stall").float() * 10_000, stallMs);
  }

  #stallIn(delayMs: number, stallMs: number): void {
    const { context } = this.#parts;
    context.scheduler.schedule(delayMs, 5, () => {
      const untilMs = context.scheduler.nowMs + stallMs;
      if (untilMs > context.options.safetyMs) return;
      context.story("all disks stall");
      context.count("stalls of all disks");
      for (const { weather } of this.#members) weather.stalledUntilMs = untilMs;
      this.#stallIn(stallEveryMs, stallMs);
    });
  }

  async #mustSucceed(write: Promise<ApiOutcome<unknown>>): Promise<void> {
    const { context } = this.#parts;
    try {
      const outcome = await write;
      if (!outcome.ok) context.violation(`a write was rejected: ${outcome.status.message}`);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      context.violation(`a write failed: ${error.message}`);
    }
  }

  #term(): number {
    return Math.max(...this.#members.map(({ node }) => node?.group.status().term ?? 0));
  }
}
