// One seed from beginning to end: a cluster under load and faults, then healed, then checked.
import { DamageError } from "@keelson/ports";
import { type DiskCounts, SimBusServers, SimNetwork } from "@keelson/sim";
import type { StoreNode } from "@keelson/service-store/member";
import { pass, runWorld, type WorldResult } from "../run-world.ts";
import { Addresses } from "./addresses.ts";
import { ArchiveClient } from "./archive-client.ts";
import { plainChannels, turnAuthOn } from "./channels.ts";
import { type ArchiveRun, checkArchives, unsettledArchives } from "./check-archive.ts";
import { checkBlackBox } from "./check-blackbox.ts";
import { checkHistory, Replay } from "./check-history.ts";
import { checkWatch } from "./check-watches.ts";
import { Client, clientProcess, type ClientParts, type Operation, sleep } from "./clients.ts";
import { runCompactions } from "./compactions.ts";
import { SimContext } from "./context.ts";
import { Faults } from "./faults.ts";
import { FollowingClient } from "./followers.ts";
import { checkLateLeases, checkLeases, LeaseClient } from "./leases.ts";
import { Ledger } from "./ledger.ts";
import { Member } from "./members.ts";
import { Operator } from "./operator.ts";
import { archiveOf, damageOf, generateOptions, membershipOf, replicaOf, type SimOptions, stepsOf } from "./options.ts";
import { isRepairable } from "./repair-oracle.ts";
import { readCurrentValues, unsweptRows } from "./stored-rows.ts";
import { WatchClient } from "./watchers.ts";

export type SeedResult = WorldResult<SimOptions>;

export type RunOptions = {
  /** Receives the run's log, line by line. */
  readonly tell?: (line: string) => void;
  readonly change?: (options: SimOptions) => SimOptions;
};

/** How long clients go on after healing, and how long beyond that until a write goes through. */
const writingMs = 3_000;
const progressMs = 7_000;
/** Fewer writes than this after the faults say nothing about whether they are answered. */
const writesCheckedMin = 3;
/** How long healed members may take until they all agree and everybody has seen everything. */
const livenessMs = 15_000;
/** What damage adds to both: a round of the scrub, which finds what no request has met, and the repairs. */
const repairMs = 25_000;
/** The typical one-way delay to a replica. */
const replicaDelayMs = 50;
/** Events between two convergence checks. */
const eventsPerCheck = 200;

export function runSeed(seed: number, how: RunOptions = {}): Promise<SeedResult> {
  const generated = {
    ...generateOptions(seed),
    ...archiveOf(seed),
    ...stepsOf(seed),
    ...replicaOf(seed),
    ...damageOf(seed),
    ...membershipOf(seed),
  };
  const options = how.change?.(generated) ?? generated;
  const tell = how.tell ?? (() => undefined);
  return runWorld({
    seed: `run-${seed}`,
    options,
    contextOf: (parts) => new SimContext(options, { ...parts, tell }),
    live,
  });
}

async function live(context: SimContext): Promise<void> {
  const { scheduler, options } = context;
  const world = new StoreWorldUnderTest(context);
  await pass(context, options.safetyMs);
  world.beginLiveness();
  await pass(context, scheduler.nowMs + writingMs);
  await pass(
    context,
    scheduler.nowMs + progressMs + world.repairMs,
    everyFewEvents(() => world.isServing()),
  );
  world.stopWriting();
  await pass(
    context,
    scheduler.nowMs + livenessMs + world.repairMs,
    everyFewEvents(() => world.settled()),
  );
  if (context.violations.length === 0) await world.checkEnd();
  world.count();
}

/** Checking the whole cluster after every event would be too slow. */
function everyFewEvents(look: () => boolean): () => boolean {
  let looks = 0;
  return () => looks++ % eventsPerCheck === 0 && looks > 1 && look();
}

