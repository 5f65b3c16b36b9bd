// The kubelet's counters and latencies, with upstream's names and labels.
import type { Clock, Counter, Histogram, Metrics, RpcChannel } from "@keelson/ports";
import type { VolumeProblem } from "../volumes/contract.ts";
import { PodMetrics } from "./pod-metrics.ts";
import { ProbeCounts } from "./probe-counts.ts";

type Labels = Readonly<Record<string, string>>;

const seconds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const longSeconds = [...seconds, 20, 30, 60, 120, 300, 600, 1_800];

export class KubeletMetrics {
  readonly probes: ProbeCounts = new ProbeCounts();
  readonly pods: PodMetrics;
  readonly imageRequests: Counter;
  readonly podStart: Histogram;
  readonly podWorker: Histogram;
  readonly cgroups: Histogram;
  readonly relist: Histogram;
  readonly relistInterval: Histogram;
  readonly #storage: Histogram;
  readonly #storageErrors: Counter;
  readonly #metrics: Metrics;
  readonly #clock: Pick<Clock, "monoMs">;

  constructor(metrics: Metrics, clock: Pick<Clock, "monoMs">) {
    this.#metrics = metrics;
    this.#clock = clock;
    this.pods = new PodMetrics(metrics, clock);
    this.imageRequests = metrics.counter(
      "kubelet_image_manager_ensure_image_requests_total",
      "Checks whether an image must be pulled.",
    );
    const latency = (name: string, help: string, buckets = seconds): Histogram =>
      metrics.histogram(name, help, buckets);
    this.podStart = latency(
      "kubelet_pod_start_duration_seconds",
      "Time from first seeing a pod until it runs.",
      longSeconds,
    );
    this.podWorker = latency("kubelet_pod_worker_duration_seconds", "Time to execute one plan for a pod.", longSeconds);
    this.cgroups = latency("kubelet_cgroup_manager_duration_seconds", "Latency of cgroup operations.");
    this.relist = latency("kubelet_pleg_relist_duration_seconds", "Time to list the runtime's pods.");
    this.relistInterval = latency("kubelet_pleg_relist_interval_seconds", "Time between two such lists.", longSeconds);
    this.#storage = latency("storage_operation_duration_seconds", "Time to set up a pod's volumes.", longSeconds);
    this.#storageErrors = metrics.counter("storage_operation_errors_total", "Failures to set up a pod's volumes.");
  }

  /** Records how long `work` takes, and returns the same promise, so that its callers run in the same order. */
  time<T>(histogram: Histogram, work: Promise<T>, labels?: Labels): Promise<T> {
    const startedMs = this.#clock.monoMs();
    const record = (): void => histogram.record((this.#clock.monoMs() - startedMs) / 1000, labels);
    work.then(record, record);
    return work;
  }

  /** A set-up that is still pending is not counted. */
  timeVolumes(work: Promise<VolumeProblem | undefined>): Promise<VolumeProblem | undefined> {
    const startedMs = this.#clock.monoMs();
    const record = (problem: unknown): void => {
      const labels = { operation_name: "volume_mount", status: problem === undefined ? "success" : "fail-unknown" };
      this.#storage.record((this.#clock.monoMs() - startedMs) / 1000, labels);
      if (problem !== undefined) this.#storageErrors.add(1, { operation_name: labels.operation_name });
    };
    work.then((problem) => problem?.isPending === true || record(problem), record);
    return work;
  }

  /** Counts and times the unary calls to the container runtime. */
  meterRuntime(channel: RpcChannel): RpcChannel {
    const metrics = this.#metrics;
    const total = metrics.counter("kubelet_runtime_operations_total", "Calls to the container runtime.");
    const errors = metrics.counter("kubelet_runtime_operations_errors_total", "Failed calls to the container runtime.");
    const latency = metrics.histogram(
      "kubelet_runtime_operations_duration_seconds",
      "Latency of those calls.",
      longSeconds,
    );
    return {
      stream: (...call) => channel.stream(...call),
      close: () => channel.close(),
      unary: (method, ...rest) => {
        const labels = { operation_type: operationType(method.path) };
        const call = channel.unary(method, ...rest);
        total.add(1, labels);
        call.catch(() => errors.add(1, labels));
        return this.time(latency, call, labels);
      },
    };
  }
}

function operationType(path: string): string {
  const name = path.slice(path.lastIndexOf("/") + 1);
  return name
    .replace("PodSandbox", "Podsandbox")
    .replace(/(?<=.)[A-Z]/g, "_$&")
    .toLowerCase();
}
