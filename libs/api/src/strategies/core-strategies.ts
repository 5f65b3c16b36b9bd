// Strategies of the core group, except the workload controllers.
import type {
  ConfigMap,
  Endpoints,
  Event,
  LimitRange,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  ResourceQuota,
  Secret,
  Service,
  ServiceAccount,
} from "../gen/core-v1.ts";
import { encodeBase64, utf8 } from "@keelson/base";
import { type Draft, jsonEqual } from "../object/json.ts";
import {
  validateConfigMap,
  validateConfigMapUpdate,
  validateEvent,
  validateEndpoints,
  validateLimitRange,
  validateNode,
  validateNodeUpdate,
  validatePersistentVolume,
  validatePersistentVolumeClaim,
  validatePersistentVolumeClaimUpdate,
  validatePersistentVolumeUpdate,
  validateResourceQuota,
  validateSecret,
  validateSecretUpdate,
} from "../validation/core-validation.ts";
import { dnsLabelProblems } from "../validation/names.ts";
import { validatePodResize } from "../validation/pod-resize-validation.ts";
import { validatePodStatusUpdate } from "../validation/pod-status-validation.ts";
import { validatePod, validatePodUpdate } from "../validation/pod-validation.ts";
import {
  hasHealthCheck,
  isExternallyAccessible,
  validateService,
  validateServiceCreate,
  validateServiceUpdate,
} from "../validation/service-validation.ts";
import { defineStrategy } from "./strategy.ts";
import { defaultPod } from "./pod-defaults.ts";
import { qosClassOf } from "./pod-qos.ts";

export const podStrategy = defineStrategy<Pod>({
  hasGeneration: true,
  defaults: defaultPod,
  initialStatus: (pod) => ({ phase: "Pending", qosClass: qosClassOf(pod) }),
  validate: validatePod,
  validateUpdate: validatePodUpdate,
  validateStatus: validatePodStatusUpdate,
  validateResize: validatePodResize,
  hasStatusApart: true,
  statusMayChangeLabels: true,
});

export const nodeStrategy = defineStrategy<Node>({
  defaults({ status }) {
    if (status?.capacity !== undefined) status.allocatable ??= { ...status.capacity };
  },
  initialStatus: (node) => node.status ?? {},
  validate: validateNode,
  validateUpdate: validateNodeUpdate,
  hasStatusApart: true,
  statusMayChangeLabels: true,
});

export const namespaceStrategy = defineStrategy<Namespace>({
  defaults(namespace) {
    const name = namespace.metadata.name ?? "";
    if (name !== "") namespace.metadata.labels = { ...namespace.metadata.labels, "kubernetes.io/metadata.name": name };
  },
  initialStatus: () => ({ phase: "Active" }),
  onCreate(namespace) {
    const name = namespace.metadata.name ?? "";
    namespace.metadata.labels = { ...namespace.metadata.labels, "kubernetes.io/metadata.name": name };
    const spec = (namespace.spec ??= {});
    if (!(spec.finalizers ?? []).includes("kubernetes")) spec.finalizers = [...(spec.finalizers ?? []), "kubernetes"];
  },
  onUpdate(namespace, old) {
    // Only the finalize subresource changes these.
    namespace.spec = { ...namespace.spec, finalizers: [...(old.spec?.finalizers ?? [])] };
  },
  nameProblems: dnsLabelProblems,
});

export const serviceStrategy = defineStrategy<Service>({
  allowCreateOnUpdate: true,
  defaults: defaultService,
  initialStatus: () => ({ loadBalancer: {} }),
  onUpdate: dropWithType,
  validate: validateService,
  validateCreate: validateServiceCreate,
  validateUpdate: validateServiceUpdate,
  nameProblems: dnsLabelProblems,
});

