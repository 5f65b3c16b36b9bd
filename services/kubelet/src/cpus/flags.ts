// The kubelet's flags for exclusive CPUs.
import { parseCpuList, type Reservation } from "@keelson/pods";
import type { FlagSpec, FlagValues } from "@keelson/process";

const supportedOptions = ["full-pcpus-only", "strict-cpu-reservation"];
/** Upstream's other options. They can only be switched off. */
const unsupportedOptions = [
  "align-by-socket",
  "distribute-cpus-across-cores",
  "distribute-cpus-across-numa",
  "prefer-align-cpus-by-uncorecache",
];

export const cpuFlags = {
  "cpu-manager-policy": {
    kind: "string",
    default: "none",
    oneOf: ["none", "static"],
    help: "static gives exclusive CPUs to the containers of Guaranteed pods that request whole CPUs",
  },
  "cpu-manager-policy-options": {
    kind: "list",
    default: [],
    help: `options of the static policy, as name=true: ${supportedOptions.join(", ")}`,
  },
  "cpu-manager-reconcile-period": {
    kind: "duration",
    default: 10_000,
    help: "how often the CPUs of running containers are updated",
  },
  "reserved-cpus": {
    kind: "string",
    default: "",
    help: "CPUs for the host's own processes, e.g. 0-1; replaces the cpu of --kube-reserved and --system-reserved",
  },
} as const satisfies FlagSpec;

export type StaticCpuPolicy = {
  /** The CPUs that no container gets exclusively, or their number if the kubelet chooses them. */
  readonly reserved: readonly number[] | number;
  readonly wholeCoresOnly: boolean;
  /** No container runs on the reserved CPUs. */
  readonly isStrict: boolean;
  readonly reconcileEveryMs: number;
};

/** Takes the total of the other reservations, and returns it with that of --reserved-cpus. */
export function cpuConfigOf(
  values: FlagValues<typeof cpuFlags>,
  { reserved, problems }: { readonly reserved: Reservation; readonly problems: string[] },
): { readonly reserved: Reservation; readonly staticCpus: StaticCpuPolicy | undefined } {
  const listed = parseCpuList(values["reserved-cpus"]);
  if (listed === undefined)
    problems.push(`--reserved-cpus must be a list such as 0-1,4, not "${values["reserved-cpus"]}"`);
  const ids = listed?.length === 0 ? undefined : listed;
  const total = ids === undefined ? reserved : { ...reserved, cpu: ids.length * 1_000 };
  const options = enabledOptions(values["cpu-manager-policy-options"], problems);
  if (values["cpu-manager-policy"] === "none") {
    if (options.length > 0) problems.push("--cpu-manager-policy-options needs --cpu-manager-policy=static");
    return { reserved: total, staticCpus: undefined };
  }
  const count = Math.ceil((total.cpu ?? 0) / 1_000);
  if (count === 0)
    problems.push("--cpu-manager-policy=static needs --reserved-cpus, or cpu in --kube-reserved or --system-reserved");
  const reconcileEveryMs = values["cpu-manager-reconcile-period"];
  if (reconcileEveryMs < 1_000) problems.push("--cpu-manager-reconcile-period must be at least 1s");
  const wholeCoresOnly = options.includes("full-pcpus-only");
  const isStrict = options.includes("strict-cpu-reservation");
  return { reserved: total, staticCpus: { reserved: ids ?? count, wholeCoresOnly, isStrict, reconcileEveryMs } };
}

/** As upstream: names are exact, values are Go's booleans, and of two settings of one option the last counts. */
function enabledOptions(items: readonly string[], problems: string[]): readonly string[] {
  const enabled = new Set<string>();
  for (const item of items) {
    const [, name = "", value = ""] = /^(.*?)\s*=\s*(.*)$/.exec(item) ?? [];
    const isOff = /^(false|f|0)$/i.test(value);
    if (supportedOptions.includes(name) && /^(true|t|1)$/i.test(value)) enabled.add(name);
    else if (isOff && (supportedOptions.includes(name) || unsupportedOptions.includes(name))) enabled.delete(name);
    else
      problems.push(
        `--cpu-manager-policy-options can set ${supportedOptions.join(" and ")} to true or false, not "${item}"`,
      );
  }
  return [...enabled];
}
