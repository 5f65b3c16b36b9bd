// How old a replica's data are. The replica notes the time and makes a linearizable read. Once that returns, it has every
// write that was acknowledged before the noted time. So the lag is an upper bound, compares no two clocks, and keeps
// growing while the replica is cut off. The last result is saved, for a restart and for a takeover.
import { dataFormat } from "@keelson/etcd";
import { AppError } from "@keelson/base";
import { type Disk, type RpcRegistration, unary } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import { storepb } from "@keelson/wire";
import { lagCheckMs, lagSaveMs, lagTimeoutMs } from "../limits.ts";
import type { StoreNode } from "../member/store-node.ts";
import { readFields } from "../read-fields.ts";

export const progressFile = "replica.json";

export type ReplicaProgress = {
  /** The replica has every write that was acknowledged before this time of its own wall clock. */
  readonly completeAtMs: number;
  /** It had applied the log up to here. After a crash its database may be behind that, but its WAL is not. */
  readonly appliedIndex: number;
};

/** Undefined if the replica has never caught up, or the file is damaged. */
export async function readProgress(disk: Disk, dataDir: string): Promise<ReplicaProgress | undefined> {
  const { completeAtMs, appliedIndex } = await readFields(disk, `${dataDir}/${progressFile}`);
  if (![completeAtMs, appliedIndex].every(Number.isSafeInteger)) return undefined;
  return { completeAtMs, appliedIndex } as ReplicaProgress;
}

export class ReplicaLag {
  readonly #node: StoreNode;
  readonly #dataDir: string;
  /** `completeAtMs`, on the wall clock and on the monotonic one. */
  #completeAt: { readonly wallMs: number; readonly monoMs: number } | undefined;
  #indexBeforeStart = 0;
  #saved = { text: "", monoMs: -Infinity };

  constructor(node: StoreNode, dataDir: string) {
    this.#node = node;
    this.#dataDir = dataDir;
  }

  /** Infinity until the replica has caught up for the first time. 0 on any other member. */
  get ms(): number {
    if (!this.#node.isReplica()) return 0;
    return Math.ceil(this.#node.options.clock.monoMs() - (this.#completeAt?.monoMs ?? -Infinity));
  }

  /** Measures until the member stops or is promoted. */
  async start(): Promise<void> {
    const { clock, disk, scope, telemetry } = this.#node.options;
    const progress = await readProgress(disk, this.#dataDir);
    const wallMs = progress?.completeAtMs;
    this.#indexBeforeStart = progress?.appliedIndex ?? 0;
    // A time in the future means that the clock was set back, and says nothing about the lag.
    if (wallMs !== undefined && wallMs <= clock.wallMs())
      this.#completeAt = { wallMs, monoMs: clock.monoMs() - (clock.wallMs() - wallMs) };
    const gauge = telemetry.metrics.gauge(
      "keelson_store_replica_lag_seconds",
      "This replica has every write that was acknowledged more than this long ago.",
    );
    telemetry.metrics.onCollect(() => gauge.set(this.ms / 1000));
    scope.run("replica-lag", async () => {
      for (; !scope.stopped && this.#node.isReplica(); await scope.sleep(lagCheckMs)) {
        await this.#measure();
        if (clock.monoMs() - this.#saved.monoMs >= lagSaveMs) await this.#save();
      }
      await this.#save();
    });
  }

  async #measure(): Promise<void> {
    const { group, options } = this.#node;
    const askedAt = { wallMs: Math.floor(options.clock.wallMs()), monoMs: options.clock.monoMs() };
    try {
      await group.linearizable({ timeoutMs: lagTimeoutMs });
      this.#completeAt = askedAt;
    } catch (error) {
      if (!(error instanceof AppError)) throw error; // otherwise there is no leader, and the lag grows
    }
  }

  async #save(): Promise<void> {
    if (this.#completeAt === undefined) return;
    const { disk, clock, telemetry } = this.#node.options;
    // After a crash the replica applies its log only as far as the WAL's commit index, until a leader tells it more.
    const appliedIndex = Math.max(this.#node.group.status().appliedIndex, this.#indexBeforeStart);
    const progress: ReplicaProgress = { completeAtMs: this.#completeAt.wallMs, appliedIndex };
    const text = `${JSON.stringify(progress)}\n`;
    if (text === this.#saved.text) return;
    try {
      await writeAtomically(disk, { path: `${this.#dataDir}/${progressFile}`, text });
      this.#saved = { text, monoMs: clock.monoMs() };
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      // The earlier file stays, which overstates the lag. The WAL reports a full or failing disk.
      telemetry.logger.log("debug", "could not save the replica's progress", { cause: error });
    }
  }
}

/** Serves keelson.store.v1.Replicas.Status. */
export function replicaStatusService(node: StoreNode, lag: ReplicaLag): RpcRegistration {
  return unary(storepb.Replicas.Status, async () => {
    const hasCaughtUp = Number.isFinite(lag.ms);
    const member = { isReplica: node.isReplica(), dataFormat };
    return { header: node.headers.at(), ...member, hasCaughtUp, lagMs: hasCaughtUp ? lag.ms : 0 };
  });
}
