// A store in use: its machines and backups, the history that clients are pointed at, and those clients. It does the
// routine work between two disasters, and checks the clients' view. `operator.ts` has the disasters and the recoveries.
import { must } from "@keelson/base";
import { etcdserverpb, storepb } from "@keelson/wire";
import { type Consumer, FeedConsumer, Watcher } from "./consumers.ts";
import { callOptions, describeContents, isSame, patienceMs, pollMs, repeated } from "./contents.ts";
import { type Copy, History, type State } from "./history.ts";
import { type Failure, type Launch, machineNumbers, type RecoveryFlag, type Site, sleep } from "./site.ts";
import { check, type Run, Violation } from "./verdict.ts";

const { Cluster, Maintenance } = etcdserverpb;

const keys = ["a", "b", "c", "d", "e", "f"];
/** A replica records once a second that it has caught up. */
const replicaCatchUpMs = 1_500;

export type Member = Copy & { readonly launch: Launch };
export type Backup = Copy & { readonly snapshot: string };

export class Deployment {
  readonly site: Site;
  readonly run: Run;
  /** By machine: what its data directory holds. */
  readonly members = new Map<number, Member>();
  readonly backups: Backup[] = [];
  current: History;
  histories = 0;
  /** One consumer of each kind stays connected. The others come back now and then. */
  readonly #connected: readonly Consumer[];
  readonly #occasional: readonly Consumer[];
  #highestToken = 0;
  /** After a restore without a bump, two histories have keys of the same revisions for good. */
  #hasReusedRevisions = false;

