// Small applications as charts install them, each in a namespace with its own name.
import type { JsonObject } from "@keelson/api";
import * as make from "./manifests.ts";
import { deployment, type Manifest, manifest, patched, service } from "./manifests.ts";

/** Returns the objects as hooks that run before an upgrade, the Job last, and that are deleted afterwards. */
export function asHooks(objects: readonly Manifest[], event = "pre-upgrade"): readonly Manifest[] {
  const annotations = { "helm.sh/hook": event, "helm.sh/hook-delete-policy": "hook-succeeded" };
  return objects.map((one) =>
    patched(one, {
      metadata: { annotations: { ...annotations, "helm.sh/hook-weight": one.kind === "Job" ? "1" : "0" } },
    }),
  );
}

/** Returns a Job with these arguments that may create Secrets, with its account and rights. */
export function secretMaker(...args: readonly string[]): readonly Manifest[] {
  return [
    ...make.clusterRights("setup", "default", { apiGroups: [""], resources: ["secrets"], verbs: ["create"] }),
    manifest("v1 ServiceAccount", "setup"),
    make.job("setup", { pod: { serviceAccountName: "setup" }, container: { args } }),
  ];
}

/** Returns an operator of a kind in the group example.com that may start StatefulSets, with its account and rights. */
export function operatorOf(
  kind: string,
  shape: make.Shape = {},
  ...further: readonly JsonObject[]
): readonly Manifest[] {
  const name = kind.toLowerCase();
  const own = { apiGroups: ["example.com"], resources: [`${name}s`, `${name}s/status`], verbs: ["watch", "update"] };
  const starting = { apiGroups: ["apps"], resources: ["statefulsets"], verbs: ["create"] };
  return [
    ...make.clusterRights(name, name, own, starting, ...further),
    ...make.within(
      name,
      manifest("v1 ServiceAccount", name),
      deployment(name, 1, { ...shape, pod: { serviceAccountName: name } }),
    ),
  ];
}

/** Returns an object of that kind in its operator's namespace. */
export function instanceOf(kind: string, metadata: JsonObject = {}): Manifest {
  return manifest(`example.com/v1 ${kind}`, "main", { metadata: { namespace: kind.toLowerCase(), ...metadata } });
}

/** Returns the namespace and the definition that the operator of a kind needs. */
export function homeOf(kind: string): readonly Manifest[] {
  return [manifest("v1 Namespace", kind.toLowerCase()), make.definition(kind)];
}

/** Returns an ingress controller in the namespace `proxy`, with its default class and its load balancer. */
export function proxy(shape: make.Shape = {}, port = 80): readonly Manifest[] {
  const rights = { apiGroups: ["networking.k8s.io"], resources: ["ingresses/status"], verbs: ["update"] };
  const annotations = { "ingressclass.kubernetes.io/is-default-class": "true" };
  return [
    manifest("networking.k8s.io/v1 IngressClass", "proxy", {
      metadata: { annotations },
      spec: { controller: "example.com/proxy" },
    }),
    ...make.clusterRights("proxy", "proxy", rights),
    ...make.within(
      "proxy",
      manifest("v1 ServiceAccount", "proxy"),
      deployment("proxy", 1, { ...shape, pod: { ...shape.pod, serviceAccountName: "proxy" } }),
      patched(service("proxy"), {
        metadata: { name: "public" },
        spec: { type: "LoadBalancer", ports: [{ port, targetPort: "http" }] },
      }),
    ),
  ];
}

/** Returns a client and a cache of the release `test`, in the namespace `pair`. The cache also has a port for metrics. */
export function pair(): readonly Manifest[] {
  const ports = [
    { name: "http", containerPort: 80 },
    { name: "metrics", containerPort: 9090 },
  ];
  const annotations = { "meta.helm.sh/release-name": "test" };
  return make
    .within("pair", deployment("client", 1), deployment("cache", 1, { container: { ports } }), service("cache"))
    .map((one) => patched(one, { metadata: { annotations } }));
}

/** These rules of a NetworkPolicy admit the client to that cache, and every pod to its metrics. */
export const cacheRules = {
  client: { from: [{ podSelector: { matchLabels: { app: "client" } } }], ports: [{ port: "http" }] },
  monitors: { from: [{ namespaceSelector: {} }], ports: [{ port: "metrics" }] },
} as const;

/** Returns a NetworkPolicy for that cache. */
export function cachePolicy(spec: JsonObject): Manifest {
  const policy = make.networkPolicy("cache", { podSelector: { matchLabels: { app: "cache" } }, ...spec });
  return patched(policy, { metadata: { namespace: "pair" } });
}
