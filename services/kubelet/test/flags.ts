// Parts of the kubelet's configuration, from flags.
import { defaultResourceConfig, type ResourceConfig } from "../src/cgroups/flags.ts";
import { parseKubeletConfig } from "../src/config.ts";

export function resourcesFromFlags(flags: readonly string[]): ResourceConfig {
  const parsed = parseKubeletConfig(["--kubeconfig=/k", ...flags], {});
  if (!parsed.ok) throw new Error(parsed.problems.join("; "));
  return parsed.config.resources ?? defaultResourceConfig;
}
