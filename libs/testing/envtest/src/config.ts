// The configuration of envtest's kube-apiserver: keelson-apiserver's flags, without the additions to upstream that a
// suite does not expect.
import type { ParsedConfig } from "@keelson/adapters/node";
import { type ApiserverConfig, parseApiserverConfig } from "@keelson/service-apiserver";
import { choiceVariable, parseChoice } from "./choice.ts";
import type { Components } from "./components.ts";

export type EnvtestConfig = { readonly apiserver: ApiserverConfig; readonly components: Components | undefined };

export function parseEnvtestConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
): ParsedConfig<EnvtestConfig> {
  const choice = parseChoice(env[choiceVariable]);
  if (!choice.ok) return { ok: false, problems: [choice.problem] };
  const { components } = choice;
  // No kubelet would supply metrics, and a suite may bring that API itself. Its own entry comes later, and wins.
  const parsed = parseApiserverConfig(["--runtime-config=metrics.k8s.io/v1beta1=false", ...argv], env);
  if (!parsed.ok) return parsed;
  const isMentioned = (word: string): boolean => argv.some((argument) => argument.includes(word));
  const plugins = new Set(parsed.config.admission.plugins);
  if (!isMentioned("NodeRestriction")) plugins.delete("NodeRestriction");
  const apiserver: ApiserverConfig = {
    ...parsed.config,
    admission: { ...parsed.config.admission, plugins },
    // Without nodes the class could provide no volume, and would only change the suite's claims.
    leavesStorageClasses: (components?.nodes ?? 0) === 0 && !isMentioned("local-path-storage-class"),
    defersOpenApi: true,
    marksPodsFirst: true,
  };
  return { ...parsed, config: { apiserver, components } };
}
