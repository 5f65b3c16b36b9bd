// The lives of objects that use resources: each is created, and then changed in the ways that can change its usage.
// They are run under ResourceQuotas and LimitRanges.
import type { JsonObject } from "@keelson/api";
import { nameIn } from "../requests.ts";
import { changed } from "../sequences/objects.ts";
import type { Observer, Step } from "./observer.ts";

/** A strategic merge patch of the object or of a subresource, or its deletion. */
type Change = { readonly subresource?: string; readonly patch: JsonObject } | "delete";

export type Life = { readonly object: JsonObject; readonly changes?: Readonly<Record<string, Change>> };

/** The objects that the lives refer to. */
const classes: readonly JsonObject[] = [
  { apiVersion: "scheduling.k8s.io/v1", kind: "PriorityClass", metadata: { name: "gold" }, value: 1 },
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "fast" },
    provisioner: "example.com/disks",
    allowVolumeExpansion: true,
  },
  {
    apiVersion: "node.k8s.io/v1",
    kind: "RuntimeClass",
    metadata: { name: "sandbox" },
    handler: "sandbox",
    overhead: { podFixed: { cpu: "250m", memory: "64Mi" } },
  },
];

const amounts = (cpu: number): JsonObject => ({ cpu: `${cpu}`, memory: `${cpu}Gi` });
const sized = (cpu: number): JsonObject => ({ requests: amounts(cpu), limits: amounts(2 * cpu) });
const container = (name: string, resources: JsonObject): JsonObject => ({ name, image: "image", resources });
const resize = (cpu: number): Change => ({
  subresource: "resize",
  patch: { spec: { containers: [{ name: "app", resources: sized(cpu) }] } },
});
const status = (value: JsonObject): Change => ({ subresource: "status", patch: { status: value } });
const spec = (value: JsonObject): Change => ({ patch: { spec: value } });
const label: Change = { patch: { metadata: { labels: { note: "changed" } } } };

function pod(more: JsonObject = {}): JsonObject {
  return { apiVersion: "v1", kind: "Pod", spec: { containers: [container("app", sized(2))], ...more } };
}

function runningWith(cpu: number, more: JsonObject = {}): Change {
  const resources = { resources: sized(cpu), allocatedResources: amounts(cpu) };
  const running = { name: "app", image: "image", imageID: "", ready: true, restartCount: 0, state: { running: {} } };
  return status({ phase: "Running", containerStatuses: [{ ...running, ...resources }], ...more });
}

const special = {
  "ephemeral-storage": "1Gi",
  "hugepages-2Mi": "4Mi",
  "example.com/gpu": "2",
  "kubernetes.io/fan": "1",
};
const term = { topologyKey: "zone", labelSelector: {} };
const infeasible = { conditions: [{ type: "PodResizePending", status: "True", reason: "Infeasible" }] };

export const podLives: Readonly<Record<string, Life>> = {
  "best effort": { object: pod({ containers: [container("app", {})] }), changes: { label } },
  "only requests": { object: pod({ containers: [container("app", { requests: amounts(2) })] }) },
  "only limits": { object: pod({ containers: [container("app", { limits: amounts(8) })] }) },
  "zero requests": { object: pod({ containers: [container("app", { requests: amounts(0) })] }) },
  "special resources": { object: pod({ containers: [container("app", { limits: { ...amounts(2), ...special } })] }) },
  "init containers": {
    object: pod({
      initContainers: [{ ...container("sidecar", sized(1)), restartPolicy: "Always" }, container("init", sized(3))],
    }),
  },
  "init container without resources": { object: pod({ initContainers: [container("init", {})] }) },
  overhead: { object: pod({ runtimeClassName: "sandbox" }) },
  "pod level": { object: pod({ resources: sized(3), containers: [container("app", {})] }) },
  "pod level and containers": { object: pod({ resources: sized(3) }) },
  "pod level memory": { object: pod({ resources: { limits: { memory: "4Gi" } }, containers: [container("app", {})] }) },
  priority: { object: pod({ priorityClassName: "gold" }) },
  "own namespace": {
    object: pod({ affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } }),
  },
  "other namespaces": {
    object: pod({
      affinity: {
        podAntiAffinity: {
          preferredDuringSchedulingIgnoredDuringExecution: [
            { weight: 1, podAffinityTerm: { ...term, namespaceSelector: {} } },
          ],
        },
      },
    }),
  },
  deadline: { object: pod({ activeDeadlineSeconds: 60 }), changes: { shorter: spec({ activeDeadlineSeconds: 30 }) } },
  "later deadline": { object: pod(), changes: { label, deadline: spec({ activeDeadlineSeconds: 30 }) } },
  "later deadline, best effort": {
    object: pod({ containers: [container("app", {})] }),
    changes: { deadline: spec({ activeDeadlineSeconds: 30 }) },
  },
  grown: { object: pod(), changes: { running: runningWith(2), larger: resize(3), "much larger": resize(9) } },
  shrinking: { object: pod(), changes: { running: runningWith(2), smaller: resize(1) } },
  "grown back": { object: pod(), changes: { running: runningWith(2), smaller: resize(1), "as before": resize(2) } },
  shrunk: { object: pod(), changes: { running: runningWith(2), smaller: resize(1), done: runningWith(1) } },
  infeasible: {
    object: pod(),
    changes: { running: runningWith(2), larger: resize(3), no: runningWith(2, infeasible) },
  },
  debugged: {
    object: pod(),
    changes: {
      debug: { subresource: "ephemeralcontainers", patch: { spec: { ephemeralContainers: [container("debug", {})] } } },
    },
  },
  finished: { object: pod(), changes: { succeeded: status({ phase: "Succeeded" }) } },
  terminating: {
    object: pod({ nodeName: "node-1", terminationGracePeriodSeconds: 3600 }),
    changes: { delete: "delete" },
  },
  deleted: { object: pod(), changes: { delete: "delete" } },
};

