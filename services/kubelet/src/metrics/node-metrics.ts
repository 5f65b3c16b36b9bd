// The kubelet's documents about its pods: those that Prometheus scrapes, and the last minutes of usage for charts.
import type { Pod } from "@keelson/api";
import { messageOf } from "@keelson/base";
import {
  cadvisorMetrics,
  isTerminalPhase,
  type Machine,
  metricFamily,
  RecentUsage,
  type RecentUsageDocument,
  statsSummary,
  type StatsSummary,
  type UsageReport,
  volumeMetrics,
  type VolumeUsage,
  workloadsOf,
} from "@keelson/pods";
import type { Scope, Telemetry } from "@keelson/ports";
import { healthCheckMetrics } from "@keelson/process";
import { recentUsageEveryMs, recentUsageKeptMs } from "../limits.ts";
import type { KubeletMetrics } from "./kubelet-metrics.ts";
import { type PodDetailsWorld, readPodDetails, readStalls } from "./pod-details.ts";

export type NodeMetricsWorld = PodDetailsWorld & {
  readonly telemetry: Telemetry;
  readonly metrics: KubeletMetrics;
  readonly nodeName: string;
  readonly machine: Machine;
  readonly pods: () => readonly Pod[];
  readonly usage: () => Promise<UsageReport>;
  readonly volumeUsage: () => readonly VolumeUsage[];
  readonly isReady: () => boolean;
};

export class NodeMetrics {
  readonly #world: NodeMetricsWorld;
  readonly #recent = new RecentUsage(recentUsageKeptMs);

  constructor(world: NodeMetricsWorld) {
    this.#world = world;
    const { metrics } = world.telemetry;
    metrics.gauge("kubelet_node_name", "Always 1; the label is the node's name.").set(1, { node: world.nodeName });
    // An invalid configuration stops the kubelet at its start.
    metrics.gauge("kubelet_node_config_error", "1 if the node's configuration is invalid.").set(0);
    metrics
      .gauge("kubelet_metrics_provider", "Always 1; the label names the source of container statistics.")
      .set(1, { provider: "cri" });
    const containers = metrics.gauge("kubelet_running_containers", "Containers by state.");
    const volumes = metrics.gauge("volume_manager_total_volumes", "Volumes that pods want, and that are set up.");
    metrics.onCollect(() => {
      const pods = world.pods().map((pod) => ({ pod, runtime: world.runtimePod(pod.metadata?.uid ?? "") }));
      const phases = pods.flatMap(({ runtime }) => runtime.containers.map(({ phase }) => phase));
      for (const state of ["created", "running", "exited", "unknown"])
        containers.set(phases.filter((phase) => phase === state).length, { container_state: state });
      const active = pods.filter(({ pod }) => !isTerminalPhase(pod.status?.phase));
      const started = active.filter(({ runtime }) => runtime.sandboxes.some(({ ready }) => ready));
      for (const [state, list] of Object.entries({ desired_state_of_world: active, actual_state_of_world: started }))
        volumes.set(list.flatMap(({ pod }) => pod.spec?.volumes ?? []).length, { state });
    });
  }

  /** Samples the usage until the scope stops. */
  async follow(scope: Scope): Promise<void> {
    const { pods, telemetry, usage } = this.#world;
    while (!scope.stopped) {
      try {
        this.#recent.add(await usage(), pods());
      } catch (error) {
        telemetry.logger.log("debug", "failed to sample the resource usage", { reason: messageOf(error) });
      }
      await scope.sleep(recentUsageEveryMs);
    }
  }

  recent(namespace: string): RecentUsageDocument {
    return this.#recent.read(namespace);
  }

  async summary(): Promise<StatsSummary> {
    const { pods, usage } = this.#world;
    return statsSummary(await usage(), await readStalls(this.#world, pods()));
  }

  /** Prometheus text; undefined for an unknown path. */
  async expose(path: string): Promise<string | undefined> {
    const { isReady, machine, metrics, pods, telemetry, usage } = this.#world;
    switch (path) {
      case "/metrics":
        return telemetry.metrics.expose() + this.#workloads() + volumeMetrics(this.#world.volumeUsage());
      case "/metrics/cadvisor":
        return cadvisorMetrics({
          report: await usage(),
          pods: await readPodDetails(this.#world, pods()),
          stalls: await readStalls(this.#world, pods()),
          machine,
        });
      case "/metrics/probes":
        return metrics.probes.expose();
      case "/metrics/slis":
        return healthCheckMetrics([
          { name: "ping", type: "healthz", ok: true },
          { name: "ready", type: "readyz", ok: isReady() },
        ]);
      default:
        return undefined;
    }
  }

  /** Lets a query find a workload's pods after they are deleted. */
  #workloads(): string {
    const samples = this.#world.pods().flatMap((pod) => {
      const { name = "", namespace = "" } = pod.metadata ?? {};
      return workloadsOf(pod).map((workload) => ({ labels: { namespace, pod: name, workload }, value: 1 }));
    });
    return metricFamily("keelson_pod_workload", "gauge", "Always 1, for each workload that a pod belongs to.", samples);
  }
}
