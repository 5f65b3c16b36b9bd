// The table of strategies, and the generic behaviour added to each: separating spec from status, copying objects into
// drafts, and validating metadata.
import type { Pod } from "../gen/core-v1.ts";
import type { Kind } from "../kinds/kind.ts";
import { draftOf } from "../object/json.ts";
import type { KubeObject } from "../object/kube-object.ts";
import { defaultNameRule, validateObjectMeta } from "../validation/object-meta-validation.ts";
import { Problems } from "../validation/problems.ts";
import * as core from "./core-strategies.ts";
import * as other from "./other-strategies.ts";
import type { AnyStrategy, KindStrategy } from "./strategy.ts";
import * as small from "./small-strategies.ts";
import * as workload from "./workload-strategies.ts";

const strategies: Readonly<Record<string, AnyStrategy>> = {
  "core.v1.Pod": core.podStrategy,
  "core.v1.Node": core.nodeStrategy,
  "core.v1.Namespace": core.namespaceStrategy,
  "core.v1.Service": core.serviceStrategy,
  "core.v1.Endpoints": core.endpointsStrategy,
  "core.v1.Secret": core.secretStrategy,
  "core.v1.ConfigMap": core.configMapStrategy,
  "core.v1.ServiceAccount": core.serviceAccountStrategy,
  "core.v1.PersistentVolume": core.persistentVolumeStrategy,
  "core.v1.PersistentVolumeClaim": core.persistentVolumeClaimStrategy,
  "core.v1.LimitRange": core.limitRangeStrategy,
  "core.v1.ResourceQuota": core.resourceQuotaStrategy,
  "core.v1.Event": core.eventStrategy,
  "core.v1.PodTemplate": workload.podTemplateStrategy,
  "core.v1.ReplicationController": workload.replicationControllerStrategy,
  "apps.v1.Deployment": workload.deploymentStrategy,
  "apps.v1.ReplicaSet": workload.replicaSetStrategy,
  "apps.v1.DaemonSet": workload.daemonSetStrategy,
  "apps.v1.StatefulSet": workload.statefulSetStrategy,
  "apps.v1.ControllerRevision": workload.controllerRevisionStrategy,
  "batch.v1.Job": workload.jobStrategy,
  "batch.v1.CronJob": workload.cronJobStrategy,
  "autoscaling.v2.HorizontalPodAutoscaler": workload.hpaStrategy,
  "autoscaling.v1.HorizontalPodAutoscaler": workload.hpaV1Strategy,
  "policy.v1.PodDisruptionBudget": workload.podDisruptionBudgetStrategy,
  "networking.v1.Ingress": other.ingressStrategy,
  "networking.v1.IngressClass": other.ingressClassStrategy,
  "networking.v1.NetworkPolicy": other.networkPolicyStrategy,
  "discovery.v1.EndpointSlice": other.endpointSliceStrategy,
  "events.v1.Event": { allowCreateOnUpdate: true },
  "rbac.v1.Role": other.roleStrategy,
  "rbac.v1.ClusterRole": other.roleStrategy,
  "rbac.v1.RoleBinding": other.roleBindingStrategy,
  "rbac.v1.ClusterRoleBinding": other.roleBindingStrategy,
  "coordination.v1.Lease": other.leaseStrategy,
  "storage.v1.StorageClass": other.storageClassStrategy,
  "storage.v1.CSIDriver": other.csiDriverStrategy,
  "scheduling.v1.PriorityClass": other.priorityClassStrategy,
  "certificates.v1.CertificateSigningRequest": other.certificateSigningRequestStrategy,
  "admissionregistration.v1.ValidatingWebhookConfiguration": other.validatingWebhookStrategy,
  "admissionregistration.v1.MutatingWebhookConfiguration": other.mutatingWebhookStrategy,
  "admissionregistration.v1.ValidatingAdmissionPolicy": other.admissionPolicyStrategy,
  "admissionregistration.v1.ValidatingAdmissionPolicyBinding": other.admissionPolicyBindingStrategy,
  "admissionregistration.v1.MutatingAdmissionPolicy": other.mutatingPolicyStrategy,
  "admissionregistration.v1.MutatingAdmissionPolicyBinding": other.mutatingPolicyBindingStrategy,
  "certificates.v1.ClusterTrustBundle": small.clusterTrustBundleStrategy,
  "networking.v1.IPAddress": small.ipAddressStrategy,
  "networking.v1.ServiceCIDR": small.serviceCidrStrategy,
  "resource.v1.DeviceClass": { hasGeneration: true },
  "resource.v1.DeviceTaintRule": small.deviceTaintRuleStrategy,
  "resource.v1.ResourceClaim": small.resourceClaimStrategy,
  "resource.v1.ResourceClaimTemplate": small.resourceClaimTemplateStrategy,
  "resource.v1.ResourceSlice": small.resourceSliceStrategy,
  "storage.v1.VolumeAttributesClass": small.volumeAttributesClassStrategy,
  "storagemigration.v1.StorageVersionMigration": small.storageVersionMigrationStrategy,
  "apiregistration.v1.APIService": other.apiServiceStrategy,
  "flowcontrol.v1.FlowSchema": other.flowSchemaStrategy,
  "flowcontrol.v1.PriorityLevelConfiguration": other.priorityLevelStrategy,
};

const plainStrategy: AnyStrategy = {};
const customStrategy: AnyStrategy = { hasGeneration: true, allowUnconditionalUpdate: false };
const built = new WeakMap<Kind, KindStrategy>();

