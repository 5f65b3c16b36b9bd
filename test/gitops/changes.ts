// The life of a small application in git, as a series of commits.
import type { JsonObject } from "@keelson/api";
import {
  budget,
  claim,
  deployment,
  type Manifest,
  manifest,
  mounting,
  patched,
  service,
  statefulSet,
  workload,
} from "@keelson/plan/testing";
import type { Tool } from "./tools.ts";

/** One commit. Objects are named as `KIND/NAME`, and are in the namespace `shop` unless they state another. */
export type Change = {
  readonly title: string;
  readonly put?: readonly Manifest[];
  readonly remove?: readonly string[];
  /** A kubectl command that changes the cluster before the commit. */
  readonly byHand?: string;
};

const settings = (name: string, data: JsonObject): Manifest => manifest("v1 ConfigMap", name, { data });
const annotated = (object: Manifest, annotations: JsonObject): Manifest =>
  patched(object, { metadata: { annotations } });
const reading = (name: string) => ({ image: "app:2", container: { envFrom: [{ configMapRef: { name } }] } });
const frozen = (mode: string): Manifest => patched(settings("frozen", { mode }), { immutable: true });

const definition = manifest("apiextensions.k8s.io/v1 CustomResourceDefinition", "gadgets.example.org", {
  spec: {
    group: "example.org",
    scope: "Namespaced",
    names: { kind: "Gadget", plural: "gadgets" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
      },
    ],
  },
});

/** Each change starts from the result of those before it. */
export function changesFor({ keep, force, release }: Tool): readonly Change[] {
  return [
    {
      title: "a new application",
      put: [
        manifest("v1 Namespace", "shop"),
        deployment("web", 2),
        service("web"),
        budget("web", { maxUnavailable: 1 }),
        settings("web-1", { mode: "a" }),
        frozen("a"),
      ],
    },
    { title: "a new image", put: [deployment("web", 2, reading("web-1"))] },
    {
      title: "a Service's port",
      put: [patched(service("web"), { spec: { ports: [{ port: 8080, targetPort: "http" }] } })],
    },
    { title: "a ConfigMap's value", put: [settings("web-1", { mode: "b" })] },
    {
      title: "a ConfigMap under a new name",
      put: [settings("web-2", { mode: "c" }), deployment("web", 2, reading("web-2"))],
      remove: ["ConfigMap/web-1"],
    },
    { title: "a quantity in other words", put: [deployment("web", 2, { ...reading("web-2"), cpu: "0.1" })] },
    {
      title: "a commit after kubectl set env",
      byHand: "set env deployment/web DEBUG=1",
      put: [settings("web-2", { mode: "d" })],
    },
    { title: "replicas leave the manifest", put: [workload("Deployment", "web", {}, reading("web-2"))] },
    {
      title: "a commit after kubectl scale",
      byHand: "scale deployment/web --replicas=3",
      put: [settings("web-2", { mode: "e" })],
    },
    {
      title: "the takeover of an object",
      byHand: "create configmap legacy --from-literal=mode=a",
      put: [settings("legacy", { mode: "a" })],
    },
    {
      title: "workloads with volumes",
      put: [
        statefulSet("db", 1, "disk"),
        claim("files", "disk"),
        annotated(claim("archive", "disk"), keep),
        deployment("files", 1, mounting({ persistentVolumeClaim: { claimName: "files" } })),
      ],
    },
    {
      title: "an immutable field beside a valid edit",
      put: [frozen("b"), settings("web-2", { mode: "f" })],
      remove: ["ConfigMap/legacy"],
    },
    { title: "the same by force", put: [annotated(frozen("b"), force)] },
    {
      title: "a CRD with an object",
      put: [definition, manifest("example.org/v1 Gadget", "one", { spec: { size: 1 } })],
      remove: ["ConfigMap/frozen"],
    },
    { title: "the CRD leaves the source", remove: ["CustomResourceDefinition/gadgets.example.org", "Gadget/one"] },
    { title: "a new chart", put: [release("1.0.0", { replicas: 2 })] },
    { title: "the chart's values", put: [release("1.0.0", { replicas: 3 })] },
    { title: "the chart's version", put: [release("2.0.0", { replicas: 3 })] },
    { title: "the chart leaves the source", remove: ["HelmRelease/shop", "Application/shop"] },
    {
      title: "volumes leave the source, and one is kept",
      remove: ["StatefulSet/db", "Deployment/files", "PersistentVolumeClaim/files", "PersistentVolumeClaim/archive"],
    },
    {
      title: "the namespace leaves the source",
      remove: ["Namespace/shop", "Deployment/web", "Service/web", "PodDisruptionBudget/web", "ConfigMap/web-2"],
    },
  ];
}

/** Returns the source after a change. */
export function edited(source: readonly Manifest[], { put = [], remove = [] }: Change): readonly Manifest[] {
  const idOf = ({ kind, metadata }: Manifest): string => `${kind}/${metadata.name}`;
  const replaced = new Set([...remove, ...put.map(idOf)]);
  const placed = put.map((one) =>
    one.kind === "Namespace" || one === definition
      ? one
      : patched(one, { metadata: { namespace: one.metadata.namespace ?? "shop" } }),
  );
  return [...source.filter((one) => !replaced.has(idOf(one))), ...placed];
}
