// The pods that both kubelets run: one for each rule by which requests and limits become cgroup settings and OOM scores.
import { image } from "../application.ts";

export const nodeName = "second";
/** System priority classes are reserved for this namespace. */
export const namespace = "kube-system";

const container = (name: string, resources: object = {}): object => ({
  name,
  image,
  command: ["sleep", "86400"],
  resources,
});
const small = { cpu: "50m", memory: "32Mi" };
const large = { cpu: "250m", memory: "128Mi" };

const specs: Readonly<Record<string, object>> = {
  "best-effort": { containers: [container("main")] },
  guaranteed: { containers: [container("main", { limits: small })] },
  "requests-only": { containers: [container("main", { requests: { cpu: "20m", memory: "300Mi" } })] },
  limited: {
    containers: [
      container("a", { requests: small, limits: large }),
      container("b", { limits: { cpu: "1m", memory: "20M" } }),
    ],
  },
  "partly-limited": { containers: [container("a", { requests: small, limits: large }), container("b")] },
  sidecar: {
    initContainers: [
      { ...container("sidecar", { requests: { memory: "8Mi" }, limits: small }), restartPolicy: "Always" },
      { ...container("init", { requests: small, limits: { cpu: "500m", memory: "256Mi" } }), command: ["true"] },
    ],
    containers: [container("main", { requests: { cpu: "10m", memory: "100Mi" }, limits: large })],
  },
  critical: { priorityClassName: "system-node-critical", containers: [container("main", { requests: small })] },
  overhead: { runtimeClassName: "overhead", containers: [container("main", { limits: small })] },
  "pod-level": {
    resources: { requests: { cpu: "60m", memory: "100Mi" }, limits: large },
    containers: [container("a", { requests: { memory: "16Mi" } }), container("b")],
  },
  "huge-pages": {
    securityContext: { sysctls: [{ name: "net.ipv4.ip_unprivileged_port_start", value: "80" }] },
    containers: [container("main", { limits: { ...small, "hugepages-2Mi": "4Mi" } })],
  },
};

export const runtimeClass = {
  apiVersion: "node.k8s.io/v1",
  kind: "RuntimeClass",
  metadata: { name: "overhead" },
  handler: "runc",
  overhead: { podFixed: { cpu: "10m", memory: "16Mi" } },
};

export const pods = Object.entries(specs).map(([name, spec]) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace, labels: { app: "compared" } },
  spec: { nodeName, automountServiceAccountToken: false, tolerations: [{ operator: "Exists" }], ...spec },
}));
