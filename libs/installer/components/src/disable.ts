// `--disable`: the built-in parts that a cluster can do without, so that another implementation can take their place.
import type { ProcessKind, ProcessSpec } from "@keelson/supervisor";

const optionalParts = [
  "pod-network",
  "proxy",
  "dns",
  "ingress",
  "load-balancer",
  "storage",
  "metrics",
  "logs",
] as const;

export type OptionalPart = (typeof optionalParts)[number];

export const disableFlag = {
  kind: "list",
  default: [],
  help: `built-in parts to turn off: ${optionalParts.join(", ")}`,
} as const;

/** The parts that are processes of their own. The others are turned off by flags of the control plane. */
export const partsByKind: Partial<Record<ProcessKind, OptionalPart>> = {
  network: "pod-network",
  proxy: "proxy",
  dns: "dns",
  ingress: "ingress",
  "log-store": "logs",
};

export function disableProblems(items: readonly string[]): readonly string[] {
  return items
    .filter((item) => !optionalParts.some((part) => part === item))
    .map((item) => `--disable: there is no part "${item}"; choose from ${optionalParts.join(", ")}`);
}

/** The processes that remain. */
export function withoutDisabled(
  specs: readonly ProcessSpec[],
  disabled: readonly string[] = [],
): readonly ProcessSpec[] {
  return specs
    .filter(({ kind }) => !disabled.includes(partsByKind[kind] ?? ""))
    .map((spec) => {
      // A kubelet is ready only with a pod network, which the user installs once the cluster is up.
      if (spec.kind !== "node" || spec.probe.kind !== "http" || !disabled.includes("pod-network")) return spec;
      return { ...spec, probe: { ...spec.probe, path: "/livez" } };
    });
}
