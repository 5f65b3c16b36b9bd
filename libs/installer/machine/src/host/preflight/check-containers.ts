// Checks whether a host can run containers: kernel version, kernel modules, cgroups and the container runtime. Pure.
import { type Distribution, installAdvice } from "@keelson/components";
import type { ContainerFacts } from "./facts.ts";
import { fatal, type Finding, warning } from "./finding.ts";

/** That of RHEL 8. */
const kernelMin = "4.18";
/** What upstream requires for kube-proxy's nftables mode. */
const kernelAdvised = "5.13";
/** The first that serves CRI v1. */
const containerdMin = "1.6";

/** Each with its option in the kernel's configuration. */
const kernelModules = {
  overlay: "OVERLAY_FS",
  veth: "VETH",
  nf_conntrack: "NF_CONNTRACK",
  nf_nat: "NF_NAT",
  nf_tables: "NF_TABLES",
  nft_ct: "NFT_CT",
  nft_nat: "NFT_NAT",
  nft_masq: "NFT_MASQ",
  nft_fib_ipv4: "NFT_FIB_IPV4",
  vxlan: "VXLAN",
} as const;

const controllers = {
  v1: ["cpu", "cpuacct", "cpuset", "devices", "freezer", "memory", "pids"],
  v2: ["cpu", "cpuset", "memory", "pids"],
} as const;

/** Packages that only the machine's own containerd needs. */
const ownRuntimePackages: ReadonlySet<string> = new Set([
  "containerd",
  "runc",
  "busybox-static",
  "containernetworking-plugins",
]);

export const upgradeKernel: Readonly<Record<Distribution, string>> = {
  debian: "apt-get update && apt-get full-upgrade (on Ubuntu also: apt-get install linux-generic)",
  fedora: "dnf install kernel kernel-modules kernel-modules-extra && dnf upgrade 'kernel*'",
  rhel: "dnf install kernel kernel-modules kernel-modules-extra && dnf upgrade 'kernel*'",
  suse: "zypper install kernel-default",
  arch: "pacman -Syu linux",
  alpine: "apk add --upgrade linux-lts",
  unknown: "install the distribution's current standard kernel",
};

type Host = { readonly distribution: Distribution; readonly criSocket: string | undefined };

export function checkContainers(facts: ContainerFacts, host: Host): readonly Finding[] {
  if (facts.platform !== "linux")
    return [fatal("SystemVerification", "containers need Linux; --runtime hollow simulates them")];
  return [
    ...(facts.isRoot ? [] : [fatal("SystemVerification", "containers need root: start it with sudo")]),
    ...checkKernel(facts, host),
    ...checkCgroups(facts, host),
    ...checkRuntime(facts, host),
  ];
}

function* checkKernel(facts: ContainerFacts, { distribution }: Host): Iterable<Finding> {
  const { kernelRelease } = facts;
  const remedy = `${upgradeKernel[distribution]}, then reboot`;
  if (isOlder(kernelRelease, kernelMin))
    yield fatal("KernelVersion", `Linux ${kernelRelease} is too old; ${kernelMin} is the minimum: ${remedy}`);
  else if (isOlder(kernelRelease, kernelAdvised))
    yield warning(
      "KernelVersion",
      `Linux ${kernelRelease} may lack nftables features; ${kernelAdvised} or later is advised: ${remedy}`,
    );
  const missing = Object.entries(kernelModules).flatMap(([name, option]) =>
    lacksModule(facts, name, option) ? [name] : [],
  );
  const needed = missing.filter((name) => name !== "vxlan");
  if (needed.length > 0)
    yield fatal(
      "KernelModules",
      `these kernel modules are neither built in nor installed: ${missing.join(", ")}; ${remedy}`,
    );
  else if (missing.length > 0)
    yield warning(
      "KernelModules",
      `without the kernel module vxlan, pods cannot reach machines in other subnets: ${remedy}`,
    );
}

/**
 * Also false when it cannot be determined. A missing module directory means that the kernel was upgraded since boot.
 */
