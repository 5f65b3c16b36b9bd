// Static pods, which a node runs from local manifests with or without an API server. Each is represented in the API by
// a mirror pod, which is never run and carries the static pod's status.
import {
  builtinKinds,
  decodeBody,
  formatTime,
  isMirrorPod,
  mirrorAnnotation,
  type Pod,
  referencedResource,
  strategyOf,
} from "@keelson/api";
import { fingerprint } from "./fingerprint.ts";

const sourceAnnotation = "kubernetes.io/config.source";
const hashAnnotation = "kubernetes.io/config.hash";
const seenAnnotation = "kubernetes.io/config.seen";

export type StaticPod = { readonly ok: true; readonly pod: Pod } | { readonly ok: false; readonly problem: string };

export type StaticPodInput = {
  readonly manifest: Uint8Array;
  /** The manifest's path. Identical manifests in two files are two pods. */
  readonly path: string;
  readonly nodeName: string;
  readonly nowMs: number;
};

/** Reads a manifest as the API server would read it, JSON or YAML. */
export function staticPod({ manifest, path, nodeName, nowMs }: StaticPodInput): StaticPod {
  const kind = builtinKinds.byResource("", "v1", "pods");
  if (kind === undefined) return { ok: false, problem: "there are no pods" };
  const decoded = decodeBody(manifest, "application/yaml", { expected: kind, fieldValidation: "Ignore" });
  if (!decoded.ok) return { ok: false, problem: decoded.status.message };
  const read = decoded.object as Pod;
  const base = read.metadata?.name ?? "";
  if (base === "") return { ok: false, problem: "the pod has no name" };
  const hash = fingerprint(JSON.stringify([read.metadata, read.spec, nodeName, path]));
  const named: Pod = {
    ...read,
    metadata: {
      ...read.metadata,
      name: `${base}-${nodeName}`,
      namespace: read.metadata?.namespace ?? "default",
      uid: hash,
      annotations: {
        ...read.metadata?.annotations,
        [sourceAnnotation]: "file",
        [hashAnnotation]: hash,
        [seenAnnotation]: formatTime(nowMs),
      },
    },
    spec: {
      containers: [],
      ...read.spec,
      nodeName,
      // Static pods are not evicted by NoExecute taints.
      tolerations: [...(read.spec?.tolerations ?? []), { operator: "Exists", effect: "NoExecute" }],
    },
  };
  const strategy = strategyOf(kind);
  const pod = strategy.defaults(named as Parameters<typeof strategy.defaults>[0]);
  // NodeRestriction would refuse its mirror pod, so it would run without being visible in the API.
  const referenced = referencedResource(pod);
  if (referenced !== undefined) return { ok: false, problem: `static pods may not reference ${referenced}` };
  const [problem] = strategy.validateCreate(pod);
  return problem === undefined
    ? { ok: true, pod: pod as Pod }
    : { ok: false, problem: `${problem.field}: ${problem.message}` };
}

/** Whether the pod comes from a local manifest. */
export function isStatic(pod: Pod): boolean {
  return pod.metadata?.annotations?.[sourceAnnotation] === "file" && !isMirrorPod(pod);
}

/** Whether the mirror pod matches the current version of the static pod. */
export function mirrors(mirror: Pod, pod: Pod): boolean {
  return mirror.metadata?.annotations?.[mirrorAnnotation] === pod.metadata?.uid;
}

/** The mirror pod to create. It is owned by the Node, and deleted with it. */
export function mirrorOf(pod: Pod, node: { readonly name: string; readonly uid: string } | undefined): Pod {
  const { name, namespace, labels, annotations, uid = "" } = pod.metadata ?? {};
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      ...(name === undefined ? {} : { name }),
      ...(namespace === undefined ? {} : { namespace }),
      ...(labels === undefined ? {} : { labels }),
      annotations: { ...annotations, [mirrorAnnotation]: uid },
      ...(node === undefined
        ? {}
        : { ownerReferences: [{ apiVersion: "v1", kind: "Node", controller: true, ...node }] }),
    },
    ...(pod.spec === undefined ? {} : { spec: pod.spec }),
  };
}
