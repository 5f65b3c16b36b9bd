// What a machine is in its cluster, as it stands in /etc/keelson/machine.json: written by `keelson init` and `keelson join`,
// read by everything that runs there later.
import { existsSync, readFileSync } from "node:fs";
import { AppError, messageOf } from "@keelson/base";
import { writeWhole } from "@keelson/adapters/whole-file";

/** The same on every machine; the ConfigMap kube-system/kubeadm-config holds it for those that join. */
export type ClusterSettings = {
  readonly clusterName: string;
  /** Tells members of different stores apart. */
  readonly storeToken: string;
  /** A name or address for all API servers, where people have one. */
  readonly controlPlaneEndpoint?: string;
  /** An IPv4 address that one healthy control-plane machine holds at a time. */
  readonly floatingIp?: string;
  readonly podSubnet: string;
  readonly serviceSubnet: string;
  readonly dnsDomain: string;
  /** Further names and addresses in the API servers' certificates. */
  readonly certSANs: readonly string[];
  /** How long every state of the cluster can be read, ms; 0: for ever. */
  readonly historyMs: number;
  /** Of the control plane's processes. */
  readonly extraArgs?: ExtraArgs;
};

/** By process and flag, as `--extra-args` says them. */
export type ExtraArgs = Readonly<Record<string, Readonly<Record<string, string>>>>;

export type MachineRole = "control-plane" | "worker";

export type MachineSettings = {
  readonly format: 1;
  /** Of the Node, and of the store's member. */
  readonly name: string;
  readonly role: MachineRole;
  /** Where other machines reach it. */
  readonly address: string;
  readonly apiPort: number;
  readonly runtime: "containerd" | "hollow";
  /** Of a runtime that is the host's own; undefined: one that comes with the machine. */
  readonly criSocket?: string;
  readonly labels: readonly string[];
  readonly taints: readonly string[];
  /** Of this machine alone. */
  readonly extraArgs?: ExtraArgs;
  readonly cluster: ClusterSettings;
  /** `host:port` of API servers as they were when it joined; later ones are learned. */
  readonly apiServers: readonly string[];
  /** With which members its store began; control-plane machines have one. */
  readonly store?: { readonly initialCluster: string; readonly state: "new" | "existing" };
};

/** Throws AppError `machine.none` where there is no cluster, `machine.bad-settings` for a file that cannot be read. */
export function loadSettings(path: string): MachineSettings {
  if (!existsSync(path))
    throw new AppError(
      "machine.none",
      `this machine is in no cluster (${path} is missing): keelson init or keelson join`,
    );
  try {
    const settings = JSON.parse(readFileSync(path, "utf8")) as MachineSettings;
    if (settings.format === 1) return settings;
  } catch (error) {
    throw new AppError("machine.bad-settings", `cannot read ${path}: ${messageOf(error)}`, { cause: error });
  }
  throw new AppError("machine.bad-settings", `${path} was written by a later version`);
}

export function saveSettings(path: string, settings: MachineSettings): void {
  writeWhole(path, `${JSON.stringify(settings, null, 2)}\n`);
}
