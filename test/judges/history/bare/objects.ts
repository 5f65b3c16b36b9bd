// The objects of a small cluster, with the status that its controllers and kubelets would have written.
import type { JsonObject } from "@keelson/api";
import { builtinRef, type StoredObject } from "@keelson/history";

/** The time so many minutes ago, as the API writes it. */
export function minutesAgo(minutes: number): string {
  return new Date(Date.now() - minutes * 60_000).toISOString().replace(/\.\d+/, "");
}

/** An object of a kind such as `apps/v1 Deployment`, in the namespace `shop` unless its metadata say otherwise. */
export function stored(type: string, name: string, { metadata = {}, ...rest }: JsonObject = {}): StoredObject {
  const [apiVersion = "", kind = ""] = type.split(" ");
  const group = apiVersion.includes("/") ? `.${apiVersion.split("/")[0]}` : "";
  const { namespace = "shop" } = metadata as { readonly namespace?: string };
  const ref = builtinRef(`${kind.toLowerCase()}s${group}`, namespace, name);
  const own = { name, uid: `${kind}-${name}`, creationTimestamp: minutesAgo(60), generation: 1 };
  const place = ref.namespace === "" ? {} : { namespace };
  return { ref, object: { apiVersion, kind, metadata: { ...own, ...place, ...(metadata as JsonObject) }, ...rest } };
}

function condition(type: string, isTrue: boolean): JsonObject {
  return { type, status: isTrue ? "True" : "False", lastTransitionTime: minutesAgo(isTrue ? 50 : 20) };
}

const room = { cpu: "8", memory: "16Gi", pods: "110" };

/** The namespaces `shop` and `bank`, and a ready node. */
export function surroundings(): readonly StoredObject[] {
  const ready = { ...condition("Ready", true), lastHeartbeatTime: minutesAgo(0) };
  return [
    ...["shop", "bank"].flatMap((namespace) => [
      stored("v1 Namespace", namespace, { status: { phase: "Active" } }),
      stored("v1 ServiceAccount", "default", { metadata: { namespace } }),
    ]),
    stored("v1 Node", "node-1", { status: { allocatable: room, capacity: room, conditions: [ready] } }),
  ];
}

/** How an application differs from a healthy one. */
export type Application = {
  readonly namespace?: string;
  /** Fields of its container. */
  readonly container?: JsonObject;
  /** The status of a container that is not ready. */
  readonly failure?: JsonObject;
  /** The container of an earlier ReplicaSet. */
  readonly earlier?: JsonObject;
};

/** A Deployment with its ReplicaSet, two pods and a Service. */
export function application(name: string, options: Application = {}): readonly StoredObject[] {
  const { namespace = "shop", container = {}, failure, earlier } = options;
  const isReady = failure === undefined;
  const specOf = (fields: JsonObject): JsonObject => ({
    serviceAccountName: "default",
    restartPolicy: "Always",
    containers: [{ name: "app", image: "app:1", ports: [{ containerPort: 80, protocol: "TCP" }], ...fields }],
  });
  const labels = { app: name };
  const workloadOf = (fields: JsonObject, replicas: number): JsonObject => {
    const ready = isReady ? replicas : 0;
    const template = { metadata: { labels }, spec: specOf(fields) };
    const counts = { replicas, updatedReplicas: replicas, readyReplicas: ready, availableReplicas: ready };
    return {
      spec: { replicas, selector: { matchLabels: labels }, template },
      status: { ...counts, observedGeneration: 1 },
    };
  };
  const ownedBy = (kind: string, owner: string): JsonObject => ({
    namespace,
    labels,
    ownerReferences: [{ apiVersion: "apps/v1", kind, name: owner, uid: `${kind}-${owner}`, controller: true }],
  });
  const revision = (number: number): JsonObject => ({
    annotations: { "deployment.kubernetes.io/revision": String(number) },
  });
  const replicaSet = (number: number, fields: JsonObject, replicas: number): StoredObject =>
    stored("apps/v1 ReplicaSet", `${name}-r${number}`, {
      metadata: {
        ...ownedBy("Deployment", name),
        ...revision(number),
        creationTimestamp: minutesAgo(80 - 29 * number),
      },
      ...workloadOf(fields, replicas),
    });
  const running = { state: { running: { startedAt: minutesAgo(21) } } };
  const status = {
    phase: "Running",
    conditions: [condition("PodScheduled", true), condition("Initialized", true), condition("Ready", isReady)],
    containerStatuses: [{ name: "app", image: "app:1", ready: isReady, restartCount: 0, ...(failure ?? running) }],
  };
  const ports = [{ port: 80, targetPort: 80, protocol: "TCP" }];
  return [
    stored("apps/v1 Deployment", name, { metadata: { namespace, ...revision(2) }, ...workloadOf(container, 2) }),
    ...(earlier === undefined ? [] : [replicaSet(1, earlier, 0)]),
    replicaSet(2, container, 2),
    ...["a", "b"].map((suffix) =>
      stored("v1 Pod", `${name}-r2-${suffix}`, {
        metadata: { ...ownedBy("ReplicaSet", `${name}-r2`), creationTimestamp: minutesAgo(22) },
        spec: { ...specOf(container), nodeName: "node-1" },
        status,
      }),
    ),
    stored("v1 Service", name, { metadata: { namespace }, spec: { type: "ClusterIP", selector: labels, ports } }),
  ];
}

/** An application whose container cannot start, because the Secret `db` lacks the key `password`. */
export function lackingKey(name: string): readonly StoredObject[] {
  const env = [{ name: "PASSWORD", valueFrom: { secretKeyRef: { name: "db", key: "password" } } }];
  const waiting = { reason: "CreateContainerConfigError", message: "couldn't find key password in Secret shop/db" };
  return application(name, { container: { env }, failure: { state: { waiting } } });
}

/** An application whose container exits, since a rollout has changed one of its variables. */
export function crashing(name: string, namespace = "shop"): readonly StoredObject[] {
  const terminated = { exitCode: 1, reason: "Error", startedAt: minutesAgo(2), finishedAt: minutesAgo(2) };
  return application(name, {
    namespace,
    earlier: { env: [{ name: "WORKERS", value: "4" }] },
    container: { env: [{ name: "WORKERS", value: "four" }] },
    failure: { restartCount: 6, state: { waiting: { reason: "CrashLoopBackOff" } }, lastState: { terminated } },
  });
}