/** The strategy of a kind. Kinds without one get generic behaviour. */
export function strategyOf(kind: Kind): KindStrategy {
  const known = built.get(kind);
  if (known !== undefined) return known;
  const spec =
    kind.page ?? (kind.definition === undefined ? customStrategy : (strategies[kind.definition] ?? plainStrategy));
  const strategy = buildStrategy(kind, spec);
  built.set(kind, strategy);
  return strategy;
}

function buildStrategy(kind: Kind, spec: AnyStrategy): KindStrategy {
  const hasStatus = kind.subresources.some((subresource) => subresource.name === "status");
  const check = (object: KubeObject): Problems => {
    const problems = new Problems();
    validateObjectMeta(object, kind, spec.nameProblems ?? defaultNameRule, problems.at("metadata"));
    spec.validate?.(object, problems);
    return problems;
  };
  return {
    defaults: (object) => (spec.defaults === undefined ? object : changed(object, spec.defaults)),
    prepareForCreate: (object) => {
      const status = hasStatus ? (spec.initialStatus?.(object) ?? {}) : undefined;
      const started =
        hasStatus && kind.definition !== undefined
          ? withStatus(object, status)
          : hasStatus
            ? withStatus(object, undefined)
            : object;
      return spec.onCreate === undefined ? started : changed(started, spec.onCreate);
    },
    prepareForUpdate: (object, old, subresource) => prepareForUpdate({ object, old, subresource, hasStatus, spec }),
    prepareForDelete: (object, now) => spec.onDelete?.(object, now) ?? object,
    validateCreate: (object) => {
      const problems = check(object);
      spec.validateCreate?.(object, problems);
      return problems.found;
    },
    validateUpdate: (object, old, subresource) => {
      if (subresource === "status" || subresource === "approval") {
        const problems = new Problems();
        const rules = subresource === "status" ? spec.validateStatus : spec.validateApproval;
        rules?.(object, old, problems);
        return problems.found;
      }
      if (subresource === "finalize") return [];
      const problems = check(object);
      if (subresource === "resize") spec.validateResize?.(object, old, problems);
      else spec.validateUpdate?.(object, old, problems);
      return problems.found;
    },
    allowUnconditionalUpdate: spec.allowUnconditionalUpdate ?? true,
    allowCreateOnUpdate: spec.allowCreateOnUpdate ?? false,
    hasGeneration: spec.hasGeneration ?? false,
    hasStatusApart: spec.hasStatusApart ?? false,
  };
}

function changed(object: KubeObject, change: (draft: never) => void): KubeObject {
  const draft = draftOf(object);
  (change as (draft: unknown) => void)(draft);
  return draft as KubeObject;
}

function withStatus(object: KubeObject, status: unknown): KubeObject {
  const { status: _given, ...rest } = object;
  return (status === undefined ? rest : { ...rest, status }) as KubeObject;
}

type Update = {
  readonly object: KubeObject;
  readonly old: KubeObject;
  readonly subresource: string;
  readonly hasStatus: boolean;
  readonly spec: AnyStrategy;
};

function prepareForUpdate({ object, old, subresource, hasStatus, spec }: Update): KubeObject {
  switch (subresource) {
    case "status":
      return withStatus({ ...old, metadata: statusMetadata(object, old, spec) }, object["status"]);
    case "approval": {
      // The approval subresource changes only conditions, so an approver cannot issue the certificate.
      const { conditions } = (object["status"] ?? {}) as { readonly conditions?: unknown };
      const status = { ...(old["status"] as object | undefined), conditions };
      return withStatus({ ...old, metadata: statusMetadata(object, old, spec) }, status);
    }
    case "finalize":
      return { ...old, spec: object["spec"] };
    case "ephemeralcontainers": {
      const { ephemeralContainers } = (object["spec"] ?? {}) as { readonly ephemeralContainers?: unknown };
      return {
        ...old,
        metadata: { ...old.metadata, managedFields: object.metadata.managedFields },
        spec: { ...(old["spec"] as object), ephemeralContainers },
      };
    }
    case "resize":
      return resized(object as Pod, old as Pod) as KubeObject;
    default: {
      const kept = hasStatus ? withStatus(object, old["status"]) : object;
      const update = spec.onUpdate;
      return update === undefined ? kept : changed(kept, (draft: unknown) => update(draft as never, old));
    }
  }
}

/** The resize subresource changes only container resources and resize policies. */
function resized(pod: Pod, old: Pod): Pod {
  const wanted = new Map(pod.spec?.containers.map((container) => [container.name, container]));
  const containers = (old.spec?.containers ?? []).map((container) => {
    const { resizePolicy, resources } = wanted.get(container.name) ?? container;
    return { ...container, resources, ...(resizePolicy === undefined ? {} : { resizePolicy }) };
  });
  return {
    ...old,
    metadata: { ...old.metadata, managedFields: pod.metadata?.managedFields },
    spec: { ...old.spec, containers },
  };
}

/** The metadata that the status subresource may change: annotations, and labels where upstream allows it. */
function statusMetadata(object: KubeObject, old: KubeObject, spec: AnyStrategy): KubeObject["metadata"] {
  const { annotations, managedFields, resourceVersion, uid } = object.metadata;
  const labels = spec.statusMayChangeLabels === true ? object.metadata.labels : old.metadata.labels;
  const { annotations: _a, labels: _l, managedFields: _m, ...rest } = old.metadata;
  return {
    ...rest,
    ...(labels === undefined ? {} : { labels }),
    ...(annotations === undefined ? {} : { annotations }),
    ...(managedFields === undefined ? {} : { managedFields }),
    ...(resourceVersion === undefined ? {} : { resourceVersion }),
    ...(uid === undefined ? {} : { uid }),
  };
}
