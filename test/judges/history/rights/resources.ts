// The kinds of which a run makes objects, and how each gets markers and references to other objects.
import type { Prng } from "@keelson/base";
import type { Markers } from "./markers.ts";

export type Resource = {
  readonly group: string;
  readonly resource: string;
  readonly kind: string;
  readonly isNamespaced: boolean;
  /** A change can replace all of its body. */
  readonly isMutable?: boolean;
  /** Everything but the metadata. */
  readonly body: (parts: BodyParts) => object;
};

export type BodyParts = {
  readonly prng: Prng;
  readonly markers: Markers;
  readonly namespace: string;
  readonly anyNamespace: string;
  /** A name of this resource, by default in the same namespace, of an object that may or may not exist. */
  readonly nameOf: (resource: string, namespace?: string) => string;
};

const labels = { app: "web" };

export const fluxGroup = "kustomize.toolkit.fluxcd.io";

function podSpec({ markers, anyNamespace, nameOf }: BodyParts): object {
  const host = `${nameOf("services", anyNamespace)}.${anyNamespace}.svc`;
  const env = [
    { name: "VALUE", value: markers.next("value") },
    { name: "HOST", value: host },
  ];
  const envFrom = [{ configMapRef: { name: nameOf("configmaps") } }, { secretRef: { name: nameOf("secrets") } }];
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: nameOf("persistentvolumeclaims") } }];
  return { containers: [{ name: "app", image: markers.next("value"), env, envFrom }], volumes };
}

function workload(parts: BodyParts): object {
  return { spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec(parts) } } };
}

function namespaced(id: string, kind: string, body: Resource["body"]): Resource {
  const [resource = "", ...group] = id.split(".");
  return { group: group.join("."), resource, kind, isNamespaced: true, body };
}

function clusterScoped(id: string, kind: string, body: Resource["body"]): Resource {
  return { ...namespaced(id, kind, body), isNamespaced: false };
}

function mutable(resource: Resource): Resource {
  return { ...resource, isMutable: true };
}

const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "" };

export const resources: readonly Resource[] = [
  mutable(namespaced("configmaps", "ConfigMap", ({ markers }) => ({ data: { key: markers.next("value") } }))),
  mutable(namespaced("secrets", "Secret", ({ markers }) => ({ data: { key: btoa(markers.next("secret")) } }))),
  namespaced("pods", "Pod", (parts) => ({
    spec: { ...podSpec(parts), ...(parts.prng.chance(0.8) && { nodeName: parts.nameOf("nodes") }) },
  })),
  mutable(namespaced("deployments.apps", "Deployment", workload)),
  namespaced("replicasets.apps", "ReplicaSet", workload),
  namespaced("services", "Service", () => ({ spec: { clusterIP: "None", selector: labels } })),
  namespaced("persistentvolumeclaims", "PersistentVolumeClaim", ({ nameOf }) => ({
    spec: { ...storage, volumeName: nameOf("persistentvolumes"), resources: { requests: { storage: "1Gi" } } },
  })),
  namespaced("networkpolicies.networking.k8s.io", "NetworkPolicy", () => ({ spec: { podSelector: {} } })),
  namespaced("events", "Event", ({ markers, namespace, nameOf }) => ({
    involvedObject: { kind: "Pod", namespace, name: nameOf("pods") },
    type: "Warning",
    message: markers.next("value"),
  })),
  mutable(namespaced("widgets.example.com", "Widget", ({ markers }) => ({ spec: { color: markers.next("value") } }))),
  namespaced(`kustomizations.${fluxGroup}`, "Kustomization", ({ markers }) => ({
    spec: { path: markers.next("value") },
  })),
  clusterScoped("nodes", "Node", ({ markers }) => ({
    spec: { taints: [{ key: markers.next("value"), effect: "NoSchedule" }] },
    status: {
      addresses: [{ type: "InternalIP", address: "192.0.2.1" }],
      daemonEndpoints: { kubeletEndpoint: { Port: 10_250 } },
    },
  })),
  clusterScoped("persistentvolumes", "PersistentVolume", ({ markers }) => ({
    spec: { ...storage, capacity: { storage: "1Gi" }, hostPath: { path: `/${markers.next("value")}` } },
  })),
];

export function resourceNamed(name: string): Resource {
  const found = resources.find(({ resource }) => resource === name);
  if (found === undefined) throw new Error(`there is no resource ${name}`);
  return found;
}

type Located = Pick<Resource, "group" | "resource">;

export function apiVersionOf({ group }: Located): string {
  return group === "" ? "v1" : `${group}/v1`;
}

/** `deployments.apps`, or `pods`. */
export function idOf({ group, resource }: Located): string {
  return group === "" ? resource : `${resource}.${group}`;
}

/** An empty namespace means all of them, and an empty name the list. */
export function pathOf(located: Located, namespace: string, name = ""): string {
  const root = `/${located.group === "" ? "api" : "apis"}/${apiVersionOf(located)}`;
  return `${root}${namespace === "" ? "" : `/namespaces/${namespace}`}/${located.resource}${name === "" ? "" : `/${name}`}`;
}
