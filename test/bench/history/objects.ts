// The objects of the generated month, with the fields and sizes that an API server stores, `managedFields` included.
// What never changes in an object is encoded once, because millions of versions are made.
import type { Prng } from "@keelson/base";

export type Named = { readonly namespace: string; readonly name: string; readonly uid: string };
export type Meta = Named & { readonly createdAt: string; readonly owner?: Named & { readonly kind: string } };

/** A pod's spec as JSON, and its fields for `managedFields`. */
export type Template = { readonly app: string; readonly image: string; readonly spec: string; readonly fields: string };

const json = JSON.stringify;
const settings = ["DATABASE_URL", "LOG_LEVEL", "QUEUE", "REGION", "FEATURES", "TIMEOUT", "CACHE_URL", "TRACE_RATE"];

export function hex(prng: Prng, digits: number): string {
  let text = "";
  while (text.length < digits) text += (prng.below(0x1000_0000) + 0x1000_0000).toString(16).slice(1);
  return text.slice(0, digits);
}

export function uuid(prng: Prng): string {
  const digits = hex(prng, 32);
  return `${digits.slice(0, 8)}-${digits.slice(8, 12)}-${digits.slice(12, 16)}-${digits.slice(16, 20)}-${digits.slice(20)}`;
}

/** `prng` decides all but the image, so the same seed gives the same application. */
export function templateOf(app: string, image: string, prng: Prng): Template {
  const env = Array.from({ length: 2 + prng.below(14) }, (_, i) => ({
    name: `${prng.pick(settings)}_${i}`,
    value: hex(prng, 4 + prng.below(36)),
  }));
  const probe = { httpGet: { path: "/healthz", port: 8080, scheme: "HTTP" }, periodSeconds: 10, failureThreshold: 3 };
  const container = {
    ...{ name: "main", image, imagePullPolicy: "IfNotPresent", env },
    ports: [{ name: "http", containerPort: 8080, protocol: "TCP" }],
    resources: { requests: { cpu: `${50 * (1 + prng.below(9))}m`, memory: `${64 << prng.below(5)}Mi` } },
    volumeMounts: [{ name: "config", mountPath: "/etc/config", readOnly: true }],
    ...{ readinessProbe: probe, livenessProbe: probe, terminationMessagePath: "/dev/termination-log" },
  };
  const tolerations = ["not-ready", "unreachable"].map((taint) => ({
    ...{ key: `node.kubernetes.io/${taint}`, operator: "Exists", effect: "NoExecute", tolerationSeconds: 300 },
  }));
  const spec = {
    containers: [container],
    volumes: [{ name: "config", configMap: { name: app, defaultMode: 420 } }],
    ...{ restartPolicy: "Always", terminationGracePeriodSeconds: 30, dnsPolicy: "ClusterFirst", tolerations },
    ...{ serviceAccountName: "default", securityContext: {}, schedulerName: "default-scheduler" },
  };
  return { app, image, spec: json(spec), fields: json({ "f:spec": fieldsOf(spec) }) };
}

function fieldsOf(value: unknown): object {
  if (typeof value !== "object" || value === null) return {};
  if (!Array.isArray(value)) return Object.fromEntries(Object.entries(value).map(([k, v]) => [`f:${k}`, fieldsOf(v)]));
  const named = (value as { readonly name?: string }[]).filter(({ name }) => name !== undefined);
  return Object.fromEntries(named.map((item) => [`k:${json({ name: item.name })}`, fieldsOf(item)]));
}

function managed(manager: string, time: string, fields: string): string {
  return `{"manager":"${manager}","operation":"Update","apiVersion":"v1","time":"${time}","fieldsType":"FieldsV1","fieldsV1":${fields}}`;
}

/** `type` is `apps/v1 Deployment`. `more` are further fields of the metadata, and `rest` those of the object. */
export function objectOf(type: string, meta: Meta, more: string, rest: string): string {
  const [apiVersion, kind] = type.split(" ");
  const { name, namespace, uid, createdAt, owner } = meta;
  const group = owner?.kind.endsWith("Job") === true ? "batch" : "apps";
  const owners =
    owner === undefined
      ? ""
      : `,"ownerReferences":[{"apiVersion":"${group}/v1","kind":"${owner.kind}","name":"${owner.name}","uid":"${owner.uid}","controller":true}]`;
  const where = namespace === "" ? "" : `,"namespace":"${namespace}"`;
  return `{"kind":"${kind}","apiVersion":"${apiVersion}","metadata":{"name":"${name}"${where},"uid":"${uid}","creationTimestamp":"${createdAt}"${owners}${more}},${rest}}`;
}

export type WorkloadState = { readonly wanted: number; readonly ready: number; readonly at: string };

/** A Deployment, ReplicaSet or Job. */
export function workloadOf(type: string, meta: Meta, template: Template, { wanted, ready, at }: WorkloadState): string {
  const labels = `{"app":"${template.app}"}`;
  const condition = `{"type":"Available","status":"${ready >= wanted ? "True" : "False"}","lastUpdateTime":"${at}"}`;
  return objectOf(
    type,
    meta,
    `,"labels":${labels},"managedFields":[${managed("manager", at, template.fields)}]`,
    `"spec":{"replicas":${wanted},"selector":{"matchLabels":${labels}},"template":{"metadata":{"labels":${labels}},"spec":${template.spec}}},` +
      `"status":{"replicas":${wanted},"updatedReplicas":${ready},"readyReplicas":${ready},"availableReplicas":${ready},"conditions":[${condition}]}`,
  );
}