class StoreWorldUnderTest {
  readonly #context: SimContext;
  readonly #network: SimNetwork;
  readonly #bus: SimBusServers;
  readonly #ledger: Ledger;
  readonly #members: readonly Member[];
  readonly #faults: Faults;
  readonly #clients: readonly Client[];
  readonly #watchers: readonly WatchClient[];
  readonly #leases: readonly LeaseClient[];
  readonly #followers: readonly FollowingClient[];
  readonly #compactions: { stop(): void };
  readonly #archive: ArchiveClient | undefined;
  readonly #operator: Operator;
  readonly #history: Operation[] = [];
  readonly #diskCounts: DiskCounts = { syncs: 0, failedSyncs: 0, stalledSyncs: 0, fullWrites: 0, writes: 0 };
  #core: readonly Member[] = [];
  #healedMs = 0;

  constructor(context: SimContext) {
    this.#context = context;
    const { options, prng, scheduler } = context;
    const { delayMs, spikeShare, lossShare, duplicateShare, reorderShare, busChaos } = options;
    this.#network = new SimNetwork(scheduler, prng.fork("network"), {
      delayMs,
      spikeShare,
      spikeMs: 300,
      lossShare,
      duplicateShare,
      reorderShare,
      keepaliveMs: this.#context.options.keepaliveMs,
    });
    this.#bus = new SimBusServers(prng.fork("bus"), {
      lossShare: busChaos / 3,
      duplicateShare: busChaos,
      lateShare: busChaos,
      delayMs: 1,
    });
    this.#ledger = new Ledger(context);
    const places = options.members + 2;
    const parts = {
      context,
      addresses: options.moves === true ? new Addresses(this.#network, prng.fork("addresses"), places) : undefined,
      network: this.#network,
      ledger: this.#ledger,
      diskCounts: this.#diskCounts,
      openEventBus: (process: Parameters<SimBusServers["connect"]>[0]) => this.#bus.connect(process),
    };
    const replicas = options.hasReplica === true ? 1 : 0;
    this.#members = many(options.members + options.spares + replicas, (number) => new Member(parts, number));
    for (const member of this.#members) if (member.belongs) member.start();
    const clientParts: ClientParts = {
      context,
      network: this.#network,
      addresses: this.#members.map(({ clientAddress }) => clientAddress),
      history: this.#history,
    };
    this.#clients = many(options.clients, (number) => new Client(clientParts, number));
    this.#watchers = many(options.watchers, (number) => new WatchClient(clientParts, this.#ledger, number));
    this.#leases = many(options.leases, (number) => new LeaseClient(clientParts, number));
    this.#followers = many(
      options.followers,
      (number) => new FollowingClient(clientParts, this.#bus, this.#ledger, number),
    );
    this.#compactions = runCompactions(clientParts, this.#ledger);
    this.#archive = options.archive && new ArchiveClient(clientParts, this.#ledger, this.#members);
    const operator = new Operator(clientParts, this.#members);
    this.#operator = operator;
    for (const replica of this.#members.filter(({ isReplica }) => isReplica)) {
      this.#network.slowHost(replica.name, replicaDelayMs / delayMs);
      operator.add(replica);
    }
    if (options.auth) this.#turnAuthOn(clientParts);
    this.#faults = new Faults({
      context,
      network: this.#network,
      members: this.#members,
      bus: this.#bus,
      operator,
      ledger: this.#ledger,
    });
  }

  #turnAuthOn(parts: ClientParts): void {
    const process = clientProcess(parts, "a1", 700);
    const prng = parts.context.prng.fork("auth");
    const channels = plainChannels(parts, process);
    const rest = (): Promise<void> => sleep(process, 50 + prng.float() * 100);
    process.wake("work", 50, () => {
      void turnAuthOn(() => prng.pick(channels), rest).then(() => parts.context.count("auth turned on"));
    });
  }

  /** Faults end; a quorum runs for certain, the rest perhaps. */
  beginLiveness(): void {
    const { options, prng, story } = {
      options: this.#context.options,
      prng: this.#context.prng.fork("core"),
      story: this.#context,
    };
    this.#faults.heal();
    this.#healedMs = this.#context.scheduler.nowMs;
    this.#operator.look();
    const well = this.#operator.idle && this.#members.every(({ sound }) => sound);
    const order = this.#members.filter(({ belongs }) => belongs).sort(() => prng.float() - 0.5);
    const voters = order.filter(({ isReplica }) => !isReplica).length;
    const broken = options.leaveMinorityDown && well ? (voters - 1) >> 1 : 0;
    this.#core = order.slice(broken);
    for (const member of order.slice(0, broken)) member.powerLoss();
    for (const member of this.#core) {
      // Only a start reads the WAL.
      if (member.state === "stopping" || (member.isUp && member.damage.has("record", "raft"))) member.kill();
      member.start();
    }
    story.story(`healed; core ${this.#core.map(({ name }) => name).join(" ")}`);
  }

  get repairMs(): number {
    return this.#members.some(({ damage }) => damage.count > 0) ? repairMs : 0;
  }

  stopWriting(): void {
    for (const client of this.#clients) client.stopped = true;
    for (const lease of this.#leases) lease.stopped = true;
    for (const watcher of this.#watchers) watcher.slow = false;
    this.#compactions.stop();
    this.#archive?.audit(this.#core);
  }

  /** Everybody agrees, has seen everything, and no lease is left over. */
  settled(): boolean {
    return this.#unsettled() === undefined;
  }

  #unsettled(): string | undefined {
    this.#operator.look();
    if (!this.#operator.idle) return "the operator is not done";
    const [first] = this.#core;
    for (const member of this.#core) {
      const { node } = member;
      if (node === undefined || !member.isUp) return `${member.name} is not up`;
      const { leader, members, memberId } = node.group.status();
      if (leader === undefined) return `${member.name} knows no leader`;
      if (node.group.health !== "healthy") return `${member.name} is ${node.group.health}`;
      if (member.isReplica !== node.isReplica()) return `${member.name} has the wrong role`;
      const listed = members.find(({ id }) => id === memberId)?.peerUrls.join();
      if (listed !== member.peerUrl) return `${member.name} is listed at ${listed}, not at ${member.peerUrl}`;
      const base = first?.node?.state;
      if (node.state.revision !== this.#ledger.head)
        return `${member.name} is at revision ${node.state.revision} of ${this.#ledger.head}`;
      if (node.state.stateHash !== base?.stateHash) return `${member.name} has another state hash`;
      if (node.state.lineage.id !== base.lineage.id) return `${member.name} has another store ID`;
      const problem = problemOfFiles(member, node);
      if (problem !== undefined) return `${member.name} ${problem}`;
      if (node.state.leases.count > 0)
        return `${node.state.leases.count} leases never ran out: ${describeLeases(node)}`;
    }
    const unfinished = this.#history.find(({ result }) => result === undefined);
    if (unfinished !== undefined) return `${unfinished.id} was never answered`;
    for (const watcher of this.#watchers)
      if (watcher.seen < this.#ledger.head) return `${watcher.name} has seen ${watcher.seen} of ${this.#ledger.head}`;
    for (const follower of this.#followers)
      if (follower.revision < this.#ledger.head)
        return `${follower.name} has ${follower.revision} of ${this.#ledger.head}`;
    const archiveRun = this.#archiveRun();
    return archiveRun && unsettledArchives(archiveRun);
  }

  #archiveRun(): ArchiveRun | undefined {
    return this.#archive && { context: this.#context, client: this.#archive, ledger: this.#ledger, core: this.#core };
  }

  async checkEnd(): Promise<void> {
    const late = this.#unsettled();
    if (late !== undefined) for (const member of this.#core) this.#context.story(member.describe());
    const needsCommand = late !== undefined && !(await isRepairable(this.#members, !this.#operator.idle));
    const replay = new Replay(this.#ledger);
    const stories = this.#leases.flatMap(({ stories: all }) => all);
    const archiveRun = this.#archiveRun();
    const problems = [
      ...checkHistory(this.#history, this.#ledger, replay),
      ...this.#watchers.flatMap((watcher) => checkWatch(watcher, this.#ledger, replay, late === undefined)),
      ...checkBlackBox(this.#history),
      ...checkLeases(stories, this.#ledger),
      ...(archiveRun === undefined ? [] : checkArchives(archiveRun, replay)),
      ...(needsCommand ? this.#checkAdvice() : this.#checkLiveness(late, stories)),
    ];
    for (const problem of problems.slice(0, 10)) this.#context.violation(problem);
  }

  #checkLiveness(late: string | undefined, stories: LeaseClient["stories"]): string[] {
    return [
      ...(this.repairMs > 0 ? [] : checkLateLeases(stories, this.#ledger, this.#healedMs)),
      ...this.#checkProgress(),
      ...(late === undefined ? [] : [`${livenessMs + this.repairMs} ms after the faults ended: ${late}`]),
    ];
  }

  /** Where no repair is possible, a member says what a person can do. */
  #checkAdvice(): string[] {
    this.#context.count("beyond repair");
    const isAdvised = this.#members.some(({ advice }) =>
      /force-new-cluster|restore a backup|delete that key/i.test([...advice].join()),
    );
    return isAdvised ? [] : ["no repair is possible, and no member names a command"];
  }

  /** With a quorum and no faults, writes go through. */
  #checkProgress(): string[] {
    const asked = this.#writesSinceHealed().length;
    return asked < writesCheckedMin || this.isServing()
      ? []
      : [`none of ${asked} writes was answered after the faults had ended`];
  }

  /** Whether a write was answered since the faults ended. */
  isServing(): boolean {
    const noSpace = "etcdserver: mvcc: database space exceeded";
    return this.#writesSinceHealed().some(
      ({ result }) => result?.outcome === "answered" || (result?.outcome === "refused" && result.why.includes(noSpace)),
    );
  }

  #writesSinceHealed() {
    return this.#history.filter(({ asked: { ms }, question }) => ms > this.#healedMs && question.kind !== "range");
  }

  count(): void {
    const { counts } = this.#network;
    for (const [name, value] of Object.entries(counts)) this.#context.count(`net ${name}`, value);
    for (const [name, value] of Object.entries(this.#diskCounts)) this.#context.count(`disk ${name}`, value);
    for (const [name, value] of Object.entries(this.#bus.counts)) this.#context.count(`bus ${name}`, value);
    this.#context.count("revisions", this.#ledger.head);
    this.#context.count("leaders", this.#ledger.terms);
  }
}

function problemOfFiles({ damage, files }: Member, node: StoreNode): string | undefined {
  if (damage.lasting.some(({ mustBeFound }) => mustBeFound === true)) return "has not found its damage";
  const [torn] = files?.torn ?? [];
  if (torn !== undefined) return `keeps the torn file ${torn}`;
  try {
    if (damage.has("value", "database")) readCurrentValues(node);
    const unswept = unsweptRows(node);
    return unswept && `has compacted ${unswept}, and not freed the space`;
  } catch (error) {
    if (!(error instanceof DamageError)) throw error;
    return `cannot be read: ${error.message}`;
  }
}

function describeLeases(node: StoreNode): string {
  const leases = node.state.leases.list().slice(0, 5);
  return `now ${node.clusterTimeMs()}, ${leases.map(({ id, deadlineMs }) => `${id} due ${deadlineMs}`).join(", ")}`;
}

function many<T>(count: number, make: (number: number) => T): T[] {
  return Array.from({ length: count }, (_, i) => make(i + 1));
}
