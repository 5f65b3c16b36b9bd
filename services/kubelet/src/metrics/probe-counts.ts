// The kubelet's `/metrics/probes`. A probe's series exist for as long as it is run.
import type { Pod } from "@keelson/api";
import { metricFamily, type ProbeKind } from "@keelson/pods";

export type ProbeCount = {
  /** `passed` is undefined if the probe could not be run. */
  readonly add: (passed: boolean | undefined) => void;
  readonly remove: () => void;
};

type Probe = { readonly labels: Readonly<Record<string, string>>; readonly results: Map<string, number> };

const probeTypes = { liveness: "Liveness", readiness: "Readiness", startup: "Startup" } as const;

export class ProbeCounts {
  readonly #probes = new Map<string, Probe>();

  /** Replaces the series of the container's previous run. */
  open(pod: Pod, container: string, kind: ProbeKind): ProbeCount {
    const { name = "", namespace = "", uid = "" } = pod.metadata ?? {};
    const key = `${uid}/${container}/${kind}`;
    const labels = { container, namespace, pod: name, pod_uid: uid, probe_type: probeTypes[kind] };
    const probe: Probe = { labels, results: new Map() };
    this.#probes.set(key, probe);
    return {
      add: (passed) => {
        const result = passed === undefined ? "unknown" : passed ? "successful" : "failed";
        probe.results.set(result, (probe.results.get(result) ?? 0) + 1);
      },
      remove: () => {
        if (this.#probes.get(key) === probe) this.#probes.delete(key);
      },
    };
  }

  expose(): string {
    const samples = [...this.#probes.values()].flatMap(({ labels, results }) =>
      [...results].map(([result, value]) => ({ labels: { ...labels, result }, value })),
    );
    return metricFamily("prober_probe_total", "counter", "Probes of a container by result.", samples);
  }
}
