// Assembles one store member: the state machine, the Raft group and the loops around them. Request handlers use nothing
// else. Start order: the state, the loops that the state machine calls, the Raft group, then whatever needs the group.
// `stop` transfers leadership before it closes anything.
import { type ApplyResult, clusterTimeStamp, DuplicateFilter, type StoreState } from "@keelson/etcd";
import type { StepSize } from "@keelson/mvcc";
import type { Clock, Compression, Disk, Entropy, OrderedStorage, OwnedScope, Sha256, Telemetry } from "@keelson/ports";
import type { Init } from "@keelson/base";
import { etcdserverpb, type storepb } from "@keelson/wire";
import {
  createRaftGroup,
  isReplicaId,
  type PeerChannels,
  type PeerTransport,
  type RaftGroup,
  type RaftGroupConfig,
  type RaftStatus,
} from "@keelson/replication";
import type { ValueRepairs } from "../repair/value-repairs.ts";
import { Admission } from "./admission/admission.ts";
import { createStoreStateMachine } from "./apply-loop.ts";
import { MemberArchive } from "./archive/member-archive.ts";
import type { ArchiveSettings } from "./archive/parts.ts";
import { registerArchiveMetrics } from "./archive/status.ts";
import { createApplyCounter } from "./apply-counters.ts";
import { AuthTokens, type AuthTokenKind } from "./auth-tokens.ts";
import { runAutoCompaction, type AutoCompactionPolicy } from "./auto-compaction.ts";
import { ClusterClock } from "./cluster-clock.ts";
import { CopyExpiry } from "./copy-expiry.ts";
import { hashAt, runCorruptionCheck } from "./corruption-check.ts";
import { DiskAlarm, type DiskSpace } from "./disk-alarm.ts";
import { createEventSource, type MemberEventSource } from "./event-source.ts";
import { LeaderWatch } from "./leader-watch.ts";
import { runLeaseLoop } from "./lease-loop.ts";
import { LeaseRenewals } from "./lease-renewals.ts";
import { requestTimeoutBaseMs } from "./limits.ts";
import { checkBeforeConversion, flushIfItFits, openState } from "./open-state.ts";
import { Proposer } from "./proposer.ts";
import { Quota } from "./quota.ts";
import { ReadBarrier } from "./read-barrier.ts";
import { purgeBeforeStop, runReclaimLoop } from "./reclaim-loop.ts";
import { ResponseHeaders } from "./response-header.ts";
import { SnapshotRoom } from "./snapshot-room.ts";
import { loopErrors, toRpcError } from "./store-errors.ts";
import { registerStoreMetrics } from "./store-metrics.ts";
import { EraseLoop } from "./history-keys.ts";
import { SweepLoop } from "./sweep-loop.ts";
import { purgeTables, runTablePurgeLoop } from "./table-purge-loop.ts";
import { runWalPurgeLoop } from "./wal-purge-loop.ts";
import { WatchHub } from "./watch-hub.ts";

export type StoreNodeOptions = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: OwnedScope;
  readonly telemetry: Telemetry;
  readonly disk: Disk;
  readonly storage: OrderedStorage;
  readonly transport: PeerTransport;
  readonly raft: RaftGroupConfig & { readonly heartbeatMs: number; readonly electionMs: number };
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  /** Bytes of the database beyond which writes are refused; undefined: no limit. */
  readonly quotaBytes: number | undefined;
  /** The file systems of the database and the WAL. */
  readonly disks?: (() => readonly DiskSpace[]) | undefined;
  /** Undefined: the default. Only the simulator sets it. */
  readonly stepSize?: StepSize | undefined;
  /** Without it, a snapshot also brings the files that this member has already. */
  readonly sha256?: (() => Sha256) | undefined;
  readonly progressNotifyMs: number;
  readonly autoCompaction: AutoCompactionPolicy | undefined;
  readonly archive?:
    | { readonly settings: ArchiveSettings; readonly compression: Compression; readonly peers: PeerChannels }
    | undefined;
  readonly authTokens: AuthTokenKind;
  /** Whether the common name of a verified client certificate authenticates a user. */
  readonly certificateUsers: boolean;
  readonly onFatal: (error: unknown) => void;
  /** Without it, a damaged value is fatal like other damage. */
  readonly valueRepairs?: Pick<ValueRepairs, "found" | "tolerating" | "claim" | "hasDamage"> | undefined;
  /** Removes the files that repairs have set aside, because they may have erased values. */
  readonly removeDamagedFiles?: () => Promise<void>;
  /** The cluster has removed this member. */
  readonly onRemoved?: () => void;
};

