// A workload named `web`, and what a user sees of it: its status, its pods, and its ReplicaSets or revisions.
import type { ControllerRevision, Job, ObjectMeta, Pod, PodTemplateSpec, ReplicaSet } from "@keelson/api";
import { isFinished, isReady } from "../../pod-state.ts";
import type { Context } from "../../scenario.ts";
import { isActive, isTerminating, labels, nameOf, selector, setAllReady, template } from "./idle-pods.ts";
import { pinnedNode } from "./nodes.ts";
import { conditionsOf, eventReasons, type Reading, settle, words } from "./settle.ts";

export type WorkloadKind = "DaemonSet" | "Deployment" | "Job" | "ReplicaSet" | "ReplicationController" | "StatefulSet";

type Status = Readonly<Record<string, unknown>> & Pick<NonNullable<Job["status"]>, "conditions">;
type Snapshot = { readonly pods: readonly Pod[]; readonly status: Status };

export type Wait = {
  /** Reports every pod as Ready as soon as it appears. */
  readonly ready?: boolean;
  /** For what follows only after a delay, or without a change of the status. */
  readonly until?: (snapshot: Snapshot) => unknown;
};

export type Workload = {
  settle(wait?: Wait): Promise<unknown>;
  /** Settles, then records the state. */
  observe(step: string, wait?: Wait): Promise<void>;
  observeEvents(...awaited: readonly string[]): Promise<void>;
  /** A strategic merge patch of the spec. */
  update(spec: object): Promise<unknown>;
  /** Changes the template. */
  rollOut(version: string): Promise<unknown>;
};

export const indexKey = "batch.kubernetes.io/job-completion-index";

export async function createWorkload(
  t: Context,
  kind: WorkloadKind,
  spec: object = {},
  metadata: ObjectMeta = {},
): Promise<Workload> {
  const defaults =
    kind === "Job"
      ? { template: template("v1", { restartPolicy: "Never" }) }
      : { selector: kind === "ReplicationController" ? labels : selector, template: template() };
  await t.create({ kind, metadata: { name: "web", ...metadata }, spec: { ...defaults, ...spec } });
  const update = (patch: object): Promise<unknown> => t.patch(kind, "web", { spec: patch });
  const settled = (wait: Wait = {}): Promise<unknown> => settle(t, () => read(t, kind, wait));
  return {
    settle: settled,
    observe: async (step, wait) => t.observe(step, await settled(wait)),
    observeEvents: async (...awaited) => t.observe("events", await eventReasons(t, "web", ...awaited)),
    update,
    rollOut: (version) => update({ template: { metadata: { labels: { version } } } }),
  };
}

/** For `Wait.until`. */
export function hasCondition(type: string, reason?: string): NonNullable<Wait["until"]> {
  return ({ status }) => status.conditions?.some((one) => one.type === type && (reason ?? one.reason) === one.reason);
}

/** For `Wait.until`: this many pods are neither finished nor terminating. */
export function hasActive(count: number): NonNullable<Wait["until"]> {
  return ({ pods }) => pods.filter(isActive).length === count;
}

async function read(t: Context, kind: WorkloadKind, wait: Wait): Promise<Reading> {
  if (wait.ready === true) await setAllReady(t);
  const [object, pods, sets, revisions] = await Promise.all([
    t.get(kind, "web"),
    t.list("Pod"),
    kind === "Deployment" ? t.list("ReplicaSet") : [],
    kind === "StatefulSet" || kind === "DaemonSet" ? t.list("ControllerRevision") : [],
  ]);
  const status: Status = object.status ?? {};
  const state = {
    status: describeStatus(status, revisions),
    pods: pods.map((pod) => describePod(pod, kind)).sort(),
    ...(sets.length === 0 ? {} : { replicaSets: sets.map(describeSet).sort() }),
    ...(revisions.length === 0
      ? {}
      : { revisions: revisions.map((one) => `${one.revision}: ${versionIn(one)}`).sort() }),
  };
  const owners = [object, ...sets.filter(({ metadata }) => metadata.ownerReferences)].map(
    ({ metadata }) => metadata.uid,
  );
  const owned = pods.filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => owners.includes(uid)));
  const isObserved = ({ metadata, status }: { metadata: ObjectMeta; status?: object | undefined }): boolean =>
    metadata.generation === (status as Status | undefined)?.["observedGeneration"];
  const sizes: readonly unknown[] = [undefined, ...sets.map((set) => set.status?.replicas)];
  const isCaughtUp =
    (kind === "Job" || [object, ...sets].every(isObserved)) &&
    countsAgree(kind, status, owned) &&
    (kind !== "Deployment" || (sets.every(hasItsPods) && sizes.includes(status["updatedReplicas"]))) &&
    (wait.ready !== true || pods.filter(isActive).every(isReady)) &&
    Boolean(wait.until?.({ pods, status }) ?? wait.until === undefined);
  return { state, isCaughtUp };
}