export type PodState = {
  readonly node: string;
  readonly ip: string;
  readonly containerId: string;
  /** When each of the conditions became true, as far as they have. */
  readonly times: readonly string[];
  readonly deletedAt?: string;
  readonly hasEnded?: boolean;
};

const podConditions = ["PodScheduled", "Initialized", "PodReadyToStartContainers", "ContainersReady", "Ready"];
const podStatusFields = json(
  fieldsOf({ status: { conditions: podConditions.map((name) => ({ name, lastTransitionTime: 0, status: 0 })) } }),
);

export function podOf(meta: Meta, template: Template, state: PodState): string {
  const { node, ip, containerId, times, deletedAt, hasEnded = false } = state;
  const last = times.at(-1) ?? meta.createdAt;
  const conditions = times.map(
    (at, i) => `{"type":"${podConditions[i]}","status":"True","lastTransitionTime":"${at}"}`,
  );
  const isReady = times.length === podConditions.length && !hasEnded;
  const run = hasEnded ? `"terminated":{"exitCode":0,"reason":"Completed"}` : `"running":{"startedAt":"${times[2]}"}`;
  const running =
    times.length < 3
      ? ""
      : `,"podIP":"${ip}","podIPs":[{"ip":"${ip}"}],"containerStatuses":[{"name":"main","state":{${run}},"ready":${isReady},` +
        `"restartCount":0,"image":"${template.image}","containerID":"containerd://${containerId}"}]`;
  const managers = [managed("kube-controller-manager", meta.createdAt, template.fields)];
  if (times.length > 1) managers.push(managed("kubelet", last, podStatusFields));
  const phase = hasEnded ? "Succeeded" : times.length < 3 ? "Pending" : "Running";
  return objectOf(
    "v1 Pod",
    meta,
    `${deletedAt === undefined ? "" : `,"deletionTimestamp":"${deletedAt}"`},"labels":{"app":"${template.app}"},"managedFields":[${managers.join()}]`,
    `"spec":${times.length === 0 ? template.spec : `${template.spec.slice(0, -1)},"nodeName":"${node}"}`},` +
      `"status":{"phase":"${phase}","conditions":[${conditions.join()}],"qosClass":"Burstable"${running}}`,
  );
}

const nodeConditions = ["MemoryPressure", "DiskPressure", "PIDPressure", "Ready"];
const nodeFields = json(
  fieldsOf({ status: { conditions: nodeConditions.map((name) => ({ name, lastHeartbeatTime: 0, reason: 0 })) } }),
);

/** `images` are the JSON of each image that the node has. */
export function nodeOf(meta: Meta, images: readonly string[], at: string): string {
  const conditions = nodeConditions.map(
    (type) =>
      `{"type":"${type}","status":"${type === "Ready" ? "True" : "False"}","lastHeartbeatTime":"${at}",` +
      `"lastTransitionTime":"${meta.createdAt}","reason":"Kubelet${type}","message":"kubelet has checked ${type}"}`,
  );
  const capacity = `{"cpu":"16","ephemeral-storage":"203056560Ki","memory":"65842312Ki","pods":"110"}`;
  return objectOf(
    "v1 Node",
    meta,
    `,"labels":{"kubernetes.io/hostname":"${meta.name}","kubernetes.io/os":"linux"},"managedFields":[${managed("kubelet", at, nodeFields)}]`,
    `"spec":{},"status":{"capacity":${capacity},"allocatable":${capacity},"conditions":[${conditions.join()}],` +
      `"nodeInfo":{"machineID":"${meta.uid}","kubeletVersion":"v1.34.0"},"images":[${images.join()}]}`,
  );
}

const leaseFields = json(fieldsOf({ spec: { holderIdentity: 0, leaseDurationSeconds: 0, renewTime: 0 } }));

export function leaseOf(meta: Meta, timeMs: number): string {
  const time = new Date(timeMs).toISOString();
  const micros = String((timeMs * 7919) % 1000).padStart(3, "0");
  return objectOf(
    "coordination.k8s.io/v1 Lease",
    meta,
    `,"managedFields":[${managed("kubelet", `${time.slice(0, 19)}Z`, leaseFields)}]`,
    `"spec":{"holderIdentity":"${meta.name}","leaseDurationSeconds":40,"renewTime":"${time.slice(0, 23)}${micros}Z"}`,
  );
}

const eventFields = json(
  fieldsOf({ count: 0, involvedObject: 0, message: 0, reason: 0, source: { host: 0 }, type: 0 }),
);

export function eventOf(meta: Meta, about: Named & { readonly kind: string }, reason: string, message: string): string {
  const { kind, namespace, name, uid } = about;
  return objectOf(
    "v1 Event",
    meta,
    `,"managedFields":[${managed("kubelet", meta.createdAt, eventFields)}]`,
    `"involvedObject":{"kind":"${kind}","namespace":"${namespace}","name":"${name}","uid":"${uid}"},"reason":"${reason}",` +
      `"message":"${message}","firstTimestamp":"${meta.createdAt}","lastTimestamp":"${meta.createdAt}","count":1,"type":"Normal"`,
  );
}

export function endpointSliceOf(meta: Meta, pods: readonly (Named & Pick<PodState, "ip" | "node">)[]): string {
  const endpoints = pods.map(
    ({ namespace, name, uid, ip, node }) =>
      `{"addresses":["${ip}"],"conditions":{"ready":true,"serving":true,"terminating":false},"nodeName":"${node}",` +
      `"targetRef":{"kind":"Pod","namespace":"${namespace}","name":"${name}","uid":"${uid}"}}`,
  );
  return objectOf(
    "discovery.k8s.io/v1 EndpointSlice",
    meta,
    "",
    `"addressType":"IPv4","endpoints":[${endpoints.join()}]`,
  );
}
