// Small manifests. A workload's pods have the label `app` with its name.
import { type JsonObject, mergePatch } from "@keelson/api";
import type { ManifestObject } from "@keelson/control/manifests";

export type Manifest = ManifestObject & JsonObject;

export function manifest(type: string, name: string, fields: JsonObject = {}): Manifest {
  const [apiVersion = "", kind = ""] = type.split(" ");
  return patched({ apiVersion, kind, metadata: { name } }, fields);
}

export function patched(object: Manifest, patch: JsonObject): Manifest {
  return mergePatch(object, patch) as Manifest;
}

export function node(name: string, zone: string, cpu = "4"): Manifest {
  const capacity = { cpu, memory: "64Gi", pods: "110" };
  return manifest("v1 Node", name, {
    metadata: { labels: { "kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone } },
    status: { capacity, allocatable: capacity, conditions: [{ type: "Ready", status: "True" }] },
  });
}

/** `pod` and `container` are added to the pod's spec and to its container. */
export type Shape = {
  readonly image?: string;
  readonly cpu?: string;
  readonly pod?: JsonObject;
  readonly container?: JsonObject;
};

export function template(name: string, { image = "app:1", cpu = "100m", pod, container }: Shape = {}): JsonObject {
  const main = {
    name: "main",
    image,
    ports: [{ name: "http", containerPort: 80 }],
    resources: { requests: { cpu } },
    ...container,
  };
  return { metadata: { labels: { app: name } }, spec: { containers: [main], ...pod } };
}

export function workload(kind: string, name: string, spec: JsonObject, shape?: Shape): Manifest {
  return manifest(`apps/v1 ${kind}`, name, {
    spec: { selector: { matchLabels: { app: name } }, template: template(name, shape), ...spec },
  });
}

export function deployment(name: string, replicas: number, shape?: Shape): Manifest {
  return workload("Deployment", name, { replicas }, shape);
}

/** With one claim of 1Gi for each pod. */
export function statefulSet(name: string, replicas: number, storageClassName: string, shape?: Shape): Manifest {
  const spec = { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const volumeClaimTemplates = [{ metadata: { name: "data" }, spec }];
  return workload("StatefulSet", name, { replicas, serviceName: name, volumeClaimTemplates }, shape);
}

export function service(name: string): Manifest {
  return manifest("v1 Service", name, { spec: { selector: { app: name }, ports: [{ port: 80, targetPort: "http" }] } });
}

export function budget(name: string, spec: JsonObject): Manifest {
  return manifest("policy/v1 PodDisruptionBudget", name, {
    spec: { selector: { matchLabels: { app: name } }, ...spec },
  });
}

export function quota(hard: JsonObject): Manifest {
  return manifest("v1 ResourceQuota", "quota", { spec: { hard } });
}

/** Returns the objects in a namespace. */
export function within(namespace: string, ...objects: readonly Manifest[]): readonly Manifest[] {
  return objects.map((object) => patched(object, { metadata: { namespace } }));
}

/** Returns a Namespace, followed by the objects in it. */
export function namespaceWith(name: string, ...objects: readonly Manifest[]): readonly Manifest[] {
  return [manifest("v1 Namespace", name), ...within(name, ...objects)];
}

/** Returns a class whose volumes are made when a pod needs them, in the zone of that pod. */
export function storageClass(name: string, reclaimPolicy = "Delete"): Manifest {
  const fields = { provisioner: "csi.example.com", volumeBindingMode: "WaitForFirstConsumer", reclaimPolicy };
  return manifest("storage.k8s.io/v1 StorageClass", name, fields);
}

/** Returns a claim of 1Gi. */
export function claim(name: string, storageClassName: string): Manifest {
  const spec = { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  return manifest("v1 PersistentVolumeClaim", name, { spec });
}

/** Returns the shape of a pod that mounts one volume at /data. */
export function mounting(source: JsonObject): Shape {
  return {
    pod: { volumes: [{ name: "data", ...source }] },
    container: { volumeMounts: [{ name: "data", mountPath: "/data" }] },
  };
}

/** Returns the shape of a pod that reads one key of a Secret into its environment. */
export function readingKey(name: string, key: string): Shape {
  return { container: { env: [{ name: "PASSWORD", valueFrom: { secretKeyRef: { name, key } } }] } };
}

/** Returns a Job that runs one pod. */
export function job(name: string, shape: Shape = {}): Manifest {
  return manifest("batch/v1 Job", name, {
    spec: { template: template(name, { ...shape, pod: { ...shape.pod, restartPolicy: "Never" } }) },
  });
}

/** Returns an Ingress that sends each host to port 80 of the Service with its own name. */
export function ingress(name: string, hosts: readonly string[], spec: JsonObject = {}): Manifest {
  const http = { paths: [{ path: "/", pathType: "Prefix", backend: { service: { name, port: { number: 80 } } } }] };
  return manifest("networking.k8s.io/v1 Ingress", name, {
    spec: { rules: hosts.map((host) => ({ host, http })), ...spec },
  });
}

/** Returns a NetworkPolicy. By default it selects all pods. */
export function networkPolicy(name: string, spec: JsonObject): Manifest {
  return manifest("networking.k8s.io/v1 NetworkPolicy", name, { spec: { podSelector: {}, ...spec } });
}

/** Returns an autoscaler for the Deployment with its own name. */
export function autoscaler(name: string, minReplicas: number, maxReplicas: number): Manifest {
  const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name };
  return manifest("autoscaling/v2 HorizontalPodAutoscaler", name, {
    spec: { minReplicas, maxReplicas, scaleTargetRef },
  });
}

/** Returns a webhook that fails closed and is asked about each new object of a resource. It calls the Service with its own name. */
export function webhook(name: string, namespace: string, { group = "", resource = "pods" } = {}): Manifest {
  const rules = [{ operations: ["CREATE"], apiGroups: [group], apiVersions: ["v1"], resources: [resource] }];
  const common = { sideEffects: "None", admissionReviewVersions: ["v1"], failurePolicy: "Fail" };
  return manifest("admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration", name, {
    webhooks: [
      { name: `${name}.example.com`, clientConfig: { service: { namespace, name, port: 80 } }, rules, ...common },
    ],
  });
}

/** Returns the definition of a namespaced kind in the group example.com. */
export function definition(kind: string, properties: JsonObject = { size: { type: "integer" } }): Manifest {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", properties } };
  const versions = [{ name: "v1", served: true, storage: true, schema }];
  return manifest("apiextensions.k8s.io/v1 CustomResourceDefinition", `${plural}.example.com`, {
    spec: { group: "example.com", scope: "Namespaced", names: { kind, plural }, versions },
  });
}

/** Returns a ClusterRole and its binding to the ServiceAccount with the same name in a namespace. */
export function clusterRights(
  name: string,
  namespace: string,
  ...rules: readonly JsonObject[]
): readonly [Manifest, Manifest] {
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name };
  const subjects = [{ kind: "ServiceAccount", namespace, name }];
  return [
    manifest("rbac.authorization.k8s.io/v1 ClusterRole", name, { rules }),
    manifest("rbac.authorization.k8s.io/v1 ClusterRoleBinding", name, { roleRef, subjects }),
  ];
}

/** Returns a ServiceAccount, and a Deployment of one pod that runs as it. */
export function controller(name: string): readonly [Manifest, Manifest] {
  return [manifest("v1 ServiceAccount", name), deployment(name, 1, { pod: { serviceAccountName: name } })];
}

/** Returns the affinity of a pod that goes to a zone as long as it can. */
export function preferringZone(zone: string): JsonObject {
  const preference = { matchExpressions: [{ key: "topology.kubernetes.io/zone", operator: "In", values: [zone] }] };
  return { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } };
}