  constructor(site: Site, run: Run, voters: readonly number[]) {
    this.site = site;
    this.run = run;
    this.#connected = [new FeedConsumer("feed-1", site, run), new Watcher("watcher-1", site, run)];
    this.#occasional = [2, 3].flatMap((number) => [
      new FeedConsumer(`feed-${number}`, site, run),
      new Watcher(`watcher-${number}`, site, run),
    ]);
    this.current = this.beginHistory(voters, { contents: new Map(), revision: 1 });
    for (const machine of voters) this.start(machine);
  }

  /** The members of the current history that run. */
  get running(): readonly number[] {
    return this.current.members.filter((machine) => this.site.isRunning(machine));
  }

  member(machine: number): Member {
    return must(this.members.get(machine), "the machine has data");
  }

  /** Records that these machines begin a new history, and makes it the current one. */
  beginHistory(voters: readonly number[], first: State, parent?: History): History {
    const history = new History(this.site, { name: `h${++this.histories}`, voters, first, parent });
    for (const machine of voters) {
      const launch = this.members.get(machine)?.launch ?? { cluster: voters, state: "new" };
      this.members.set(machine, { history, position: 0, launch });
    }
    this.current = history;
    return history;
  }

  start(machine: number, flag?: RecoveryFlag): void {
    this.site.start(machine, this.member(machine).launch, flag);
  }

  /** Waits until a member that was started answers clients, or has ended itself. */
  async outcomeOf(machine: number): Promise<Failure | undefined> {
    const { site } = this;
    const askStatus = (): Promise<unknown> =>
      site.isRunning(machine) ? site.channel(machine).unary(Maintenance.Status, {}, callOptions) : Promise.resolve();
    await repeated(site, machine, askStatus).catch((error: unknown) => {
      if (site.isRunning(machine)) throw error;
    });
    return site.failureOf(machine);
  }

  async wipe(machine: number): Promise<void> {
    await this.site.wipe(machine);
    this.members.delete(machine);
  }

  /** A machine outside the current history. Those without data come first. */
  spareMachine(): number {
    const spare = machineNumbers.filter((machine) => !this.current.members.includes(machine));
    const empty = spare.filter((machine) => !this.members.has(machine));
    return this.run.prng.pick(empty.length > 0 && this.run.prng.chance(0.7) ? empty : spare);
  }

  async addMember(kind: "voter" | "replica"): Promise<void> {
    const { site, current } = this;
    const machine = this.spareMachine();
    const voter = must(current.voters[0], "a store has a voter");
    const channel = site.channel(voter);
    const url = site.peerUrl(machine);
    this.run.story(`m${machine} joins ${current.name} as a ${kind}`);
    await this.wipe(machine);
    const { ID } = await repeated(site, voter, async () => {
      for (;;) {
        const { members } = await channel.unary(Cluster.MemberList, { linearizable: true }, callOptions);
        const added = members.find(({ peerURLs }) => peerURLs.includes(url));
        if (added !== undefined) return added;
        if (kind === "replica") await channel.unary(storepb.Replicas.Add, { peerUrls: [url] }, callOptions);
        else await channel.unary(Cluster.MemberAdd, { peerURLs: [url], isLearner: true }, callOptions);
      }
    });
    const launch = { cluster: [...current.members, machine], state: "existing" } as const;
    this.members.set(machine, { history: current, position: 0, launch });
    (kind === "voter" ? current.voters : current.replicas).push(machine);
    this.start(machine);
    if (kind === "voter")
      await repeated(site, machine, () => channel.unary(Cluster.MemberPromote, { ID }, callOptions));
    await this.checkMember(machine);
    if (kind === "replica") await this.letReplicasRecord();
  }

  async letReplicasRecord(): Promise<void> {
    const replicas = this.current.replicas.filter((machine) => this.site.isRunning(machine));
    if (replicas.length > 0) await sleep(this.site, replicaCatchUpMs);
  }

  /** Removes a member that has never been part of the current history, although its flags name it. */
  async removeMember(machine: number): Promise<void> {
    const { site } = this;
    const voter = must(this.current.voters[0], "a store has a voter");
    const channel = site.channel(voter);
    await repeated(site, voter, async () => {
      const { members } = await channel.unary(Cluster.MemberList, { linearizable: true }, callOptions);
      const ID = members.find(({ peerURLs }) => peerURLs.includes(site.peerUrl(machine)))?.ID;
      if (ID !== undefined) await channel.unary(Cluster.MemberRemove, { ID }, callOptions);
    });
  }

  /** Writes, takes the lock, and then checks every member and some of the consumers. */
  async work(): Promise<void> {
    const { prng } = this.run;
    const { current } = this;
    const writes = 1 + prng.below(8);
    for (let i = 0; i < writes; i++) {
      const machine = prng.pick(this.running);
      if (prng.chance(0.25)) await current.delete(machine, prng.pick(keys));
      else await current.put(machine, prng.pick(keys));
    }
    const token = await current.takeLock(prng.pick(this.running));
    this.run.story(`${current.name} has ${describeContents(current.contents)} at revision ${token}`);
    const highest = this.#highestToken;
    this.#highestToken = token;
    for (const machine of this.running) await this.checkMember(machine);
    const fallen = new Violation("revisions", `a fencing token fell from ${highest} to ${token}`);
    await this.checkConsumers(token > highest ? [] : [fallen]);
  }

  async saveBackup(): Promise<void> {
    const { current } = this;
    const machine = this.run.prng.pick(this.running);
    await this.checkMember(machine);
    const snapshot = await this.site.saveSnapshot(await current.snapshot(machine));
    this.backups.push({ history: current, position: current.position, snapshot });
    this.run.story(`${snapshot} is saved`);
  }

  /** Resolves with the member's revision. */
  async checkMember(machine: number): Promise<number> {
    const member = this.member(machine);
    const revision = await member.history.checkContents(machine);
    member.position = member.history.position;
    return revision;
  }

  /** Points the consumers that stay connected at the current history. */
  connectConsumers(): void {
    for (const consumer of this.#connected) consumer.connect(this.running);
  }

  /** What an operator does when a command says that revisions will repeat. The feed's consumers need no restart. */
  restartEtcdClients(): void {
    this.#highestToken = 0;
    this.#hasReusedRevisions = true;
    for (const watcher of this.#watchers) watcher.forget();
  }

  excuseRevision(revision: number): void {
    for (const watcher of this.#watchers) watcher.ambiguousRevisions.add(revision);
  }

  /** Before a recovery, which may bring back the keys of the history whose revisions were used again. */
  excuseReusedRevisions(): void {
    if (this.#hasReusedRevisions) for (const watcher of this.#watchers) watcher.forgetChanges();
  }

  /** Throws all that it finds together with `found`, so that one observer's finding does not hide another's. */
  async checkConsumers(found: readonly Error[] = []): Promise<void> {
    const back = this.#occasional.filter(() => this.run.prng.chance(0.5));
    for (const consumer of back) consumer.connect(this.running);
    const revision = await this.checkMember(this.run.prng.pick(this.running));
    const checks = [...this.#connected, ...back].map((consumer) => this.#awaitMirror(consumer, revision));
    const errors = [...found, ...(await Promise.all(checks)).filter((error) => error !== undefined)];
    if (errors.length > 0) throw new AggregateError(errors, errors.map(({ message }) => message).join("\n"));
    for (const consumer of back) consumer.disconnect();
  }

  /** Checks that no member has ended itself, except one of an earlier history that has learned of a later one. */
  checkNoCrash(): void {
    for (const [machine, { history }] of this.members) {
      const failure = this.site.failureOf(machine);
      if (failure === undefined) continue;
      const isSuperseded = history !== this.current && ["store.superseded", "removed"].includes(failure.code);
      check(isSuperseded, "separation", `m${machine} of ${history.name} ended itself: ${failure.message}`);
      this.run.count("an old member was superseded");
    }
  }

  close(): void {
    for (const consumer of this.#consumers) consumer.disconnect();
  }

  get #watchers(): readonly Watcher[] {
    return this.#consumers.filter((consumer) => consumer instanceof Watcher);
  }

  get #consumers(): readonly Consumer[] {
    return [...this.#connected, ...this.#occasional];
  }

  /** Resolves with what is wrong if the consumer does not come to equal the store. */
  async #awaitMirror(consumer: Consumer, revision: number): Promise<Error | undefined> {
    const { site, current } = this;
    const deadlineMs = site.clock.monoMs() + patienceMs;
    while (consumer.failure === undefined) {
      if (consumer.revision === revision && isSame(consumer.mirror, current.contents)) {
        this.run.count("mirrors checked");
        return undefined;
      }
      if (site.clock.monoMs() > deadlineMs) {
        const has = `${consumer.name} has ${describeContents(consumer.mirror)} at revision ${consumer.revision}`;
        const expected = `${current.name} has ${describeContents(current.contents)} at ${revision}`;
        return new Violation("mirror", `${has}, and ${expected}`);
      }
      await sleep(site, pollMs);
    }
    return consumer.failure;
  }
}