/** What request handlers work with. */
export interface StoreNode {
  readonly options: StoreNodeOptions;
  readonly state: StoreState;
  readonly group: RaftGroup;
  readonly hub: WatchHub;
  readonly proposer: Proposer;
  readonly barrier: ReadBarrier;
  readonly renewals: LeaseRenewals;
  readonly sweep: SweepLoop;
  readonly erasures: EraseLoop;
  /** Undefined when compacted revisions are not kept. */
  readonly archive: MemberArchive | undefined;
  readonly leaderWatch: LeaderWatch;
  readonly tokens: AuthTokens;
  readonly headers: ResponseHeaders;
  readonly events: MemberEventSource;
  /** Admission control. */
  readonly admission: Admission;
  /** How long a request may wait, in ms. */
  readonly requestTimeoutMs: number;
  /** Random 32 bits. */
  random32(): number;
  /** Estimate of the leader's cluster time, ms: exact on the leader, behind by the delivery time elsewhere. */
  clusterTimeMs(): number;
  /** True for a replica, until an operator promotes it. */
  isReplica(): boolean;
  /** True while the store has no other member. */
  isAlone(): boolean;
  /** True while a CORRUPT alarm is active. */
  corrupt(): boolean;
  /** True while this member's disk is full. */
  diskFull(): boolean;
  /** Why the member cannot catch up; undefined unless its disk has no room for a snapshot. */
  snapshotProblem(): string | undefined;
  /** True while the database exceeds the quota, the disk is full, or a NOSPACE alarm was raised manually. */
  overQuota(): boolean;
  /** Proposes an operation that adds data; refused with NOSPACE while over the quota. */
  proposeGrowth(proposal: Init<storepb.Proposal>): Promise<ApplyResult>;
  stop(): Promise<void>;
}

