// The workloads whose failover is judged and timed. They run the program of test/interop/go-client/go/failover, which a
// read-only host path brings into the sample image.
import { join } from "node:path";
import { failoverAnnotation } from "@keelson/api";
import { outputOf } from "../../fixtures/machines/lab.ts";
import { runCommand } from "../local-cluster.ts";

/** The names under which fenced pods write to the outside witness. */
export const identities = ["memory", "disk", "operator"] as const;

export const sharedFile = "/data/holders";

export type WorkloadOptions = {
  /** The program's path on every machine. */
  readonly program: string;
  /** Of the outside witness, with its port. */
  readonly address: string;
};

/** Returns the path of the program. */
export async function buildProgram(folder: string): Promise<string> {
  const program = join(folder, "failover");
  const build = ["build", "-C", join(import.meta.dirname, "../../interop/go-client/go"), "-o", program, "./failover"];
  outputOf(await runCommand("go", build, { CGO_ENABLED: "0" }), build);
  return program;
}

/** `web` is a Deployment with default settings, and `disk` needs a claim of that name. */
export function workloads({ program, address }: WorkloadOptions): readonly object[] {
  const programMount = { name: "program", mountPath: "/failover", readOnly: true };
  const programVolume = { name: "program", hostPath: { path: program } };
  const running = (words: readonly string[], volumeMounts: readonly object[] = []) => ({
    name: "main",
    image,
    command: ["/failover", ...words],
    env: [{ name: "POD_UID", valueFrom: { fieldRef: { fieldPath: "metadata.uid" } } }],
    volumeMounts: [programMount, ...volumeMounts],
  });
  const apart = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app: "operator" } } };
  const rbac = "rbac.authorization.k8s.io";
  return [
    workload("Deployment", "web", { spec: { containers: [{ name: "main", image }] } }),
    workload("StatefulSet", "memory", {
      annotations: fenced,
      spec: { containers: [running(["write", address, "memory"])], volumes: [programVolume] },
    }),
    workload("StatefulSet", "disk", {
      annotations: fenced,
      spec: {
        containers: [running(["write", address, "disk", sharedFile], [{ name: "data", mountPath: "/data" }])],
        volumes: [programVolume, { name: "data", persistentVolumeClaim: { claimName: "disk" } }],
      },
    }),
    workload("Deployment", "operator", {
      replicas: 2,
      annotations: fenced,
      spec: {
        containers: [running(["lead", address, "operator"])],
        volumes: [programVolume],
        affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } },
      },
    }),
    {
      apiVersion: `${rbac}/v1`,
      kind: "Role",
      metadata: { name: "operator" },
      rules: [{ apiGroups: ["coordination.k8s.io"], resources: ["leases"], verbs: ["get", "create", "update"] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "RoleBinding",
      metadata: { name: "operator" },
      roleRef: { apiGroup: rbac, kind: "Role", name: "operator" },
      subjects: [{ kind: "ServiceAccount", name: "default", namespace: "default" }],
    },
  ];
}

const image = "keelson.local/web:1";
const fenced = { [failoverAnnotation]: "fence" };

type Template = { readonly replicas?: number; readonly annotations?: object; readonly spec: object };

function workload(kind: string, name: string, { replicas = 1, annotations, spec }: Template): object {
  const labels = { app: name };
  const template = { metadata: { labels, annotations }, spec };
  return {
    apiVersion: "apps/v1",
    kind,
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template },
  };
}
