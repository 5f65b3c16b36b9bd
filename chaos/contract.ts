// What a scenario is and what it may do: data for the list, and one function that injects the faults while traffic
// runs. The runner starts the cluster, the traffic, the checkers and the report around it.
import type { Prng } from "@keelson/base";
import type { ChartMark } from "@keelson/operator-chaos";
import type { Mirror } from "./checkers/mirrors.ts";
import type { ApplicationCluster } from "./cluster/application-cluster.ts";
import type { FailoverCluster } from "./cluster/failover-cluster.ts";
import type { FeedPipeline } from "./cluster/feed-pipeline.ts";
import type { MachinesCluster } from "./cluster/machines-cluster.ts";
import type { NodesCluster } from "./cluster/nodes-cluster.ts";
import type { StoreCluster, StoreClusterOptions } from "./cluster/store-cluster.ts";
import type { WholeCluster } from "./cluster/whole-cluster.ts";
import type { ApiCaller } from "./traffic/api-caller.ts";
import type { PathGroup, Separation } from "./traffic/application-clients.ts";
import type { FeedWriter } from "./traffic/feed-writer.ts";
import type { StoreAccess } from "./traffic/history.ts";
import type { ObjectLoad, ObjectTraffic } from "./traffic/objects.ts";
import type { PodProbe } from "./traffic/pod-probe.ts";
import type { StoreTraffic, StoreTrafficOptions } from "./traffic/store-clients.ts";

export type Mark = ChartMark;

export type Violation = { readonly checker: string; readonly text: string };

/** How long the system was unavailable after a fault, or after the repair that it needed. */
export type Recovery = {
  readonly label: string;
  readonly ms: number;
  /** Replaces the scenario's objective for this recovery. */
  readonly objectiveMs?: number | undefined;
};

/** What every scenario can do. All times are monotonic milliseconds. */
export type Stage = {
  readonly prng: Prng;
  /** Length of the fault phase that was asked for; a scenario repeats its fault as often as fits. */
  readonly seconds: number;
  sleep(ms: number): Promise<void>;
  note(label: string): void;
  /** Marks a fault and runs it. What the scenario is to recover from is measured from here when `measured`. */
  fault(label: string, act: () => unknown, measured?: "gap" | "first" | "not"): Promise<void>;
  /** Marks the end of a fault. `first`: recovery counts from here to the first response after it. */
  heal(label: string, act: () => unknown, measured?: "gap" | "first" | "not"): Promise<void>;
  /** A recovery that the scenario measured itself, with its own objective if that differs from the scenario's. */
  recovered(label: string, ms: number, objectiveMs?: number): void;
  violation(checker: string, text: string): void;
  /** Asked once after each round: true while there is time for another of about `roundMs`. */
  timeFor(roundMs: number): boolean;
};

export type StoreStage = Stage & { readonly store: StoreCluster; readonly traffic: StoreTraffic };
export type ClusterStage = Stage & {
  readonly cluster: WholeCluster;
  readonly api: ApiCaller;
  readonly objects: ObjectTraffic;
  readonly pods: PodProbe;
};

export type FeedStage = Stage & {
  readonly pipeline: FeedPipeline;
  readonly writer: FeedWriter;
  readonly mirrors: readonly Mirror[];
  /** Pauses the writer until every mirror equals the cluster, and counts the wait as a recovery. A timeout ends the run. */
  settle(after: string): Promise<void>;
  /** Waits for the condition, and resolves with false after a long time. */
  becomes(condition: () => Promise<boolean>): Promise<boolean>;
};

export type NodesStage = Stage & {
  readonly cluster: NodesCluster;
  /** Waits for the condition and counts the wait as a recovery. A timeout is a violation. */
  soon(what: string, condition: () => Promise<boolean>, limitMs?: number): Promise<void>;
};

export type FailoverStage = Stage & {
  readonly cluster: FailoverCluster;
  /** Waits for the condition. A timeout is a violation. */
  soon(what: string, condition: () => Promise<boolean>, limitMs?: number): Promise<void>;
  measured(recovery: Recovery): void;
};

export type MachinesStage = Stage & {
  readonly cluster: MachinesCluster;
  /** Waits for the condition. A timeout is a violation. */
  soon(what: string, condition: () => Promise<boolean>, limitMs?: number): Promise<void>;
};