export async function startStoreNode(options: StoreNodeOptions): Promise<StoreNode> {
  const { clock, scope, telemetry, raft, storage } = options;
  const { metrics, logger } = telemetry;
  const timeoutMs = requestTimeoutBaseMs + 2 * raft.electionMs;
  const random32 = (): number => options.entropy.bytes(4).reduce((value, byte) => value * 256 + byte, 0);
  await checkBeforeConversion(storage, options.disk, raft);
  const onDamage = options.valueRepairs?.found ?? options.onFatal;
  const state = await openState({ ...options, onDamage }, logger);
  await purgeTables(state, options);
  const time = new ClusterClock({ monoMs: () => clock.monoMs(), appliedMs: () => state.clusterTimeMs });
  const proposer = new Proposer({ group: () => group, metrics, maxRequestBytes: options.maxRequestBytes, timeoutMs });
  const sweep = new SweepLoop({ state, storage, scope, clock, metrics });
  const admission = new Admission({ clock, metrics });
  const { turns } = admission;
  const erasures = new EraseLoop(state, { scope, turns });
  const archive =
    options.archive &&
    new MemberArchive({
      ...options,
      ...options.archive,
      state,
      clusterId: raft.clusterId,
      turns,
      diskSpace: () => options.disks?.()[0],
      onReleased: () => sweep.poke(),
    });
  let term = 0;
  let memberCount = 0;
  const headers = new ResponseHeaders({ ...raft, revision: () => state.revision, term: () => term });
  const hub = new WatchHub({ ...options, state, metrics, turns, seed: random32(), header: headers.at });
  const tokens = new AuthTokens({
    clock,
    auth: () => state.auth,
    kind: options.authTokens,
    certificateUsers: options.certificateUsers,
    caughtUp: () => barrier.wait(),
  });
  const countApplied = createApplyCounter(metrics);
  const appliedListeners: (() => void)[] = archive === undefined ? [] : [() => archive.applied()];
  const copyExpiry = new CopyExpiry(state, scope);
  copyExpiry.start();
  const snapshotRoom = new SnapshotRoom({ clock, logger, storage });
  const stateMachine = createStoreStateMachine({
    snapshotRoom,
    copyExpiry,
    state,
    clock,
    metrics,
    storage,
    turns,
    roomBytes: () => admission.roomBytes,
    onForeseen: (results) => proposer.applied(results),
    onApplied: (results) => {
      time.applied();
      hub.publish(results);
      for (const { outcome } of results) {
        if (!outcome.ok) continue;
        countApplied(outcome.value);
        if (outcome.value.op === "auth" && outcome.value.event !== undefined) tokens.handle(outcome.value.event);
      }
      proposer.applied(results);
      sweep.poke();
      erasures.poke();
      copyExpiry.poke();
      snapshotRoom.progressed();
      for (const listener of appliedListeners) listener();
    },
    // No other member may have the compacted revisions that wait for the archive.
    beforeReplace: archive && (() => archive.compactedArchived()),
    onReplaced: () => {
      sweep.poke(); // a copy has the compacted revisions that its sender had not swept
      erasures.restart();
      snapshotRoom.progressed();
      time.applied();
      tokens.handle({ kind: "forget-all" }); // a snapshot does not say which tokens were revoked
      hub.reset();
      for (const listener of appliedListeners) listener();
    },
  });
  const duplicates = new DuplicateFilter(state);
  const group: RaftGroup = await createRaftGroup({
    ...options,
    stateMachine,
    config: raft,
    proposalStamp: (leaderTerm) => clusterTimeStamp(time.stamp(leaderTerm)),
    proposalFilter: (payload, leaderTerm, index) => duplicates.filter(payload, leaderTerm, index),
    hasWatchers: () => hub.hasStreams,
    stateHash: (point) => hashAt(state, point),
  });
  const follow = (status: RaftStatus): void => {
    term = status.term;
    memberCount = status.members.length;
    time.leadership(status.role === "leader" ? term : undefined);
  };
  follow(group.status());
  scope.onStop(group.onStatus(follow));
  sweep.poke();
  erasures.poke();
  const barrier = new ReadBarrier({ group, timeoutMs });
  const { NOSPACE, CORRUPT } = etcdserverpb.AlarmType;
  const raised = (kind: number): boolean => state.alarms.length > 0 && state.alarms.some(({ alarm }) => alarm === kind);
  const quota = new Quota({ clock, state, bytesMax: options.quotaBytes });
  const diskAlarm = new DiskAlarm({
    clock,
    telemetry,
    disks: options.disks ?? (() => []),
    sizes: () => state.sizes(),
    isWaiting: () => group.isWalFull || storage.isFull === true || snapshotRoom.problem !== undefined,
  });
  const overQuota = (): boolean => quota.exceeded || diskAlarm.isRaised || raised(NOSPACE);
  const node: StoreNode = {
    options,
    state,
    group,
    hub,
    proposer,
    barrier,
    sweep,
    erasures,
    archive,
    headers,
    tokens,
    admission,
    random32,
    requestTimeoutMs: timeoutMs,
    isReplica: () => group.isLearner && isReplicaId(raft.memberId),
    isAlone: () => memberCount === 1,
    corrupt: () => raised(CORRUPT),
    diskFull: () => diskAlarm.isRaised,
    snapshotProblem: () => snapshotRoom.problem,
    overQuota,
    renewals: new LeaseRenewals(proposer, clock),
    leaderWatch: new LeaderWatch({ group, clock, scope, electionMs: raft.electionMs }),
    events: createEventSource(
      { state, group, valueRepairs: options.valueRepairs },
      (callback) => void appliedListeners.push(callback),
    ),
    clusterTimeMs: time.now,
    proposeGrowth: (proposal) =>
      overQuota() ? Promise.reject(toRpcError(loopErrors.noSpace)) : proposer.propose(proposal),
    stop: async () => {
      await group.stop();
      await scope.stop();
      await archive?.close();
      purgeBeforeStop(node);
      await flushIfItFits(storage); // otherwise the next start replays the WAL
      await storage.close();
    },
  };
  await startBackgroundWork(node);
  return node;
}

/** Starts the loops that need the Raft group. They end with the member's scope. */
async function startBackgroundWork(node: StoreNode): Promise<void> {
  const { state, group, proposer, barrier, archive, options } = node;
  const { logger, metrics } = options.telemetry;
  registerStoreMetrics(node);
  runLeaseLoop(node);
  runReclaimLoop(node);
  runCorruptionCheck(node);
  const policy = options.autoCompaction;
  const leads = (): boolean => group.isConfirmedLeader();
  if (policy !== undefined)
    runAutoCompaction({ ...options, logger, state, leads, proposer, policy, hasArchive: archive !== undefined });
  runWalPurgeLoop(node);
  runTablePurgeLoop(node);
  if (archive === undefined) return;
  options.scope.onStop(registerArchiveMetrics(metrics, archive));
  const peers = { status: () => group.status(), connect: (id: bigint) => options.archive?.peers.connect(id) };
  await archive.start({ peers, caughtUp: () => barrier.wait(), isOutOfSpace: () => node.overQuota() });
}