function lacksModule(
  { kernelConfig, availableModules, loadedModules }: ContainerFacts,
  name: string,
  option: string,
): boolean {
  if (loadedModules.includes(name) || availableModules?.includes(name) === true) return false;
  if (kernelConfig === undefined) return availableModules !== undefined;
  return !new RegExp(`^CONFIG_${option}=y`, "m").test(kernelConfig);
}

function* checkCgroups({ mounts, cgroupControllers }: ContainerFacts, { distribution }: Host): Iterable<Finding> {
  const v1 = [...mounts.matchAll(/^\S+ \S+ cgroup (\S+)/gm)].flatMap(([, options = ""]) => options.split(","));
  if (cgroupControllers === undefined && v1.length === 0) {
    const remedy =
      distribution === "alpine"
        ? "rc-update add cgroups && rc-service cgroups start"
        : "mount -t cgroup2 none /sys/fs/cgroup";
    yield fatal("Cgroups", `no cgroup hierarchy is mounted at /sys/fs/cgroup: ${remedy}`);
    return;
  }
  const version = cgroupControllers === undefined ? "v1" : "v2";
  const enabled = cgroupControllers?.split(/\s+/) ?? v1;
  const missing = controllers[version].filter((name) => !enabled.includes(name));
  if (missing.length === 0) return;
  const remedy = addKernelArguments(distribution, missing.map((name) => `cgroup_enable=${name}`).join(" "));
  yield fatal(
    "Cgroups",
    `these cgroup ${version} controllers are not enabled: ${missing.join(", ")}; ${remedy}, then reboot`,
  );
}

function addKernelArguments(distribution: Distribution, words: string): string {
  const grub = `add "${words}" to GRUB_CMDLINE_LINUX in /etc/default/grub and run`;
  const grubby = `grubby --update-kernel=ALL --args="${words}"`;
  return {
    debian: `${grub} update-grub (on a Raspberry Pi: to /boot/firmware/cmdline.txt)`,
    fedora: grubby,
    rhel: grubby,
    suse: `${grub} grub2-mkconfig -o /boot/grub2/grub.cfg`,
    arch: `${grub} grub-mkconfig -o /boot/grub/grub.cfg`,
    alpine: `add "${words}" to default_kernel_opts in /etc/update-extlinux.conf and run update-extlinux`,
    unknown: `add "${words}" to the kernel's command line`,
  }[distribution];
}

function* checkRuntime(facts: ContainerFacts, { distribution, criSocket }: Host): Iterable<Finding> {
  const { containerdVersion, criProblem } = facts;
  const missing = facts.missingPrograms.filter(
    ({ debianPackage }) => criSocket === undefined || !ownRuntimePackages.has(debianPackage),
  );
  if (missing.length > 0) {
    const advice = installAdvice(
      distribution,
      missing.map(({ debianPackage }) => debianPackage),
    );
    yield fatal("SystemVerification", `containers need ${missing.map(({ program }) => program).join(", ")}: ${advice}`);
  }
  const version = / v?(\d+\.\d+\S*)/.exec(containerdVersion ?? "")?.[1];
  if (version !== undefined && isOlder(version, containerdMin))
    yield fatal(
      "ContainerRuntime",
      `containerd ${version} is too old; ${containerdMin} is the minimum: ${installAdvice(distribution, ["containerd"])}`,
    );
  if (criProblem === undefined) return;
  const start = distribution === "alpine" ? "rc-service containerd start" : "systemctl enable --now containerd";
  yield fatal(
    "CRI",
    `no container runtime answers CRI v1 at ${criSocket}: ${criProblem}. Start it (${start}) and check that ` +
      'disabled_plugins in /etc/containerd/config.toml does not list "cri", or leave out --cri-socket',
  );
}

/** Distributions append to a version freely, as in 3.10.0-1160.el7 and 1.4.13~ds1, so these are not semantic versions. */
function isOlder(version: string, minimum: string): boolean {
  return version.localeCompare(minimum, "en", { numeric: true }) < 0;
}