/** One fault whose effect on the application's clients is measured. */
export type Outage = Separation & {
  /** The report sums up the faults of one kind. */
  readonly kind: string;
  readonly label: string;
  /** Runs when the clients are ready, just before the fault. False: the fault would no longer be the intended one. */
  readonly isIntended?: () => Promise<boolean>;
  readonly begin: () => Promise<void>;
  readonly end: () => Promise<void>;
  /** The fault lasts at least this long, and then until every path has recovered. */
  readonly observeMsMin: number;
  /** The paths that are probed during the fault. */
  readonly paths: PathGroup;
};

export type ApplicationStage = Stage & {
  readonly cluster: ApplicationCluster;
  /**
   * Injects the fault, records a recovery for each path, repairs it, and waits until the cluster is whole. Resolves with false,
   * having injected nothing, if `isIntended` says so.
   */
  measure(outage: Outage): Promise<boolean>;
  /** Adds to a figure of the report. */
  count(name: string, amount: number): void;
};

type Described = {
  readonly name: string;
  /** What is done to the system, one line. */
  readonly fault: string;
  /** What holds besides the invariants of every scenario, one line. */
  readonly invariant: string;
  /**
   * The longest allowed recovery, compared with the worst of a run. Undefined when there is nothing to recover from.
   */
  readonly objectiveMs: number | undefined;
  /** Median allowed, where that is promised too. */
  readonly medianObjectiveMs?: number;
  /** What the objective counts, for the list. */
  readonly objective: string;
  /** Without this, the scenario is skipped. An installed copy leaves out those that need a checkout, and all but `failover` that need root. */
  readonly needs?: "root" | "checkout" | "nats-server";
  /** Fault phase when `--seconds` is not given. */
  readonly seconds: number;
};

export type StoreScenario = Described & {
  readonly starts: "store";
  /** Wraps the store to inject a violation that the checkers must find. Never set in a real scenario. */
  readonly lie?: (truth: StoreAccess) => StoreAccess;
  readonly store?: Partial<StoreClusterOptions>;
  readonly traffic?: Partial<StoreTrafficOptions>;
  readonly run: (stage: StoreStage) => Promise<void>;
};

export type ClusterScenario = Described & {
  readonly starts: "cluster";
  /** `pods`: the recovery is that of new pods being made and bound; `objects`: of acknowledged API writes. */
  readonly measures: "objects" | "replica sets" | "bindings";
  /** Undefined: the usual load on the API servers. */
  readonly load?: ObjectLoad;
  /** The fault must not affect the store: no API write may fail or wait longer than this. */
  readonly writesUnharmedMs?: number;
  readonly run: (stage: ClusterStage) => Promise<void>;
};

/** A small cluster whose change feed is relayed to a NATS cluster, and mirrored from there. */
export type FeedScenario = Described & { readonly starts: "feed"; readonly run: (stage: FeedStage) => Promise<void> };

/** A small cluster with real containers. What runs on its nodes before the fault must run on, and nothing may be left. */
export type NodesScenario = Described & {
  readonly starts: "nodes";
  readonly run: (stage: NodesStage) => Promise<void>;
};

/** Three nodes with real containers, whose pods write to a witness outside the cluster. */
export type FailoverScenario = Described & {
  readonly starts: "failover";
  readonly run: (stage: FailoverStage) => Promise<void>;
};

/** Several machines that make one cluster. At the end all of them are ready nodes. */
export type MachinesScenario = Described & {
  readonly starts: "machines";
  /** `writes`: the longest time without one; `recovery`: how long each thing that is waited for takes. */
  readonly measures: "writes" | "recovery";
  /** The machine that writes continuously. No fault hits it. */
  readonly writer?: string;
  /** Its requests go through machines that fail, so one in flight may fail and be retried. */
  readonly mayFail?: boolean;
  readonly run: (stage: MachinesStage) => Promise<void>;
};

/** Machines with real containers and an application, whose clients are watched. */
export type ApplicationScenario = Described & {
  readonly starts: "application";
  readonly machines: readonly string[];
  /** Whether the fault with this label needs an alert and an incident. By default each does that names a machine. */
  readonly isAlerted?: (label: string) => boolean;
  readonly run: (stage: ApplicationStage) => Promise<void>;
};

export type Scenario =
  | StoreScenario
  | ClusterScenario
  | FeedScenario
  | NodesScenario
  | FailoverScenario
  | MachinesScenario
  | ApplicationScenario;