function hasItsPods({ spec, status }: ReplicaSet): boolean {
  return spec?.replicas === status?.replicas || status?.conditions !== undefined;
}

function countsAgree(kind: WorkloadKind, status: Status, pods: readonly Pod[]): boolean {
  const counts = (field: string, counted: readonly Pod[]): boolean => (status[field] ?? 0) === counted.length;
  const active = pods.filter(isActive);
  switch (kind) {
    case "Job": {
      const isCounted = ({ metadata }: Pod): boolean =>
        metadata.finalizers === undefined || status["failedIndexes"] !== undefined;
      return (
        "ready" in status &&
        counts("active", active) &&
        counts("ready", active.filter(isReady)) &&
        pods.filter(isFinished).every(isCounted)
      );
    }
    case "DaemonSet": {
      // The status counts nodes, and looks at the oldest pod of each.
      const newestFirst = pods.toSorted((a, b) => createdMs(b) - createdMs(a));
      const oldest = [...new Map(newestFirst.map((pod) => [pinnedNode(pod), pod])).values()];
      const misscheduled = Number(status["numberMisscheduled"]);
      const isReadyCounted = misscheduled > 0 || counts("numberReady", oldest.filter(isReady));
      return Number(status["currentNumberScheduled"]) + misscheduled === oldest.length && isReadyCounted;
    }
    case "StatefulSet":
      return counts("replicas", pods) && counts("readyReplicas", pods.filter(isReady));
    default:
      return counts("replicas", active) && counts("readyReplicas", active.filter(isReady));
  }
}

function createdMs({ metadata }: Pod): number {
  return Date.parse(metadata.creationTimestamp ?? "");
}

function describeStatus(status: Status, revisions: readonly ControllerRevision[]): string {
  const { conditions, observedGeneration: _generation, ...fields } = status;
  const text = (name: string, value: unknown): string => {
    if (name.endsWith("Time")) return name;
    const revision = revisions.find((one) => nameOf(one) === value);
    return `${name}=${revision === undefined ? JSON.stringify(value) : versionIn(revision)}`;
  };
  return [
    ...Object.entries(fields)
      .map(([name, value]) => text(name, value))
      .sort(),
    ...Object.entries(conditionsOf(conditions))
      .map(([type, value]) => `[${type} ${value}]`)
      .sort(),
  ].join(" ");
}

function describePod(pod: Pod, kind: WorkloadKind): string {
  const { generateName, labels = {}, annotations = {}, ownerReferences = [] } = pod.metadata;
  const index = annotations[indexKey];
  return words(
    (kind === "StatefulSet" || generateName === undefined) && nameOf(pod),
    index !== undefined && `#${index}`,
    labels["version"],
    isTerminating(pod) ? "Terminating" : isReady(pod) ? "Ready" : pod.status?.phase,
    ownerReferences.length === 0 && "orphan",
  );
}

function describeSet({ metadata, spec }: ReplicaSet): string {
  const annotation = (name: string): string | undefined => metadata.annotations?.[`deployment.kubernetes.io/${name}`];
  const history = annotation("revision-history");
  return words(
    `${annotation("revision") ?? "?"}: ${spec?.template?.metadata?.labels?.["version"]}`,
    `replicas=${spec?.replicas}`,
    history !== undefined && `was ${history}`,
    metadata.ownerReferences === undefined && "orphan",
  );
}

function versionIn({ data }: ControllerRevision): string | undefined {
  return (data?.["spec"] as { readonly template?: PodTemplateSpec } | undefined)?.template?.metadata?.labels?.[
    "version"
  ];
}
