// What a supervisor reports on its control socket: the contract of `keelson up --json` and `keelson status --json`.
// Roles and revisions come from each process' own metrics.
import { labelValuesOf, sampleOf } from "./metrics-text.ts";
import { httpGet } from "./probes.ts";
import type { ProcessSpec, ProcessState } from "./process-spec.ts";

export type Role = "leader" | "standby" | "follower" | "replica" | "";

export type ProcessReport = ProcessState & {
  readonly role: Role;
  /** The store revision that the process has reached, if it follows the store. */
  readonly revision: number | undefined;
  /** How far a replica of the store is behind. Absent until it has caught up for the first time. */
  readonly lagMs?: number;
  /** What the process finds wrong. Each begins with the name of the process. */
  readonly warnings?: readonly string[];
};

export type ClusterReport = {
  readonly dataDir: string;
  readonly kubeconfig: string | undefined;
  readonly server: string | undefined;
  /** With the key that grants the administrator's rights. Only a local cluster has one. */
  readonly dashboard?: string | undefined;
  readonly apiservers: readonly string[];
  readonly store: {
    readonly endpoints: readonly string[];
    readonly ca: string | undefined;
    readonly cert: string | undefined;
    readonly key: string | undefined;
  };
  readonly nats: { readonly servers: readonly string[] };
  readonly processes: readonly ProcessReport[];
  readonly members: readonly MemberReport[];
  readonly nodes: readonly NodeReport[];
  /** An image that every node has, and the port on which it answers with its pod's name; only with real containers. */
  readonly sample?: { readonly image: string; readonly port: number };
  readonly warnings: readonly string[];
  /** The location of the continuous backup, and what its last check of itself found. */
  readonly backup?: string | undefined;
  /** Only a control plane of a cluster with a floating IP has it. */
  readonly floatingIp?: { readonly address: string; readonly isHeld: boolean } | undefined;
};

export type NodeReport = {
  readonly name: string;
  readonly runtime: "hollow" | "containerd";
  readonly on: boolean;
  readonly ready: boolean;
  /** As other nodes know it; simulated ones share loopback. */
  readonly address: string | undefined;
  /** The prefix that runs a command on the node; empty for a simulated one. */
  readonly enter: readonly string[];
};

export type MemberReport = {
  readonly name: string;
  readonly pid: number | undefined;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly dataDir: string;
};

/** A process's state, with the role and revision from its metrics. */
export async function reportOf(state: ProcessState, spec: ProcessSpec | undefined): Promise<ProcessReport> {
  const metrics =
    !state.alive || state.paused || spec?.metricsPort === undefined
      ? undefined
      : await httpGet({
          host: spec.host,
          port: spec.metricsPort,
          path: "/metrics",
          authorization: spec.metricsAuthorization,
        });
  if (metrics === undefined) return { ...state, role: "", revision: undefined };
  const problems = labelValuesOf(metrics, "keelson_eventlog_problem", "message");
  const warnings = problems.map((problem) => `${state.name}: event log: ${problem}`);
  const report = { ...state, role: roleOf(state.kind, metrics), revision: revisionOf(metrics), warnings };
  const lagSeconds = sampleOf(metrics, "keelson_store_replica_lag_seconds");
  if (lagSeconds === undefined || sampleOf(metrics, "etcd_server_is_learner") !== 1) return report;
  return { ...report, role: "replica", ...(Number.isFinite(lagSeconds) && { lagMs: Math.round(lagSeconds * 1000) }) };
}

function roleOf(kind: ProcessState["kind"], metrics: string): Role {
  if (kind === "store") return sampleOf(metrics, "etcd_server_is_leader") === 1 ? "leader" : "follower";
  const leading = sampleOf(metrics, "leader_election_master_status");
  if (leading === undefined) return "";
  return leading === 1 ? "leader" : "standby";
}

function revisionOf(metrics: string): number | undefined {
  return sampleOf(metrics, "etcd_debugging_mvcc_current_revision") ?? sampleOf(metrics, "keelson_follower_revision");
}
