// Disasters, and a tired operator's recoveries from them. The operator picks any machine or backup, however stale, first
// tries commands that do not apply, loses power in the middle, repeats commands, and does what a refusal says.
import { must } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { callOptions, describeContents, isSame, readAll } from "./contents.ts";
import type { Backup, Deployment } from "./deployment.ts";
import type { Copy, History } from "./history.ts";
import { type Failure, machineNumbers, type RecoveryFlag, type Site, sleep } from "./site.ts";
import { check, type Run } from "./verdict.ts";

/** Longer than an election, so that members which return have met. Now and then it covers a check for a successor. */
const meetingMs = 1_500;
const longMeetingMs = 7_000;
/** Nobody begins a recovery sooner after the previous one. It exceeds the error of the machines' clocks. */
const reactionMs = 1_000;

export class Operator {
  readonly #deployment: Deployment;
  readonly #site: Site;
  readonly #run: Run;
  /** The snapshot and the flags of each history that began with a restore. */
  readonly #restores = new Map<History, string>();

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
    this.#site = deployment.site;
    this.#run = deployment.run;
  }

  /** Routine work, a disaster, a recovery, and the return of the machines that were lost. */
  async liveThroughDisaster(): Promise<void> {
    const deployment = this.#deployment;
    const { prng } = this.#run;
    await this.#grow();
    deployment.connectConsumers();
    await deployment.work();
    if (deployment.backups.length === 0 || prng.chance(0.5)) await deployment.saveBackup();
    if (prng.chance(0.3)) await this.#recoverWithoutNeed();
    await this.#letMembersFallBehind();
    await this.#strike();
    deployment.excuseReusedRevisions();
    if (prng.chance(0.3)) await this.#useTheWrongMachine();
    await this.#recover();
    deployment.connectConsumers();
    if (prng.chance(0.5)) await deployment.checkConsumers();
    await deployment.work();
    if (prng.chance(0.3)) await this.#recoverASecondMachine();
    if (prng.chance(0.6)) await this.#letOldMembersReturn();
    deployment.checkNoCrash();
    for (const machine of machineNumbers)
      if (!deployment.current.members.includes(machine)) await this.#site.powerOff(machine);
  }

  async #grow(): Promise<void> {
    const { current } = this.#deployment;
    const { prng } = this.#run;
    const isFirst = this.#deployment.histories === 1;
    if (prng.chance(0.3)) while (current.voters.length < 3) await this.#deployment.addMember("voter");
    for (let i = prng.pick(isFirst ? [0, 1, 2, 2] : [0, 0, 1]); i > 0; i--) await this.#deployment.addMember("replica");
  }

  /** The store has its quorum, so each flag must be refused, and must leave the member as it was. */
  async #recoverWithoutNeed(): Promise<void> {
    const deployment = this.#deployment;
    const { current } = deployment;
    const machine = this.#run.prng.pick(current.members);
    if (current.voters.length === 1 && current.voters.includes(machine)) return;
    const flag = current.replicas.includes(machine) ? this.#anyFlag() : "force-new-cluster";
    const failure = await this.#startWith(machine, flag);
    check(failure !== undefined, "separation", `--${flag} made a second store beside a running one`);
    this.#run.count("refused: the store runs");
    await this.#restart(machine);
    await deployment.checkMember(machine);
  }

  async #letMembersFallBehind(): Promise<void> {
    const { current } = this.#deployment;
    const { prng } = this.#run;
    const voters = current.voters.length === 3 ? [prng.pick(current.voters)] : [];
    const behind = [...voters, ...current.replicas].filter(() => prng.chance(0.6));
    for (const machine of behind) await this.#site.powerOff(machine);
    if (behind.length > 0) this.#run.story(`${namesOf(behind)} fall behind`);
    this.#deployment.connectConsumers();
    await this.#deployment.work();
    if (prng.chance(0.3)) await this.#deployment.saveBackup();
  }

  /** The store loses its quorum in the middle of a write. Members that were behind may be back just too late. */
  async #strike(): Promise<void> {
    const deployment = this.#deployment;
    const { current, running } = deployment;
    const { prng } = this.#run;
    if (prng.chance(0.3)) await deployment.letReplicasRecord();
    current.putUnacknowledged(prng.pick(running), "a");
    await sleep(this.#site, 6 * prng.float());
    await Promise.all(running.map((machine) => this.#site.powerOff(machine)));
    const voters = current.voters.length === 3 ? [prng.pick(current.voters)] : [];
    const survivors = [...voters, ...current.replicas].filter(() => prng.chance(0.4));
    for (const machine of survivors) deployment.start(machine);
    this.#run.story(`${current.name} is lost; still running: ${namesOf(survivors)}`);
    await sleep(this.#site, reactionMs);
  }

  async #useTheWrongMachine(): Promise<void> {
    const deployment = this.#deployment;
    const { prng } = this.#run;
    const machine = prng.pick(machineNumbers);
    if (this.#site.isRunning(machine)) return;
    if (deployment.members.has(machine)) {
      const { snapshot } = prng.pick(deployment.backups);
      const { failure } = await this.#site.restore(machine, { snapshot, cluster: [machine] });
      check(failure?.code === "backup.directory-in-use", "advice", `a restore replaced the data of m${machine}`);
      this.#run.count("refused: the directory is in use");
      return;
    }
    this.#site.start(machine, { cluster: [machine], state: "new" }, "take-over");
    const failure = await deployment.outcomeOf(machine);
    check(failure?.code === "store.cannot-take-over", "success", `m${machine} took over without any data`);
    this.#run.count("refused: no data");
    await deployment.wipe(machine);
  }

  async #recover(): Promise<void> {
    const { members, backups, current } = this.#deployment;
    const { prng } = this.#run;
    const machines = [...members.keys()];
    const replicas = machines.filter((machine) => this.#isReplica(machine));
    const kind = prng.pick(["force", "force", "take-over", "take-over", "restore", "restore"]);
    if (kind === "restore") await this.#restore(prng.pick(backups));
    else if (kind === "take-over" && replicas.length > 0) await this.#goOnAlone(prng.pick(replicas), "take-over");
    else await this.#goOnAlone(prng.pick(prng.chance(0.7) ? current.voters : machines), "force-new-cluster");
  }

  async #goOnAlone(machine: number, flag: RecoveryFlag): Promise<void> {
    const deployment = this.#deployment;
    const { prng } = this.#run;
    const source = deployment.member(machine);
    await this.#tryWithWrongClock(machine, () => this.#startWith(machine, flag));
    for (let cuts = prng.pick([0, 0, 1, 3]); cuts > 0; cuts--) {
      await this.#site.powerOff(machine);
      deployment.start(machine, flag);
      await sleep(this.#site, this.#site.recoveryMs * prng.float());
      if (this.#site.isRunning(machine)) this.#run.count("interrupted");
    }
    const failure = await this.#startWith(machine, flag);
    if (failure !== undefined) return this.#followAdvice(machine, flag, failure);
    this.#run.count(source.history === deployment.current ? flag : `${flag} with an earlier history`);
    await this.#adopt([machine], { history: source.history, position: source.position });
    if (prng.chance(0.3)) {
      await sleep(this.#site, reactionMs);
      const again = await this.#startWith(machine, flag);
      check(again === undefined, "success", `--${flag} cannot be repeated: ${again?.message}`);
      await this.#adopt([machine], deployment.member(machine));
      this.#run.count("repeated");
    }
    if (prng.chance(0.5)) await this.#restart(machine);
  }

  /** Now and then the machine's clock is far behind at the first attempt, which must be refused. */
  async #tryWithWrongClock(machine: number, attempt: () => Promise<Failure | undefined>): Promise<void> {
    if (this.#site.setClock === undefined || !this.#run.prng.chance(0.2)) return;
    this.#site.setClock(machine, false);
    const failure = await attempt();
    this.#site.setClock(machine, true);
    check(failure !== undefined, "revisions", `m${machine} recovered with a clock that is behind`);
    if (failure.code === "store.wrong-clock") this.#run.count("refused: the clock is behind");
  }

  /** Does what the refusal says. The recovery must then have the newest data of all members that were within reach. */
  async #followAdvice(machine: number, flag: RecoveryFlag, { code, message }: Failure): Promise<void> {
    const deployment = this.#deployment;
    check(code === "store.not-alone" || code === "store.cannot-take-over", "success", `--${flag} failed: ${message}`);
    this.#run.count(`followed the advice of ${code}`);
    const { history } = deployment.member(machine);
    const inReach = [...deployment.members]
      .filter(([other, member]) => member.history === history && (other === machine || this.#site.isRunning(other)))
      .map(([other]) => other);
    const newest = Math.max(...inReach.map((other) => deployment.member(other).position));
    if (!message.includes("another member of the cluster answers")) {
      // The replica is told to start without the flag, or to restore a backup.
      await this.#restart(machine);
      return this.#restore(must(deployment.backups.at(-1), "there is a backup"));
    }
    const chosen = message.includes("highest Raft index") ? await this.#highestRaftIndex(machine, inReach) : machine;
    for (const other of inReach) await this.#site.powerOff(other);
    const failure = await this.#startWith(chosen, flag);
    check(failure === undefined, "advice", `the advice led to another refusal: ${failure?.message}`);
    const position = await this.#adopt([chosen], deployment.member(chosen));
    check(position >= newest, "advice", `"${message}" led to state ${position}, although a member had state ${newest}`);
  }

  /** As `etcdctl endpoint status` shows it. */
  async #highestRaftIndex(refused: number, machines: readonly number[]): Promise<number> {
    this.#deployment.start(refused);
    const indexes: number[] = [];
    for (const machine of machines) {
      await this.#deployment.outcomeOf(machine);
      const status = await this.#site.channel(machine).unary(etcdserverpb.Maintenance.Status, {}, callOptions);
      indexes.push(Number(status.raftIndex));
    }
    return must(machines[indexes.indexOf(Math.max(...indexes))], "a machine has the highest index");
  }

  async #restore(backup: Backup): Promise<void> {
    const deployment = this.#deployment;
    const { prng } = this.#run;
    const { snapshot } = backup;
    // With the flags of the first cluster. Its third member may come back with its old data instead of being restored.
    const cluster = prng.chance(0.4) ? [1, 2, 3] : [prng.pick(machineNumbers)];
    const restored = cluster.length === 3 && prng.chance(0.5) ? [1, 2] : cluster;
    const bumpRevision = prng.chance(0.2) ? 0 : undefined;
    const kind = `restore of ${cluster.length}${bumpRevision === 0 ? " without a bump" : ""}`;
    this.#run.story(`${kind}: ${snapshot} on ${namesOf(restored)}`);
    for (const machine of machineNumbers) await this.#site.powerOff(machine);
    for (const machine of restored) {
      const restore = async (): Promise<Failure | undefined> => {
        await deployment.wipe(machine);
        return (await this.#site.restore(machine, { snapshot, cluster, bumpRevision })).failure;
      };
      if (bumpRevision === undefined) await this.#tryWithWrongClock(machine, restore);
      const failure = await restore();
      check(failure === undefined, "success", `the restore failed: ${failure?.message}`);
    }
    if (bumpRevision === 0) deployment.restartEtcdClients();
    for (const machine of restored) {
      deployment.members.set(machine, { ...backup, launch: { cluster, state: "new" } });
      deployment.start(machine);
    }
    this.#run.count(kind);
    await this.#adopt(restored, backup);
    this.#restores.set(deployment.current, JSON.stringify({ snapshot, cluster, bumpRevision }));
    if (restored.length < cluster.length) await this.#meetAndRemove(3);
  }

  /** The machine was not restored, but the restored members expect a peer at its address. */
  async #meetAndRemove(machine: number): Promise<void> {
    const deployment = this.#deployment;
    if (deployment.members.has(machine)) {
      this.#run.story(`m${machine} starts with its old data`);
      this.#run.count("a member was not restored");
      deployment.start(machine);
      await sleep(this.#site, meetingMs);
      if (this.#restores.get(deployment.member(machine).history) === this.#restores.get(deployment.current))
        await this.#restartWithout(machine);
      deployment.checkNoCrash();
      await this.#site.powerOff(machine);
    }
    await deployment.removeMember(machine);
  }

  /** A member of an identical restore has the same cluster ID, and stops its peers. Their advice must lose nothing. */
  async #restartWithout(oldMachine: number): Promise<void> {
    const { voters } = this.#deployment.current;
    await this.#site.powerOff(oldMachine);
    for (const machine of voters) {
      if (this.#site.failureOf(machine)?.message.includes("stop each member that was not restored") !== true) continue;
      this.#run.count("followed the advice of raft.other-directory");
      await this.#restart(machine);
    }
    for (const machine of voters) await this.#deployment.checkMember(machine);
  }

  /** Checks the result of a recovery from `source`, and makes it the current history. Resolves with its position there. */
  async #adopt(voters: readonly number[], source: Copy): Promise<number> {
    const machine = must(voters[0], "a store has a voter");
    const { history: parent, position: known } = source;
    const first = await readAll(this.#site, machine);
    const position = parent.positionOf(first.contents, machine);
    const found = `after the recovery m${machine} has ${describeContents(first.contents)}`;
    check(position >= 0, "separation", `${found}, which ${parent.name} never had`);
    check(
      position >= known,
      "success",
      `${found}, which is state ${position} of ${parent.name}; it had state ${known}`,
    );
    const history = this.#deployment.beginHistory(voters, first, parent);
    this.#run.story(`${history.name} begins at revision ${first.revision} with state ${position} of ${parent.name}`);
    if (position < parent.position - 1) this.#run.count("lost writes");
    await history.checkLease(machine);
    // A put and a delete lead back to the same contents, so the member may have stopped before them.
    const earliest = parent.states.findIndex(({ contents }, at) => at === position || isSame(contents, first.contents));
    const past = must(parent.states[this.#run.prng.below(earliest + 1)], "the position is in range");
    if (await history.checkPast(machine, past)) this.#run.count("past states checked");
    return position;
  }

  /** The same recovery on a second machine would make two stores, each of which grants the lock. */
  async #recoverASecondMachine(): Promise<void> {
    const deployment = this.#deployment;
    const { current } = deployment;
    const isSibling = ({ history, position }: Copy): boolean =>
      position > 0 && history === current.parent && history.members.some((other) => current.voters.includes(other));
    const [machine] = [...deployment.members].filter(([, member]) => isSibling(member)).map(([other]) => other);
    // A member that joined later may be unknown to one that was behind, but those before it are in its own flags.
    if (machine === undefined || !deployment.member(machine).launch.cluster.some((one) => current.voters.includes(one)))
      return;
    const flag = this.#isReplica(machine) ? "take-over" : "force-new-cluster";
    const failure = await this.#startWith(machine, flag);
    check(failure !== undefined, "separation", `--${flag} made a second store beside the recovered one`);
    this.#run.count("refused: already recovered");
    await this.#restart(machine);
  }

  /** They may form their old store again. It must keep its own data, and so must the new one. */
  async #letOldMembersReturn(): Promise<void> {
    const deployment = this.#deployment;
    const { prng } = this.#run;
    const old = [...deployment.members].filter(([, { history }]) => history !== deployment.current);
    if (old.length === 0) return;
    const { history } = prng.pick(old)[1];
    const back = old.filter(([, member]) => member.history === history && prng.chance(0.8)).map(([machine]) => machine);
    this.#run.story(`${namesOf(back)} of ${history.name} return`);
    for (const machine of back) if (!this.#site.isRunning(machine)) deployment.start(machine);
    await sleep(this.#site, prng.chance(0.2) ? longMeetingMs : meetingMs);
    deployment.checkNoCrash();
    const voters = this.#runningVoters(history);
    if (2 * voters.length > history.voters.length) {
      const machine = prng.pick(voters);
      const { position } = history;
      await deployment.checkMember(machine);
      const hasDroppedWrite = history.position < position;
      const revision = await history.put(machine, "b");
      // A member that went on alone may have kept that write, with the revision that the old store has now given to another.
      if (hasDroppedWrite || history.wasImported) deployment.excuseRevision(revision);
      this.#run.count("an old store ran beside the new one");
    }
    await deployment.work();
  }

  #runningVoters(history: History): readonly number[] {
    const { members } = this.#deployment;
    return history.voters.filter((one) => members.get(one)?.history === history && this.#site.isRunning(one));
  }

  #isReplica(machine: number): boolean {
    return this.#deployment.member(machine).history.replicas.includes(machine);
  }

  #anyFlag(): RecoveryFlag {
    return this.#run.prng.pick(["force-new-cluster", "take-over"]);
  }

  async #startWith(machine: number, flag: RecoveryFlag): Promise<Failure | undefined> {
    await this.#site.powerOff(machine);
    this.#deployment.start(machine, flag);
    const failure = await this.#deployment.outcomeOf(machine);
    this.#run.story(`--${flag} on m${machine}: ${failure?.message ?? "it serves"}`);
    return failure;
  }

  async #restart(machine: number): Promise<void> {
    await this.#site.powerOff(machine);
    this.#deployment.start(machine);
    const failure = await this.#deployment.outcomeOf(machine);
    check(failure === undefined, "success", `m${machine} does not start without the flag: ${failure?.message}`);
  }
}

function namesOf(machines: readonly number[]): string {
  return machines.map((machine) => `m${machine}`).join(", ") || "none";
}
