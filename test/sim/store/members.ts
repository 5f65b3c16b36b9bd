// The members of the simulated store: the real service over simulated ports, and the ways its process and machine
// end and come back. What a machine keeps (disk, tables) outlives its processes.
import { createHash } from "node:crypto";
import { noCompression } from "@keelson/archive/testing";
import { AppError, messageOf, text, utf8, type Prng } from "@keelson/base";
import { DamageError, type EventBus, type Logger } from "@keelson/ports";
import { createScope, type Service } from "@keelson/process";
import type { StoreNode } from "@keelson/service-store/member";
import { createStoreService, parseStoreConfig, type StoreConfig, type StoreWorld } from "@keelson/service-store";
import {
  createSimDisk,
  createSimNetProbe,
  createSimRpcClient,
  createSimRpcServer,
  createSimStorage,
  type DiskCounts,
  type DiskConditions,
  type MemoryDisk,
  type MemoryStorage,
  type SimNetwork,
  SimProcess,
  silentTelemetry,
} from "@keelson/sim";
import { raftpb } from "@keelson/wire";
import { type Addresses, addressesFile } from "./addresses.ts";
import { archiveFlags } from "./archive-client.ts";
import type { SimContext } from "./context.ts";
import { withIndexDamage } from "./damaged-index.ts";
import type { Ledger } from "./ledger.ts";
import { MachineFiles } from "./machine-files.ts";
import { PlantedDamage } from "./planted-damage.ts";
import { checkRenewalWaits } from "./renewal-waits.ts";
import { outdateStoreId } from "./stored-rows.ts";
import { disturbTransfers } from "./transfer-faults.ts";

export type MemberParts = {
  readonly context: SimContext;
  readonly network: SimNetwork;
  readonly ledger: Pick<Ledger, "observe">;
  readonly diskCounts: DiskCounts;
  readonly openEventBus: (process: SimProcess) => EventBus;
  /** Where the machines are, when they move. */
  readonly addresses?: Addresses | undefined;
};

export type MemberState = "up" | "starting" | "down" | "stopping";

/** The error codes with which a member ends that cannot begin to repair its damage, or has given up. */
const damageCodes = /^(storage\.damaged|wal\.damaged|raft\.(data-lost|peers-damaged|state-mismatch)|store\.identity-)/;
/** One damage can take two repairs, and the sixth repair shows a failing disk. */
const damagesOfFailingDisk = 3;
const clientPort = 2379;
const peerPort = 2380;

export class Member {
  readonly name: string;
  readonly number: number;
  readonly #parts: MemberParts;
  readonly #prng: Prng;
  machine: MachineFiles;
  damage = new PlantedDamage();
  readonly weather: DiskConditions;
  wallOffsetMs = 0;
  state: MemberState = "down";
  node: StoreNode | undefined;
  #process: SimProcess | undefined;
  #service: Service | undefined;
  #lives = 0;
  hasServed = false;
  /** The ID under which it last served. */
  #id: bigint | undefined;
  #highestApplied = 0;
  /** From its announcement of a repair until that is done, or its process ends. */
  isRepairing = false;
  /** What it has said about its damage since its last repair. */
  readonly advice = new Set<string>();
  /** It has served once, and has lost its power since: its machine gets another address. */
  #moves = false;
  /** True when it is or should be a member. A spare machine is not, until the operator adds it. */
  belongs: boolean;
  /** Joins a cluster that exists; undefined: is one of the first members. */
  joins: readonly Member[] | undefined;
  /** Its disk is gone. It is not restarted until the operator replaces it. */
  lost = false;
  readonly isReplica: boolean;
  /** It starts with --take-over. */
  takesOver = false;

  constructor(parts: MemberParts, number: number) {
    const { options } = parts.context;
    this.#parts = parts;
    this.number = number;
    this.name = `s${number}`;
    this.machine = new MachineFiles(`/${this.name}`);
    this.belongs = number <= options.members;
    this.isReplica = number > options.members + options.spares;
    this.#prng = parts.context.prng.fork(this.name);
    this.weather = { syncMs: options.syncMs, stalledUntilMs: 0, failSyncs: false, full: false };
  }

  /** Its data are all there, as far as anybody can tell. */
  get sound(): boolean {
    return !this.lost && !this.damage.has("record", "value", "database", "raft");
  }

  get disk(): MemoryDisk {
    return this.machine.disk;
  }
  get files(): MemoryStorage["files"] | undefined {
    return this.machine.database?.storage.files;
  }
  get logDirectory(): string {
    return `/${this.name}/wal`;
  }
  get peerUrl(): string {
    return `http://${this.#parts.addresses?.of(this.name) ?? this.name}:${peerPort}`;
  }
  get clientAddress(): string {
    return `${this.name}:${clientPort}`;
  }
  get process(): SimProcess | undefined {
    return this.#process;
  }
  get isUp(): boolean {
    return this.state === "up";
  }

