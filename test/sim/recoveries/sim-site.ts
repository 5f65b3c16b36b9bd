// The machines of the judge in the simulator: the real store service, restore and import over simulated disks and a
// simulated network. Each machine's clock is wrong by a little.
import { createNodeSecrets } from "@keelson/adapters/node";
import { noCompression } from "@keelson/archive/testing";
import { AppError, messageOf, must } from "@keelson/base";
import type { Clock, RpcChannel, RpcClient } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createStoreService, parseStoreConfig, recoveryRevisionBump, type StoreConfig } from "@keelson/service-store";
import { firstIdentity, restoreBackup, type RestoreOptions, type StoreIdentity } from "@keelson/service-store/member";
import {
  createMemoryDisk,
  createSimDisk,
  createSimNetProbe,
  createSimRpcClient,
  createSimRpcServer,
  createSimStorage,
  MemoryStorage,
  silentTelemetry,
  SimNetwork,
  SimProcess,
} from "@keelson/sim";
import type { SimContext } from "../store/context.ts";
import {
  type Failure,
  type Launch,
  machineNumbers,
  type RecoveryFlag,
  type RestoreRequest,
  type RestoreResult,
  type Site,
} from "./site.ts";

const clockErrorMsMax = 200;
/** A clock that has lost its battery is decades behind. */
const unsetClockErrorMs = 1_000_000_000_000;
const walSegmentBytes = 16 * 1024;
const token = "etcd-cluster";
const calmNetwork = {
  delayMs: 1,
  lossShare: 0,
  duplicateShare: 0,
  spikeShare: 0,
  spikeMs: 0,
  reorderShare: 0,
  keepaliveMs: 3_000,
};
const secrets = createNodeSecrets();

class Machine {
  disk = createMemoryDisk();
  storage = new MemoryStorage();
  process: SimProcess | undefined;
  failure: Failure | undefined;
}

export class SimSite implements Site {
  /** The process of the operator and all clients. */
  readonly process: SimProcess;
  readonly clock: Clock;
  readonly rpcClient: RpcClient;
  readonly recoveryMs = 40;
  readonly #context: SimContext<object>;
  readonly #network: SimNetwork;
  readonly #machines = new Map(machineNumbers.map((number) => [number, new Machine()]));
  readonly #channels = new Map<number, RpcChannel>();
  readonly #snapshots = new Map<string, Uint8Array>();
  /** By host. */
  readonly #unsetClocks = new Set<string>();
  #processes = 0;

