// Command-line flags shared by all API server clients.
import { parseFlags, type FlagSources, type FlagSpec, type FlagValues } from "@keelson/process";

export const clientFlags = {
  kubeconfig: {
    kind: "string",
    default: undefined,
    help: "kubeconfig file with the API server's address and the credentials; rotated credentials are reloaded",
  },
} as const satisfies FlagSpec;

export type ClientFlags<Spec extends FlagSpec> =
  | {
      readonly ok: true;
      readonly values: FlagValues<Spec>;
      /** Empty if no kubeconfig is needed. */
      readonly kubeconfigFile: string;
      readonly warnings: readonly string[];
      /** Problems found so far. The caller appends its own, so that all are reported together. */
      readonly problems: string[];
    }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses the flags of `spec`, which must include `clientFlags`. `$KUBECONFIG` is the fallback for the flag. */
export function parseClientFlags<const Spec extends typeof clientFlags & FlagSpec>(
  spec: Spec,
  sources: FlagSources,
  needsKubeconfig: (values: FlagValues<Spec>) => boolean = () => true,
): ClientFlags<Spec> {
  const flags = parseFlags<Spec>(spec, sources);
  if (!flags.ok) return flags;
  const { kubeconfig }: FlagValues<typeof clientFlags> = flags.values;
  const kubeconfigFile = kubeconfig ?? sources.env?.["KUBECONFIG"] ?? "";
  const problems = flags.positional.map((argument) => `unexpected argument: ${argument}`);
  if (kubeconfigFile === "" && needsKubeconfig(flags.values)) problems.push("--kubeconfig is required");
  return { ok: true, values: flags.values, kubeconfigFile, warnings: flags.warnings, problems };
}
