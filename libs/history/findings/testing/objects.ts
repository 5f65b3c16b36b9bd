// Small clusters for the tests: a healthy base, and workloads as their controllers and kubelets would leave them.
import { builtinKinds, type JsonObject, type JsonValue, mergePatch, textAt } from "@keelson/api";
import type { Found } from "../src/cluster/object-ref.ts";
import type { Log } from "../src/input.ts";

/** The time at which every test asks. */
export const nowMs = Date.parse("2030-01-01T12:00:00Z");

/** The timestamp of so many seconds before the test asks. */
export function ago(seconds: number): string {
  return new Date(nowMs - seconds * 1_000).toISOString().replace(".000", "");
}

/**
 * An object of a built-in kind or of `PLURAL.GROUP`. Its name is `NAME`, in the namespace `shop`, or `NAMESPACE/NAME`.
 */
export function object(kind: string, path: string, fields: JsonObject = {}): Found {
  const builtin = builtinKinds.all.find((one) => one.kind === kind);
  const [resource = "", ...group] = kind.split(".");
  const [name = "", home = "shop"] = path.split("/").reverse();
  const namespace = builtin?.namespaced === false ? "" : home;
  const ref = { group: builtin?.group ?? group.join("."), resource: builtin?.resource ?? resource, namespace, name };
  const metadata = { name, namespace, uid: `${kind}-${name}`, creationTimestamp: ago(86_400) };
  return { ref, object: merged({ kind, metadata }, fields) };
}

function merged(base: JsonObject, patch: JsonObject): JsonObject {
  return mergePatch(base, patch) as JsonObject;
}

/** The metadata of an object that another controls. */
export function ownedBy({ ref, object: owner }: Found): JsonObject {
  const reference = {
    apiVersion: ref.group === "" ? "v1" : `${ref.group}/v1`,
    kind: textAt(owner, "kind"),
    name: ref.name,
    controller: true,
  };
  return { ownerReferences: [{ ...reference, uid: textAt(owner, "metadata", "uid") }] };
}

/** A status with one condition. */
export function condition(type: string, status: string, more: JsonObject = {}): JsonObject {
  return { conditions: [{ type, status, lastTransitionTime: ago(600), ...more }] };
}

/** A ready node with four cores. */
export function node(name: string, fields: JsonObject = {}): Found {
  const status = { ...condition("Ready", "True"), allocatable: { cpu: "4", memory: "8Gi" } };
  return object("Node", name, merged({ metadata: { labels: { "kubernetes.io/hostname": name } }, status }, fields));
}

/** The status of a pod whose container `main` has this status. */
export function podStatus(container: JsonObject, phase = "Running"): JsonObject {
  const ready = condition("Ready", container["ready"] === true ? "True" : "False");
  return { phase, ...ready, containerStatuses: [{ name: "main", ready: false, restartCount: 0, ...container }] };
}

/** The statuses of pods in common states. */
export const states = {
  ready: podStatus({ ready: true, state: { running: { startedAt: ago(3_600) } } }),
  unready: podStatus({ state: { running: { startedAt: ago(3_600) } } }),
  waiting: (reason: string, message = "") => podStatus({ state: { waiting: { reason, message } } }, "Pending"),
  crashing: (exit: JsonObject = {}) =>
    podStatus({
      restartCount: 5,
      state: { waiting: { reason: "CrashLoopBackOff" } },
      lastState: { terminated: { exitCode: 1, reason: "Error", startedAt: ago(70), finishedAt: ago(60), ...exit } },
    }),
  unschedulable: (message: string) => ({ phase: "Pending", ...condition("PodScheduled", "False", { message }) }),
};

/** How an application differs from a healthy one. */
export type AppOptions = {
  readonly container?: JsonObject;
  readonly env?: Readonly<Record<string, string>>;
  readonly spec?: JsonObject;
  readonly status?: JsonObject;
  readonly replicas?: number;
  /** The message with which admission rejects its pods. */
  readonly rejection?: string;
  /** Fields of the Service's spec, or null for no Service. */
  readonly service?: JsonObject | null;
  readonly deployment?: JsonObject;
};

