// Reads a KubeProxyConfiguration, upstream's configuration file, as flags.
import { isJsonObject } from "@keelson/api";

export type LoadFile = (path: string) => unknown;

/** The flag for each setting of the file. Other settings (other modes, tuning) are listed in a warning. */
const flagOfSetting: Readonly<Record<string, string>> = {
  "clientConnection.kubeconfig": "kubeconfig",
  hostnameOverride: "hostname-override",
  mode: "proxy-mode",
  clusterCIDR: "cluster-cidr",
  nodePortAddresses: "nodeport-addresses",
  "iptables.masqueradeAll": "masquerade-all",
  "nftables.masqueradeAll": "masquerade-all",
  "iptables.syncPeriod": "iptables-sync-period",
  "nftables.syncPeriod": "iptables-sync-period",
  metricsBindAddress: "metrics-bind-address",
  healthzBindAddress: "healthz-bind-address",
};

export type FileSettings = {
  /** By flag name. */
  readonly values: Readonly<Record<string, string>>;
  readonly ignored: readonly string[];
};

/** Throws when the file is not what it should be. */
export function readProxyFile(document: unknown): FileSettings {
  if (!isJsonObject(document) || document["kind"] !== "KubeProxyConfiguration")
    throw new Error("it must be of kind KubeProxyConfiguration");
  const values: Record<string, string> = {};
  const ignored: string[] = [];
  for (const [path, value] of settingsOf(document, "")) {
    if (path === "kind" || path === "apiVersion" || value === "") continue;
    const flag = flagOfSetting[path];
    if (flag === undefined) ignored.push(path);
    // A setting that several modes have is on if any of them turns it on.
    else if (values[flag] !== "true") values[flag] = typeof value === "object" ? value.join(",") : String(value);
  }
  return { values, ignored };
}

type Setting = string | number | boolean | readonly unknown[];

/** Settings that are there, by path. */
function* settingsOf(record: Readonly<Record<string, unknown>>, prefix: string): Generator<[string, Setting]> {
  for (const [name, value] of Object.entries(record)) {
    if (isJsonObject(value)) yield* settingsOf(value, `${prefix}${name}.`);
    else if (
      Array.isArray(value) ||
      typeof value === "string" ||
      typeof value === "number" ||
      typeof value === "boolean"
    )
      yield [`${prefix}${name}`, value];
  }
}
