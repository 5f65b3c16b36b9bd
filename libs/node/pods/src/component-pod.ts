// Keelson's own components are processes of the host. Each is shown in kube-system as a mirror pod, under the name and
// labels that kubeadm gives it. Such a pod only reports: nothing is run for it, and deleting it stops nothing.
import { formatTime, isJsonObject, parseJson, type Pod, type PodStatus } from "@keelson/api";
import { fingerprint } from "./fingerprint.ts";

const sourceAnnotation = "kubernetes.io/config.source";
const source = "host-process";
const image = "host-process";

/** One entry of a supervisor's processes.json. */
export type HostProcess = {
  readonly name: string;
  readonly kind: string;
  /** The node that it belongs to; undefined for the control plane and the add-ons. */
  readonly node?: string | undefined;
  readonly pid?: number | undefined;
  readonly logFile: string;
  readonly journalTag?: string | undefined;
  readonly alive: boolean;
  readonly ready: boolean;
  readonly stopped: boolean;
  readonly restarts: number;
  readonly lastExit?: string | undefined;
};

const kubeadmNames = new Map([
  ["store", "etcd"],
  ["apiserver", "kube-apiserver"],
  ["scheduler", "kube-scheduler"],
  ["controller-manager", "kube-controller-manager"],
  ["dns", "kube-dns"],
  ["proxy", "kube-proxy"],
  ["network", "pod-network"],
  ["node", "kubelet"],
]);
const controlPlaneKinds = new Set([
  "nats",
  "log-store",
  "metrics-database",
  "store",
  "apiserver",
  "scheduler",
  "controller-manager",
  "cloud-controller-manager",
]);

/** Undefined if the text is not such a file. */
export function parseHostProcesses(text: string): readonly HostProcess[] | undefined {
  const parsed = parseJson(text);
  const processes = parsed.ok && isJsonObject(parsed.value) ? parsed.value["processes"] : undefined;
  const isProcess = (one: unknown): boolean =>
    isJsonObject(one) && ["name", "kind", "logFile"].every((field) => typeof one[field] === "string");
  return Array.isArray(processes) && processes.every(isProcess) ? (processes as readonly HostProcess[]) : undefined;
}

export function isComponentPod(pod: Pod): boolean {
  return pod.metadata?.annotations?.[sourceAnnotation] === source;
}

/** As `mirrorOf` takes it. The replicas of a local cluster keep their numbers. */
export function componentPod({ name, kind, node }: HostProcess, nodeName: string): Pod {
  const component = kubeadmNames.get(kind) ?? kind;
  const replica = node === undefined ? (/-\d+$/.exec(name)?.[0] ?? "") : "";
  const pod = {
    metadata: {
      namespace: "kube-system",
      name: `${component}${replica}-${nodeName}`,
      labels: { component, tier: controlPlaneKinds.has(kind) ? "control-plane" : "node" },
      annotations: { [sourceAnnotation]: source },
    },
    spec: {
      nodeName,
      hostNetwork: true,
      priorityClassName: "system-node-critical",
      tolerations: [{ operator: "Exists" }],
      // The scheduler scores a container without requests as if it had some.
      containers: [{ name: component, image, resources: { requests: { cpu: "0", memory: "0" } } }],
    },
  } satisfies Pod;
  return { ...pod, metadata: { ...pod.metadata, uid: fingerprint(JSON.stringify(pod)) } };
}

/** The status for the mirror pod `shown`. Times are those at which a state was first seen. */
export function componentStatus(
  process: HostProcess,
  shown: Pod,
  at: { hostIps: readonly string[]; nowMs: number },
): PodStatus {
  const now = formatTime(at.nowMs);
  const present = shown.status ?? {};
  const [before] = present.containerStatuses ?? [];
  const { alive, ready, stopped, pid, lastExit } = process;
  const containerID = `process://${pid}`;
  const startedAt = (before?.containerID === containerID ? before.state?.running?.startedAt : undefined) ?? now;
  const reason = stopped ? "Stopped" : lastExit === undefined ? "Starting" : "CrashLoopBackOff";
  const waiting = { reason, ...(lastExit === undefined ? {} : { message: lastExit }) };
  const holds = { PodScheduled: true, Initialized: true, ContainersReady: ready, Ready: ready };
  const own = Object.entries(holds).map(([type, isTrue]) => {
    const status = isTrue ? "True" : "False";
    return (
      present.conditions?.find((one) => one.type === type && one.status === status) ?? {
        type,
        status,
        lastTransitionTime: now,
      }
    );
  });
  const [ip = "", ips] = [at.hostIps[0], at.hostIps.map((one) => ({ ip: one }))];
  return {
    ...present,
    phase: "Running",
    startTime: present.startTime ?? now,
    hostIP: ip,
    hostIPs: ips,
    podIP: ip,
    podIPs: ips,
    conditions: [...own, ...(present.conditions ?? []).filter(({ type }) => !Object.hasOwn(holds, type))],
    containerStatuses: [
      {
        name: shown.spec?.containers[0]?.name ?? "",
        image,
        imageID: "",
        ready,
        started: alive,
        restartCount: process.restarts,
        lastState: {},
        ...(alive ? { containerID, state: { running: { startedAt } } } : { state: { waiting } }),
      },
    ],
  };
}
