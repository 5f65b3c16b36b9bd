// Everything that the preflight checks know about a host. Files and program output are kept as text; undefined: not available.
import type { Distribution, IptablesListing, MissingProgram } from "@keelson/components";
import type { Protocol } from "../../listeners.ts";
import type { HostAddress } from "../host-address.ts";
import type { Ipv6Address } from "../ipv6-address.ts";

export type HostFacts = {
  readonly distribution: Distribution;
  /** It installs into `/` and is not root. */
  readonly lacksRoot: boolean;
  /** The path, if the file exists. */
  readonly existingSettings: string | undefined;
  /** The path, if the directory has content. */
  readonly existingStore: string | undefined;
  /** Absent with another C library. */
  readonly glibc?: string | undefined;
  readonly memoryBytes: number;
  readonly disk: { readonly path: string; readonly freeBytes: number };
  /** /proc/swaps */
  readonly swaps: string | undefined;
  readonly nowMs: number;
  readonly isClockSynchronized: boolean | undefined;
  readonly hasNatsServer: boolean;
  readonly hasIp: boolean;
  readonly hasArping: boolean;
  readonly addresses: readonly HostAddress[];
  /** Gathered only for a dual-stack cluster. */
  readonly ipv6Addresses?: readonly Ipv6Address[];
  readonly unavailablePorts: readonly UnavailablePort[];
  /** Undefined with simulated containers. */
  readonly containers: ContainerFacts | undefined;
  readonly firewall: FirewallFacts;
  /** Gathered only for a node with real containers that is to encrypt. */
  readonly wireGuard?: WireGuardFacts | undefined;
};

export type WireGuardFacts = {
  readonly hasTool: boolean;
  /** The kernel has created a link, in a network namespace of its own. */
  readonly hasKernelSupport: boolean;
};

export type UnavailablePort = {
  readonly port: number;
  readonly protocol: Protocol;
  readonly host: string;
  readonly purpose: string;
  /** Of bind(2), such as `EADDRINUSE`. */
  readonly code: string;
};

export type ContainerFacts = {
  readonly platform: string;
  readonly isRoot: boolean;
  readonly kernelRelease: string;
  /** The kernel's build configuration. */
  readonly kernelConfig: string | undefined;
  /** Modules that are built in or installed; undefined where the kernel's module directory is missing. */
  readonly availableModules: readonly string[] | undefined;
  readonly loadedModules: readonly string[];
  /** /proc/self/mounts */
  readonly mounts: string;
  /** /sys/fs/cgroup/cgroup.controllers, which only cgroup v2 has. */
  readonly cgroupControllers: string | undefined;
  readonly missingPrograms: readonly MissingProgram[];
  /** `containerd --version` */
  readonly containerdVersion: string | undefined;
  /** Why the runtime at `--cri-socket` did not answer. */
  readonly criProblem: string | undefined;
};

export type FirewallFacts = {
  /** `ufw status verbose` */
  readonly ufw?: string | undefined;
  /** While it runs: the zone of the advertised address's interface, and `--list-all` of that zone and of `trusted`. */
  readonly firewalld?: { readonly zone: string; readonly listing: string; readonly trusted: string } | undefined;
  readonly iptables?: readonly IptablesListing[] | undefined;
  /** `nft --terse list table` of each table but Keelson's */
  readonly nftables?: string | undefined;
};