function claim(more: JsonObject = {}): JsonObject {
  const usual = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "2Gi" } } };
  return { apiVersion: "v1", kind: "PersistentVolumeClaim", spec: { ...usual, ...more } };
}

const bound = status({ phase: "Bound", capacity: { storage: "2Gi" } });
const storage = (size: string): Change => spec({ resources: { requests: { storage: size } } });
const fast = { storageClassName: "fast" };
const betaClass = { "metadata.annotations.(volume.beta.kubernetes.io/storage-class)": "fast" };

export const claimLives: Readonly<Record<string, Life>> = {
  "claim without a class": { object: claim(), changes: { "given one": spec(fast) } },
  "claim with an annotated class": { object: changed(claim(), betaClass) },
  "claim of a fraction": { object: claim({ resources: { requests: { storage: "1500m" } } }) },
  "expanded claim": { object: claim(fast), changes: { bound, larger: storage("3Gi"), "much larger": storage("9Gi") } },
  "recovered claim": {
    object: claim(fast),
    changes: {
      bound,
      larger: storage("4Gi"),
      allocated: status({ allocatedResources: { storage: "4Gi" } }),
      smaller: storage("3Gi"),
    },
  },
  "overallocated claim": {
    object: claim(fast),
    changes: { bound, more: status({ allocatedResources: { storage: "5Gi" } }) },
  },
  "claim with attributes": {
    object: claim({ volumeAttributesClassName: "gold" }),
    changes: {
      bound,
      applied: status({ currentVolumeAttributesClassName: "gold" }),
      other: spec({ volumeAttributesClassName: "silver" }),
    },
  },
  "claim with later attributes": {
    object: claim(),
    changes: { bound, gold: spec({ volumeAttributesClassName: "gold" }) },
  },
  "claim with attributes in its status": {
    object: claim(),
    changes: {
      bound,
      target: status({ modifyVolumeStatus: { targetVolumeAttributesClassName: "gold", status: "Pending" } }),
    },
  },
  "deleted claim": { object: claim(), changes: { delete: "delete", label } },
};

function service(more: JsonObject): JsonObject {
  const ports = [80, 443].map((port) => ({ name: `p${port}`, port }));
  return { apiVersion: "v1", kind: "Service", spec: { ports, ...more } };
}

function devices(...requests: readonly JsonObject[]): JsonObject {
  const named = requests.map((request, index) => ({ name: `r${index}`, ...request }));
  return { apiVersion: "resource.k8s.io/v1", kind: "ResourceClaim", spec: { devices: { requests: named } } };
}

const gpus = (count: number): JsonObject => ({ deviceClassName: "gpu", count });

export const otherLives: Readonly<Record<string, Life>> = {
  service: {
    object: service({}),
    changes: {
      "node ports": spec({ type: "NodePort" }),
      "another port": spec({ ports: [{ name: "p22", port: 22 }] }),
      "load balancer": spec({ type: "LoadBalancer", externalTrafficPolicy: "Local" }),
    },
  },
  "load balancer without node ports": {
    object: service({ type: "LoadBalancer", allocateLoadBalancerNodePorts: false }),
    changes: { "with them": spec({ allocateLoadBalancerNodePorts: true }), none: spec({ type: "ClusterIP" }) },
  },
  "one device": { object: devices({ exactly: { deviceClassName: "gpu" } }), changes: { label } },
  "five devices": {
    object: devices({ exactly: gpus(2) }, { exactly: gpus(3) }, { exactly: { deviceClassName: "nic" } }),
  },
  "all devices": { object: devices({ exactly: { deviceClassName: "gpu", allocationMode: "All" } }) },
  "alternative devices": {
    object: devices(
      {
        firstAvailable: [
          { name: "few", ...gpus(2) },
          { name: "many", ...gpus(4) },
          { name: "other", deviceClassName: "nic", allocationMode: "All" },
        ],
      },
      { exactly: gpus(1) },
    ),
  },
};

/** Notes the creation of the object and each of its changes. `afterCreate` runs between them. */
export async function observeLife(
  observer: Observer,
  name: string,
  life: Life & { namespace: string; hasMessage: boolean; afterCreate?: () => Promise<void> },
): Promise<void> {
  const object = changed(life.object, { "metadata.name": "a", "metadata.namespace": life.namespace });
  const how = { hasMessage: life.hasMessage, aspects: ["response", "stored"] } satisfies Partial<Step>;
  const create = { ...how, method: "POST", path: observer.pathOf(object), body: object };
  await observer.step(`${name}: dry run`, { ...create, path: `${create.path}?dryRun=All` });
  const { response } = await observer.step(`${name}: create`, create);
  if (response.code >= 300) return;
  await life.afterCreate?.();
  for (const [title, change] of Object.entries(life.changes ?? {})) {
    const request =
      change === "delete"
        ? { method: "DELETE", path: observer.pathOf(object, "a") }
        : {
            method: "PATCH",
            path: observer.pathOf(object, "a", ...(change.subresource === undefined ? [] : [change.subresource])),
            contentType: "application/strategic-merge-patch+json",
            body: change.patch,
          };
    await observer.step(`${name}: ${title}`, { ...how, ...request });
  }
}

/** Creates `classes` unless an earlier scenario has. */
export async function createClasses(observer: Observer): Promise<void> {
  for (const object of classes) {
    const { code } = await observer.server.send({ method: "GET", path: observer.pathOf(object, nameIn(object)) });
    if (code === 404) await observer.create(object);
  }
}
