// What a machine is in its cluster: the content of /etc/keelson/machine.json. Optional fields are absent in the files of
// earlier releases, which ignore them in turn.

/** The same on every machine. The ConfigMap kube-system/kubeadm-config holds a copy for machines that join. */
export type ClusterSettings = {
  readonly clusterName: string;
  /** Stays the same through restores. Read it with `clusterIdOf`. */
  readonly id?: string;
  /** The store's `--initial-cluster-token`. Each restore draws a new one. */
  readonly storeToken: string;
  /** Rises with each restore; absent before the first. See `generation.ts`. */
  readonly generation?: number;
  /** Addresses of the control planes of earlier generations, which must not come back. */
  readonly formerControlPlanes?: readonly string[];
  /** A DNS name or address, with or without a port, that leads to any API server. */
  readonly controlPlaneEndpoint?: string;
  /** An IPv4 address that one healthy control-plane machine holds at a time. */
  readonly floatingIp?: string;
  /** For LoadBalancer Services: `nodes`, or the ranges of a pool. Without it none are assigned. */
  readonly loadBalancerAddresses?: readonly string[];
  /** Built-in parts that are off on every machine, as `--disable` names them. */
  readonly disabled?: readonly string[];
  /** A cloud controller manager of the user's initializes the Nodes and serves LoadBalancer Services. */
  readonly cloudProvider?: "external";
  /** How traffic between the pods of different nodes is encrypted; absent if it is not. */
  readonly podEncryption?: "wireguard";
  /** These two are an IPv4 range or, in a dual-stack cluster, one of each family with the primary one first. */
  readonly podSubnet: string;
  readonly serviceSubnet: string;
  readonly dnsDomain: string;
  /** Extra names and addresses in the API servers' certificates. */
  readonly certSANs: readonly string[];
  /** How long old revisions are kept; 0 keeps all. */
  readonly historyMs: number;
  /** The size of each member's archive, and how long it keeps the earlier values of Secrets. 0 sets no limit. */
  readonly historyBytes?: number;
  readonly historySecretsMs?: number;
  /** For the control plane's processes. */
  readonly extraArgs?: ExtraArgs;
};

/** Flag values by process and flag name, as `--extra-args` gives them. */
export type ExtraArgs = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** Flags of the store that releases up to 0.8.0 had, and that their settings can have. They would stop a member. */
const removedStoreFlags = ["data-format", "history-index"];

/** Call it for settings that an earlier release may have stored. */
export function withoutRemovedFlags<Settings extends { readonly extraArgs?: ExtraArgs | undefined }>(
  settings: Settings,
): Settings {
  const { store = {}, ...others } = settings.extraArgs ?? {};
  const kept = Object.entries(store).filter(([flag]) => !removedStoreFlags.includes(flag));
  if (kept.length === Object.keys(store).length) return settings;
  return { ...settings, extraArgs: kept.length === 0 ? others : { ...others, store: Object.fromEntries(kept) } };
}

/** `store`: a store-only machine. It runs one store member, and has no Node. */
export type MachineRole = "control-plane" | "worker" | "store";

/** For messages. */
export const roleNames: Readonly<Record<MachineRole, string>> = {
  "control-plane": "control plane",
  worker: "worker",
  store: "store-only machine",
};

export type MachineSettings = {
  readonly format: 1;
  /** Of the Node, and of the store member. */
  readonly name: string;
  readonly role: MachineRole;
  /**
   * A control plane in reserve. It has the cluster's keys, a Node and a replica of the store, and runs the other
   * processes of a control plane only after a takeover.
   */
  readonly isStandby?: boolean;
  /** This control plane was a standby. */
  readonly hasTakenOver?: boolean;
  /** Where other machines reach this one. */
  readonly address: string;
  /** True when the operator gave the address, false when it was detected. */
  readonly addressIsNamed?: boolean;
  /** The interface that had the address when the agent last started. */
  readonly addressInterface?: string;
  /** In a dual-stack cluster: the second address of the Node. The agent detects it unless the operator gave it. */
  readonly ipv6Address?: string;
  readonly ipv6AddressIsNamed?: boolean;
  readonly apiPort: number;
  /** `none` on a store-only machine. */
  readonly runtime: "containerd" | "hollow" | "none";
  /** Of the host's own container runtime. Without it the machine runs a containerd of its own. */
  readonly criSocket?: string;
  readonly labels: readonly string[];
  readonly taints: readonly string[];
  /** Built-in parts that are off on this machine, in addition to the cluster's. */
  readonly disabled?: readonly string[];
  /** Checks whose problems `keelson status` does not report for this machine. */
  readonly ignoredChecks?: readonly string[];
  /** For this machine's node processes. */
  readonly extraArgs?: ExtraArgs;
  readonly cluster: ClusterSettings;
  /** `host:port` of the API servers at the time of joining. The agent learns later ones. */
  readonly apiServers: readonly string[];
  /** How the store member was first started; absent on a worker. */
  readonly store?: { readonly initialCluster: string; readonly state: "new" | "existing" };
  /** A command that has not finished. */
  readonly operation?: Operation;
};

/** Written before a command changes anything else, so that the agent and the next command know where it stopped. */
export type Operation = {
  readonly kind: "init" | "join" | "leave" | "restore" | "reconfigure";
  /**
   * What the agent may run meanwhile. `maintenance`: the store, the kubelet, and an API server that only this machine
   * can reach.
   */
  readonly run: "nothing" | "maintenance" | "everything";
  /** Name of the copy of this machine's files that a rollback puts back. */
  readonly checkpoint?: string;
  /** The settings before the command; absent on a machine that was in no cluster. */
  readonly previous?: MachineSettings;
  /** The store member drops all other members when it starts. */
  readonly forcesNewCluster?: boolean;
  /** The store member is a replica, and takes over when it starts. */
  readonly takesOver?: boolean;
  /** The store member does either although the clock is behind its data. */
  readonly ignoresClock?: boolean;
};

export function clusterIdOf({ id, storeToken }: Pick<ClusterSettings, "id" | "storeToken">): string {
  return id ?? storeToken;
}

export function hasStoreMember({ role }: Pick<MachineSettings, "role">): boolean {
  return role !== "worker";
}

export function disabledPartsOf({ disabled = [], cluster }: MachineSettings): readonly string[] {
  return [...disabled, ...(cluster.disabled ?? [])];
}

export function withoutOperation(settings: MachineSettings): MachineSettings {
  const { operation: _, ...rest } = settings;
  return rest;
}