/** Clears fields that only the old Service type needed, unless the update also changed them. */
function dropWithType({ spec: now }: Draft<Service>, { spec: was }: Service): void {
  if (now === undefined || was === undefined) return;
  const drop = (...fields: readonly (keyof typeof now)[]): void => {
    for (const field of fields) if (jsonEqual(now[field], was[field])) delete now[field];
  };
  if (!hasHealthCheck(now)) drop("healthCheckNodePort");
  if (!isExternallyAccessible(now)) drop("externalTrafficPolicy");
  if (now.type === was.type) return;
  if (now.type !== "LoadBalancer") drop("allocateLoadBalancerNodePorts", "loadBalancerClass");
  if (now.type === "NodePort" || now.type === "LoadBalancer") return;
  const held = new Set((was.ports ?? []).map(({ nodePort }) => nodePort));
  for (const port of now.ports ?? []) if (held.has(port.nodePort)) delete port.nodePort;
  if (now.type === "ExternalName") drop("clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy");
}

function defaultService({ spec }: Draft<Service>): void {
  if (spec === undefined) return;
  spec.sessionAffinity ||= "None";
  if (spec.sessionAffinity === "None") delete spec.sessionAffinityConfig;
  else {
    const config = (spec.sessionAffinityConfig ??= {});
    config.clientIP ??= {};
    config.clientIP.timeoutSeconds ??= 10_800;
  }
  spec.type ||= "ClusterIP";
  for (const port of spec.ports ?? []) {
    port.protocol ||= "TCP";
    if (port.targetPort === undefined || port.targetPort === 0 || port.targetPort === "") port.targetPort = port.port;
  }
  if (isExternallyAccessible(spec)) spec.externalTrafficPolicy ||= "Cluster";
  if (spec.type !== "ExternalName") spec.internalTrafficPolicy ??= "Cluster";
  if (spec.type === "LoadBalancer") spec.allocateLoadBalancerNodePorts ??= true;
}

export const endpointsStrategy = defineStrategy<Endpoints>({
  allowCreateOnUpdate: true,
  defaults({ subsets }) {
    for (const subset of subsets ?? []) for (const port of subset.ports ?? []) port.protocol ||= "TCP";
  },
  validate: validateEndpoints,
});

export const secretStrategy = defineStrategy<Secret>({
  defaults(secret) {
    secret.type ||= "Opaque";
    foldStringData(secret);
  },
  validate: validateSecret,
  validateUpdate: validateSecretUpdate,
});

/** `stringData` is only a way to write `data`. */
function foldStringData(secret: Draft<Secret>): void {
  const { stringData } = secret;
  delete secret.stringData;
  if (stringData === undefined) return;
  const data = (secret.data ??= {});
  for (const [key, text] of Object.entries(stringData)) data[key] = encodeBase64(utf8(text));
}

export const configMapStrategy = defineStrategy<ConfigMap>({
  validate: validateConfigMap,
  validateUpdate: validateConfigMapUpdate,
});

export const serviceAccountStrategy = defineStrategy<ServiceAccount>({});

export const persistentVolumeStrategy = defineStrategy<PersistentVolume>({
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.persistentVolumeReclaimPolicy ||= "Retain";
    spec.volumeMode ??= "Filesystem";
    if (spec.hostPath !== undefined) spec.hostPath.type ??= "";
  },
  initialStatus: () => ({ phase: "Pending" }),
  validate: validatePersistentVolume,
  validateUpdate: validatePersistentVolumeUpdate,
});

export const persistentVolumeClaimStrategy = defineStrategy<PersistentVolumeClaim>({
  defaults({ spec }) {
    if (spec !== undefined) spec.volumeMode ??= "Filesystem";
  },
  initialStatus: () => ({ phase: "Pending" }),
  validate: validatePersistentVolumeClaim,
  validateUpdate: validatePersistentVolumeClaimUpdate,
});

export const limitRangeStrategy = defineStrategy<LimitRange>({
  allowCreateOnUpdate: true,
  defaults({ spec }) {
    for (const limit of spec?.limits ?? []) {
      if (limit.type !== "Container") continue;
      const standard = { ...limit.max, ...limit.default };
      const request = { ...limit.min, ...standard, ...limit.defaultRequest };
      if (Object.keys(standard).length > 0) limit.default = standard;
      if (Object.keys(request).length > 0) limit.defaultRequest = request;
    }
  },
  validate: validateLimitRange,
});

export const resourceQuotaStrategy = defineStrategy<ResourceQuota>({ validate: validateResourceQuota });

export const eventStrategy = defineStrategy<Event>({ allowCreateOnUpdate: true, validate: validateEvent });
