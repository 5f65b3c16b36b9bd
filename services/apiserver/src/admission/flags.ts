// The flags that choose and configure admission plugins.
import { mistypedName } from "@keelson/base";
import type { FlagSpec, FlagValues } from "@keelson/process";
import { admissionPluginNames, pluginsInUse } from "./admission.ts";
import type { DefaultTolerations } from "./pod-defaults.ts";

const seconds = { kind: "int", default: 300, min: 0, max: 2 ** 31 } as const;

export const defaultTolerationFlags = {
  "default-not-ready-toleration-seconds": { ...seconds, help: "how long new pods stay on a node that is not ready" },
  "default-unreachable-toleration-seconds": { ...seconds, help: "how long new pods stay on an unreachable node" },
} as const satisfies FlagSpec;

export const admissionFlags = {
  "enable-admission-plugins": {
    kind: "list",
    default: [],
    help: "admission plugins to enable in addition to the default ones",
  },
  "disable-admission-plugins": { kind: "list", default: [], help: "admission plugins to disable" },
  "admission-control": {
    kind: "list",
    default: [],
    help: "all admission plugins to run, in place of the default ones",
  },
  "admission-control-config-file": {
    kind: "string",
    default: undefined,
    help: "AdmissionConfiguration file with the defaults of PodSecurity, and directories of webhooks and policies",
  },
} as const satisfies FlagSpec;

export type AdmissionConfig = {
  /** Names of the enabled plugins. */
  readonly plugins: ReadonlySet<string>;
  readonly configFile?: string | undefined;
  /** Whether the right to update a ResourceClaim's status covers all of it. */
  readonly allowsAnyClaimStatus?: boolean;
};

export function admissionConfigOf(
  values: FlagValues<typeof admissionFlags>,
  disabledGates: ReadonlySet<string>,
  { problems, warnings }: { readonly problems: string[]; readonly warnings: string[] },
): AdmissionConfig {
  const {
    "enable-admission-plugins": enabled,
    "disable-admission-plugins": disabled,
    "admission-control": only,
  } = values;
  const known: readonly string[] = admissionPluginNames;
  if (only.length > 0 && enabled.length + disabled.length > 0)
    problems.push(
      "--admission-control cannot be combined with --enable-admission-plugins or --disable-admission-plugins",
    );
  for (const flag of ["enable-admission-plugins", "admission-control"] as const) {
    for (const plugin of values[flag].filter((name) => !known.includes(name))) {
      problems.push(
        `--${flag}: ${plugin} is not implemented, so its checks do not run; available plugins are ${known.join(", ")}`,
      );
    }
  }
  for (const plugin of disabled) {
    const meant = mistypedName(plugin, known);
    if (meant !== undefined && meant !== plugin)
      problems.push(`--disable-admission-plugins: there is no plugin ${plugin} (did you mean ${meant}?)`);
    else if (!known.includes(plugin))
      warnings.push(`--disable-admission-plugins: ${plugin} has no effect: there is no such plugin`);
    else if (enabled.includes(plugin))
      warnings.push(`--enable-admission-plugins: ${plugin} has no effect: it is also disabled`);
  }
  const plugins = new Set(only.length > 0 ? only : pluginsInUse(enabled, disabled));
  if (disabledGates.has("MutatingAdmissionPolicy")) plugins.delete("MutatingAdmissionPolicy");
  if (disabledGates.has("PodTopologyLabelsAdmission")) plugins.delete("PodTopologyLabels");
  return {
    plugins,
    configFile: values["admission-control-config-file"],
    allowsAnyClaimStatus: disabledGates.has("DRAResourceClaimGranularStatusAuthorization"),
  };
}

export function defaultTolerationsOf(values: FlagValues<typeof defaultTolerationFlags>): DefaultTolerations {
  return {
    notReadySeconds: values["default-not-ready-toleration-seconds"],
    unreachableSeconds: values["default-unreachable-toleration-seconds"],
  };
}