/** A Deployment with its ReplicaSet `NAME-1`, its pods `NAME-1-0` and so on, and a Service from port 80 to 8080. */
export function app(path: string, options: AppOptions = {}): readonly Found[] {
  const { replicas = 1, status = states.ready, rejection, service = {} } = options;
  const labels = { app: path.split("/").at(-1) ?? "" };
  const env = Object.entries(options.env ?? {}).map(([name, value]) => ({ name, value }));
  const container = { name: "main", image: "registry.test/app:1", ports: [{ containerPort: 8080 }], env };
  const spec = { containers: [{ ...container, ...options.container }], ...options.spec };
  const count = rejection === undefined ? replicas : 0;
  const ready = JSON.stringify(status).includes('"ready":true') ? count : 0;
  const counts = { replicas: count, updatedReplicas: count, readyReplicas: ready, availableReplicas: ready };
  const fields = { spec: { replicas, template: { metadata: { labels }, spec } }, status: counts };
  const deployment = object("Deployment", path, merged(fields, options.deployment ?? {}));
  const metadata = { ...ownedBy(deployment), annotations: { "deployment.kubernetes.io/revision": "2" } };
  const failure = rejection === undefined ? {} : condition("ReplicaFailure", "True", { message: rejection });
  const set = object("ReplicaSet", `${path}-1`, merged(fields, { metadata, status: failure }));
  const placed = status["containerStatuses"] === undefined && status["phase"] === "Pending" ? {} : { nodeName: "n1" };
  const pods = Array.from({ length: count }, (_, index) =>
    object("Pod", `${path}-1-${index}`, {
      metadata: { labels, ...ownedBy(set) },
      spec: { ...placed, ...spec },
      status,
    }),
  );
  const ports = [{ port: 80, targetPort: 8080 }];
  const services = service === null ? [] : [object("Service", path, { spec: { selector: labels, ports, ...service } })];
  return [deployment, set, ...pods, ...services];
}

/** A Warning Event of an object such as `Pod/web-1-0`. */
export function warning(about: string, reason: string, message: string): Found {
  const [kind = "", name = ""] = about.split("/");
  const fields = { type: "Warning", reason, message, lastTimestamp: ago(20) };
  const path = `${kind === "Node" ? "default" : "shop"}/${name}.${reason}`;
  return object("Event", path, { ...fields, involvedObject: { name, uid: `${kind}-${name}` } });
}

/** The log of an application's first pod. */
export function log(name: string, lines: readonly string[], isPrevious = false): Log {
  return { namespace: "shop", pod: `${name}-1-0`, container: "main", isPrevious, lines };
}

/** A line as a program logs it again and again, the last time so many seconds ago. */
export function repeated(line: string, seconds = 5): readonly string[] {
  return [20, 10, 0].map((earlier) => `${ago(seconds + earlier)} ${line}`);
}

/** The `managedFields` of an object whose field was written so many seconds ago. */
export function written(seconds: number, fieldsV1: JsonValue, manager = "kubectl-edit"): JsonObject {
  return { managedFields: [{ manager, operation: "Update", time: ago(seconds), fieldsV1 }] };
}

/** What every cluster of the tests has, unless a test has an object with the same name. */
export const base: readonly Found[] = [
  object("Namespace", "shop"),
  object("ServiceAccount", "default"),
  node("n1"),
  node("n2"),
];

/** The CustomResourceDefinition of a kind in the group `example.com`. Its plural is its name with an "s". */
export function crd(kind: string, version: JsonObject = {}): Found {
  const plural = `${kind.toLowerCase()}s`;
  const versions = [{ name: "v1", served: true, storage: true, ...version }];
  const spec = { group: "example.com", scope: "Namespaced", names: { kind, plural }, versions };
  return object("CustomResourceDefinition", `${plural}.example.com`, { spec });
}

/** An object of a kind that `crd` defines. */
export function custom(kind: string, path: string, fields: JsonObject = {}): Found {
  const metadata = { uid: `${kind}-${path.split("/").at(-1)}` };
  return object(`${kind.toLowerCase()}s.example.com`, path, merged({ kind, metadata }, fields));
}