  constructor(context: SimContext<object>) {
    this.#context = context;
    this.#network = new SimNetwork(context.scheduler, context.prng.fork("network"), calmNetwork);
    this.process = this.#newProcess("operator");
    this.clock = this.process.clock;
    this.rpcClient = createSimRpcClient({ network: this.#network, process: this.process });
  }

  endpoint(machine: number): string {
    return `m${machine}:2379`;
  }

  peerUrl(machine: number): string {
    return `http://m${machine}:2380`;
  }

  channel(machine: number): RpcChannel {
    const channel = this.#channels.get(machine) ?? this.rpcClient.connect(this.endpoint(machine), undefined);
    this.#channels.set(machine, channel);
    return channel;
  }

  start(machine: number, launch: Launch, flag?: RecoveryFlag): void {
    const { process, world, fail } = this.boot(machine);
    const scope = createScope(`m${machine}`, { clock: process.clock, onFailure: (_path, error) => fail(error) });
    const unused = (): never => {
      throw new Error("the judge has no HTTP, certificates or event log");
    };
    const ports = {
      ...world,
      scope,
      compression: noCompression,
      httpServer: { listen: unused },
      readFile: unused,
      createSelfSigned: unused,
      openEventBus: unused,
      lockDirectory: () => Promise.resolve(),
      openStorage: () => Promise.resolve(world.openStorage()),
      fatal: fail,
      removed: () => fail(new AppError("removed", "the cluster has removed this member")),
      simulation: { raft: { snapshotCatchupEntries: 5, walSegmentBytes }, observe: () => undefined },
    };
    process.wake(
      "work",
      1,
      () =>
        void createStoreService(ports, this.#configOf(machine, launch, flag))
          .start()
          .catch(fail),
    );
  }

  /** Starts a process on a machine that runs none, and returns its ports. `fail` ends it. */
  boot(number: number) {
    const machine = this.#machine(number);
    const network = this.#network;
    machine.process?.kill();
    machine.storage.kill();
    network.setDown(`m${number}`, false);
    const fail = (error: unknown): void => {
      if (!process.alive) return;
      machine.failure ??= failureFrom(error);
      // The rest of this turn must not see a half-dead process.
      this.#context.scheduler.schedule(0, 7, () => process.kill());
    };
    const process = this.#newProcess(`m${number}`, fail);
    machine.process = process;
    machine.failure = undefined;
    const disk = {
      disk: machine.disk,
      process,
      weather: { syncMs: 1, stalledUntilMs: 0, failSyncs: false, full: false },
      prng: this.#context.prng.fork(`disk-${this.#processes}`),
      counts: { syncs: 0, failedSyncs: 0, stalledSyncs: 0, fullWrites: 0, writes: 0 },
    };
    const world = {
      clock: process.clock,
      entropy: process.entropy,
      secrets,
      walSegmentBytes,
      telemetry: silentTelemetry,
      disk: createSimDisk(disk),
      openStorage: () => createSimStorage(disk, machine.storage),
      rpcServer: createSimRpcServer({ network, process }),
      rpcClient: createSimRpcClient({ network, process }),
      netProbe: createSimNetProbe({ network, process }),
    };
    return { process, world, fail };
  }

  setClock(machine: number, isRight: boolean): void {
    if (isRight) this.#unsetClocks.delete(`m${machine}`);
    else this.#unsetClocks.add(`m${machine}`);
  }

  isRunning(machine: number): boolean {
    const { process, failure } = this.#machine(machine);
    return process?.alive === true && failure === undefined;
  }

  failureOf(machine: number): Failure | undefined {
    return this.#machine(machine).failure;
  }

  /** Its address refuses connections, so that nobody waits for a timeout. */
  async powerOff(number: number): Promise<void> {
    const machine = this.#machine(number);
    const prng = this.#context.prng.fork(`crash-${++this.#processes}`);
    machine.process?.kill();
    machine.failure = undefined;
    machine.disk.crash(prng);
    machine.storage.crash(prng);
  }

  async wipe(number: number): Promise<void> {
    await this.powerOff(number);
    this.#machines.set(number, new Machine());
  }

  async saveSnapshot(bytes: Uint8Array): Promise<string> {
    const name = `snapshot-${this.#snapshots.size + 1}`;
    this.#snapshots.set(name, bytes);
    return name;
  }

  /** Passes the options that the command does. `overrides` can make it behave like etcdutl. */
  async restore(
    machine: number,
    { snapshot, cluster, bumpRevision }: RestoreRequest,
    overrides: Partial<RestoreOptions> = {},
  ): Promise<RestoreResult> {
    const { process, world } = this.boot(machine);
    const file = await world.disk.open(`/${snapshot}`, { create: true });
    await file.write(must(this.#snapshots.get(snapshot), "the snapshot was saved"), 0);
    await file.close();
    const nowMs = process.clock.wallMs();
    const isDefault = bumpRevision === undefined;
    try {
      await restoreBackup(world, `/${snapshot}`, {
        dataDir: `/m${machine}`,
        identity: this.identityOf(machine, cluster),
        changesClusterId: true,
        bumpRevision: bumpRevision ?? recoveryRevisionBump,
        markCompacted: bumpRevision !== 0,
        clock: isDefault ? { nowMs, isProvisional: cluster.length > 1 } : undefined,
        ...overrides,
      });
      return {};
    } catch (error) {
      return { failure: failureFrom(error) };
    } finally {
      process.kill();
    }
  }

  identityOf(machine: number, cluster: readonly number[]): StoreIdentity {
    const initialCluster = cluster.map((member) => ({ peerUrls: [this.peerUrl(member)] }));
    return firstIdentity({ name: `m${machine}`, initialCluster, advertisePeerUrls: [this.peerUrl(machine)], token });
  }

  #machine(number: number): Machine {
    return must(this.#machines.get(number), "the machine exists");
  }

  #newProcess(host: string, fail?: (error: unknown) => void): SimProcess {
    const context = this.#context;
    const clockErrorMs = clockErrorMsMax * (2 * context.prng.fork(`clock-${host}`).float() - 1);
    return new SimProcess({
      scheduler: context.scheduler,
      prng: context.prng.fork(`process-${++this.#processes}`),
      host,
      number: this.#processes,
      wallOffsetMs: () => clockErrorMs - (this.#unsetClocks.has(host) ? unsetClockErrorMs : 0),
      onUncaught: (_process, error) =>
        fail === undefined ? context.violation(failureFrom(error).message) : fail(error),
    });
  }

  #configOf(machine: number, { cluster, state }: Launch, flag: RecoveryFlag | undefined): StoreConfig {
    const flags = {
      name: `m${machine}`,
      "data-dir": `/m${machine}`,
      "listen-client-urls": `http://${this.endpoint(machine)}`,
      "advertise-client-urls": `http://${this.endpoint(machine)}`,
      "listen-peer-urls": this.peerUrl(machine),
      "initial-advertise-peer-urls": this.peerUrl(machine),
      "initial-cluster": cluster.map((member) => `m${member}=${this.peerUrl(member)}`).join(","),
      "initial-cluster-state": state,
      "initial-cluster-token": token,
      "strict-reconfig-check": "false",
      "snapshot-count": "20",
      archive: "true",
      ...(flag !== undefined && { [flag]: "true" }),
    };
    const parsed = parseStoreConfig(
      Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
      {},
    );
    if (!parsed.ok) throw new Error(parsed.problems.join("; "));
    return parsed.config;
  }
}

export function failureFrom(error: unknown): Failure {
  if (error instanceof AppError) return { code: error.code, message: error.message };
  return { code: "crash", message: error instanceof Error ? (error.stack ?? error.message) : messageOf(error) };
}
