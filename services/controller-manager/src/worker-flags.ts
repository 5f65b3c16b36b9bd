// Upstream's flags for the number of objects that a controller reconciles at the same time.
import type { ControllerSpec } from "@keelson/api";
import type { FlagValues } from "@keelson/process";

const controllerOfFlag = {
  "concurrent-cron-job-syncs": "cronjob",
  "concurrent-daemonset-syncs": "daemonset",
  "concurrent-deployment-syncs": "deployment",
  "concurrent-device-taint-eviction-syncs": "device-taint-eviction",
  "concurrent-disruption-syncs": "disruption",
  "concurrent-endpoint-syncs": "endpoints",
  "concurrent-ephemeralvolume-syncs": "ephemeral-volume",
  "concurrent-gc-syncs": "garbage-collector",
  "concurrent-horizontal-pod-autoscaler-syncs": "horizontal-pod-autoscaler",
  "concurrent-job-syncs": "job",
  "concurrent-namespace-syncs": "namespace",
  "concurrent-rc-syncs": "replicationcontroller",
  "concurrent-replicaset-syncs": "replicaset",
  "concurrent-resourceclaim-syncs": "resourceclaim",
  "concurrent-service-endpoint-syncs": "endpointslice",
  "concurrent-statefulset-syncs": "statefulset",
  "concurrent-ttl-after-finished-syncs": "ttl-after-finished",
  "mirroring-concurrent-service-endpoint-syncs": "endpointslicemirroring",
} as const;

type WorkerFlagName = keyof typeof controllerOfFlag;

/** By controller name. A controller that is not listed keeps its own number. */
export type Workers = ReadonlyMap<string, number>;

const workersMax = 1_000;
const flagNames = Object.keys(controllerOfFlag) as readonly WorkerFlagName[];

function workerFlag(controller: string) {
  const help = `objects that the ${controller} controller reconciles at the same time; 0 keeps its own number`;
  return { kind: "int", default: 0, min: 0, max: workersMax, help } as const;
}

export const workerFlags = Object.fromEntries(
  flagNames.map((name) => [name, workerFlag(controllerOfFlag[name])]),
) as Readonly<Record<WorkerFlagName, ReturnType<typeof workerFlag>>>;

export function readWorkerFlags(values: FlagValues<typeof workerFlags>): Workers {
  return new Map(flagNames.filter((name) => values[name] > 0).map((name) => [controllerOfFlag[name], values[name]]));
}

export function withWorkers(specs: readonly ControllerSpec[], workers: Workers | undefined): readonly ControllerSpec[] {
  return specs.map((spec) => ({ ...spec, concurrency: workers?.get(spec.name) ?? spec.concurrency }));
}