  start(): void {
    if (this.state !== "down" || !this.belongs || this.lost) return;
    const { context, network } = this.#parts;
    network.setDown(this.name, false);
    if (this.#moves) {
      this.#parts.addresses?.take(this.name);
      context.count("moved");
    }
    this.#moves = false;
    this.state = "starting";
    context.count("member starts");
    const prng = this.#prng.fork(`life-${++this.#lives}`);
    const process = new SimProcess({
      scheduler: context.scheduler,
      prng,
      host: this.name,
      number: this.number,
      wallOffsetMs: () => this.wallOffsetMs,
      onUncaught: (_process, error) => this.#uncaught(process, "uncaught", error),
    });
    this.#process = process;
    process.wake("work", 1, () => this.#boot(process, prng));
  }

  /** The process ends; the machine and what it cached live on. */
  kill(): void {
    if (this.node?.state.isApplying === true) this.#parts.context.count("ended within an entry");
    this.#highestApplied = Math.max(this.#highestApplied, this.node?.state.appliedIndex ?? 0);
    this.isRepairing = false;
    this.#process?.kill();
    this.machine.database?.storage.kill();
    this.node = undefined;
    this.#service = undefined;
    this.state = "down";
  }

  /** The machine loses power: unsynced sectors and unflushed tables are gone. */
  powerLoss(): void {
    this.kill();
    this.#parts.network.setDown(this.name, true);
    if (this.hasServed && this.#parts.addresses !== undefined) {
      this.#parts.addresses.release(this.name);
      this.#moves = true;
    }
    if (this.machine.crash(this.#prng, this.#prng.fork(`crash-${this.#lives}`)) > 0)
      this.#parts.context.count("files torn");
  }

  /** The data directory is empty, as on a new machine of that name. */
  wipe(): void {
    this.powerLoss();
    this.machine = new MachineFiles(`/${this.name}`);
    this.damage = new PlantedDamage();
    this.#id = undefined;
  }

  /** Where it stands, for the log of a run that fails. */
  describe(): string {
    const status = this.node?.group.status();
    const losses = this.damage.lasting.map(({ loss }) => loss).join() || "none";
    if (status === undefined) return `${this.name} is ${this.state}; damage: ${losses}`;
    const { role, term, appliedIndex, commitIndex, lastIndex, members, memberId } = status;
    const known = members.map(
      ({ id, name, leaving }) => `${name}=${id % 1_000n}${leaving === true ? " (leaving)" : ""}`,
    );
    const log = `applied ${appliedIndex}, committed ${commitIndex} of ${lastIndex}`;
    return `${this.name}=${memberId % 1_000n} is ${role} in term ${term}; ${log}; knows ${known.join(", ")}; damage: ${losses}`;
  }

  /** Returns a test that holds until the member has started again, follows a leader, and has applied all that it ever had. */
  untilCaughtUp(): () => boolean {
    const lives = this.#lives;
    return () => {
      const { node } = this;
      if (this.#lives === lives || !this.isUp || node === undefined) return true;
      return node.group.leader === undefined || node.state.appliedIndex <= this.#highestApplied;
    };
  }

  /** SIGTERM. */
  stop(): void {
    const service = this.#service;
    const process = this.#process;
    if (this.state !== "up" || service === undefined || process === undefined) return;
    this.state = "stopping";
    process.wake("work", 0, () => {
      service.stop().then(
        () => process === this.#process && this.kill(),
        // Its last flush may meet the same disk as everything else.
        (error: unknown) => this.#fatal(process, error),
      );
    });
  }

  #boot(process: SimProcess, prng: Prng): void {
    const { context, network, ledger, diskCounts } = this.#parts;
    const disk = { disk: this.disk, process, weather: this.weather, prng: prng.fork("disk"), counts: diskCounts };
    const { stepRows, holdsEntry = false, rollsBack = false, safetyMs } = context.options;
    if (rollsBack && this.hasServed) outdateStoreId(this.machine.openDatabase().storage, `${this.name}-${this.#lives}`);
    // Members must agree whatever the size of their steps, so one keeps the default.
    const stepSize =
      stepRows === undefined || this.number === 2 ? undefined : { rows: stepRows, bytes: 100 * stepRows };
    const lag = { lags: stepSize !== undefined, lagsUntilMs: holdsEntry ? safetyMs : 0 };
    const rpc = { network, process, mayMisbehave };
    const fatal = (error: unknown): void => this.#fatal(process, error);
    const scope = createScope(this.name, {
      clock: process.clock,
      onFailure: (path, error) => this.#uncaught(process, `${path} failed:`, error),
    });
    const service = createStoreService(
      {
        clock: process.clock,
        entropy: process.entropy,
        secrets: plainSecrets,
        scope,
        telemetry: { ...silentTelemetry, logger: this.#loggerOf(process) },
        disk: createSimDisk(disk),
        compression: noCompression,
        rpcServer: createSimRpcServer(rpc),
        rpcClient: createSimRpcClient(rpc),
        netProbe: createSimNetProbe(rpc),
        httpServer: { listen: () => Promise.reject(new Error("no HTTP here")) },
        readFile: (path) => (path === addressesFile ? (this.#parts.addresses?.file ?? "") : ""),
        createSelfSigned: async () => ({ certificate: "", key: "" }),
        lockDirectory: () => Promise.resolve(),
        openStorage: async () => {
          const database = this.machine.openDatabase();
          return withIndexDamage(createSimStorage(disk, database.storage, lag), () => database.damagedRow);
        },
        repair: {
          writeNow: ({ path, text: content }) => {
            if (this.weather.full) throw new AppError("disk.full", "no space left on device");
            if (this.weather.failSyncs) throw new AppError("disk.sync", "fdatasync: input/output error");
            if (process.alive) this.disk.put(path, utf8(content));
          },
          restart: () => this.#restart(process, 5 + prng.fork("restart").float() * 100),
          mountPointOf: () => "/",
        },
        openEventBus: () => this.#parts.openEventBus(process),
        fatal,
        removed: () => this.#removed(process),
        simulation: {
          raft: {
            snapshotCatchupEntries: context.options.catchupEntries,
            walSegmentBytes: context.options.walSegmentBytes,
          },
          stepSize,
          observe: (node) => {
            if (process !== this.#process || !process.alive) return;
            this.node = node;
            node.group.onHealth((health) => context.count(`member ${health}`));
            ledger.observe(this.name, node, { mayBeDamaged: !this.sound });
            if (context.options.cutsTransfers === true)
              disturbTransfers({ context, network, prng: prng.fork("transfers") }, this, node.state);
            if (holdsEntry) checkRenewalWaits(context, this.name, node);
          },
        },
      },
      configOf(context, this),
    );
    service.start().then(
      () => {
        if (process !== this.#process || this.state !== "starting") return;
        this.#service = service;
        this.state = "up";
        this.#served();
      },
      (error: unknown) => this.#fatal(process, error),
    );
  }

  #served(): void {
    const id = this.node?.options.raft.memberId;
    const hasNewId = this.#id !== undefined && id !== this.#id;
    if (hasNewId && !this.takesOver && !this.damage.explainsNewId)
      this.#parts.context.violation(`${this.name} has given up its ID, though its WAL was sound`);
    this.#id = id;
    this.hasServed = true;
    this.damage.served({ hasNewId });
  }

  /** Follows the member's repairs, each of which must have a reason. */
  #loggerOf(process: SimProcess): Logger {
    const { context } = this.#parts;
    const logger: Logger = {
      with: () => logger,
      log: (level, message, fields = {}) => {
        if (!process.alive || level === "debug" || level === "info") return;
        const { kind, cause, waitsFor, do: advice } = fields as Readonly<Record<string, string | undefined>>;
        context.story(
          `${this.name}: ${[message, kind, cause && messageOf(cause), waitsFor].filter(Boolean).join(": ")}`,
        );
        if (advice !== undefined) this.advice.add(advice);
        if (message === "repaired this member") {
          context.count(`repaired ${kind}`);
          this.advice.clear();
        }
        if (/^repair(ing|ed) this member$/.test(message)) this.isRepairing = message.startsWith("repairing");
        const isBeginning = message === "repairing this member" || message.includes("restarts to repair");
        if (isBeginning && this.belongs && !this.damage.explainsRepair)
          context.violation(`${this.name} repairs itself, though nothing was damaged: ${cause}`);
      },
    };
    return logger;
  }

  /** The process ends in this instant, and starts again unless a fault has started or stopped it meanwhile. */
  #restart(process: SimProcess, delayMs: number): void {
    if (process !== this.#process || !process.alive) return;
    this.kill();
    this.#parts.context.scheduler.schedule(delayMs, 7, () => process === this.#process && this.start());
  }

  /** An error that nothing handles ends a real process. Only its own damage may do that. Here the rest of a turn runs after the end. */
  #uncaught(process: SimProcess, where: string, error: unknown): void {
    if (!process.alive) return;
    if (error instanceof DamageError) this.#fatal(process, error);
    else this.#parts.context.violation(`${this.name}: ${where} ${describe(error)}`);
  }

  /** The operator replaces its disk. */
  #wearOut(): void {
    this.lost = true;
    this.damage.add({ loss: "raft", lasts: () => true });
  }

  /** The member has learned that it was removed. */
  #removed(process: SimProcess): void {
    if (process !== this.#process || !process.alive) return;
    const { context } = this.#parts;
    if (this.belongs && !this.lost) return context.violation(`${this.name} believes that it was removed`);
    context.count("member left");
    context.scheduler.schedule(0, 7, () => process === this.#process && this.kill());
  }

  /** The process ends by itself: allowed when its disk was made to fail or to lie, a bug otherwise. */
  #fatal(process: SimProcess, error: unknown): void {
    if (process !== this.#process || !process.alive) return;
    const { context } = this.#parts;
    const code = (error as { readonly code?: string }).code ?? "";
    const isWornOut = code === "store.disk-failing" && this.damage.count >= damagesOfFailingDisk;
    const damaged = isWornOut || (this.damage.explainsRepair && damageCodes.test(code));
    const excused = code === "disk.sync" || code === "disk.full" || this.lost || !this.belongs;
    const isRefused = this.takesOver && code === "store.cannot-take-over";
    if (!damaged && !excused && !isRefused && !(this.joins !== undefined && code === "store.cannot-join"))
      return context.violation(`${this.name} ended itself: ${describe(error)}`);
    context.story(`${this.name} ends itself: ${messageOf(error)}`);
    context.count(`ended itself: ${code}`);
    if (isWornOut) this.#wearOut();
    if (damaged) {
      this.advice.add(messageOf(error));
      return this.#restart(process, 500);
    }
    // Deferred, so that the rest of this turn does not see a half-dead process.
    context.scheduler.schedule(0, 7, () => process === this.#process && this.kill());
    // Its supervisor starts it again.
    context.scheduler.schedule(500, 7, () => process === this.#process && this.start());
  }
}

/** Plain-text passwords. */
const plainSecrets: StoreWorld["secrets"] = {
  sha256: () => createHash("sha256"),
  hashPassword: (password) => Promise.resolve(utf8(`hash of ${password}`)),
  passwordMatches: (password, hash) => Promise.resolve(text(hash) === `hash of ${password}`),
  tokenSigner: unused,
  certificateEndsMs: unused,
  isPair: unused,
};

function unused(): never {
  throw new Error("no signed tokens and certificates here");
}

/** Frames between members that hold only Raft messages: the protocol expects any of them to be lost or late. */
function mayMisbehave(path: string, bytes: Uint8Array): boolean {
  if (path !== raftpb.Transport.Exchange.path) return false;
  const { greeting, messages } = raftpb.Frame.decode(bytes);
  return (
    greeting === undefined &&
    messages.every((message) => message.proposals === undefined && message.answers === undefined)
  );
}

function configOf(context: SimContext, { name, joins, peerUrl, isReplica, takesOver }: Member): StoreConfig {
  const { options } = context;
  const first = Array.from({ length: options.members }, (_, i) => `s${i + 1}`);
  const names = joins === undefined ? first : [name, ...joins.map((member) => member.name)];
  const parsed = parseStoreConfig(
    [
      ["--name", name],
      ["--data-dir", `/${name}`],
      ["--listen-client-urls", `http://${name}:${clientPort}`],
      ["--advertise-client-urls", `http://${name}:${clientPort}`],
      ["--listen-peer-urls", peerUrl],
      ["--initial-advertise-peer-urls", peerUrl],
      options.moves === true ? ["--peer-addresses-file", addressesFile] : [],
      ["--initial-cluster", names.map((member) => `${member}=http://${member}:${peerPort}`).join(",")],
      ["--heartbeat-interval", String(options.heartbeatMs)],
      ["--election-timeout", String(options.electionMs)],
      ["--snapshot-count", String(options.snapshotCount)],
      ["--experimental-watch-progress-notify-interval", "1s"],
      ["--event-log-servers", "nats://bus:4222"],
      ["--initial-cluster-state", joins === undefined ? "new" : "existing"],
      ["--quota-backend-bytes", String(options.quotaBytes === 0 ? -1 : options.quotaBytes)],
      archiveFlags(options),
      // A replica must not heed this flag.
      isReplica ? ["--auto-promote"] : [],
      takesOver ? ["--take-over"] : [],
    ].flat(),
    {},
  );
  if (!parsed.ok) throw new Error(parsed.problems.join("; "));
  return parsed.config;
}

function describe(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
