// The Linux distribution of this host, and how packages are installed on it.
import { existsSync, readFileSync } from "node:fs";

export type Distribution = "debian" | "fedora" | "rhel" | "suse" | "arch" | "alpine" | "unknown";

const families: ReadonlyMap<string, Distribution> = new Map([
  ["debian", "debian"],
  ["ubuntu", "debian"],
  ["fedora", "fedora"],
  ["rhel", "rhel"],
  ["centos", "rhel"],
  ["suse", "suse"],
  ["opensuse", "suse"],
  ["sles", "suse"],
  ["arch", "arch"],
  ["alpine", "alpine"],
]);

const installers: Readonly<Record<Distribution, string>> = {
  debian: "apt-get install",
  fedora: "dnf install",
  rhel: "dnf install",
  suse: "zypper install",
  arch: "pacman -S",
  alpine: "apk add",
  unknown: "install",
};

/** Package names that differ from Debian's. An empty name means that the distribution has no such package. */
const packageNames: Readonly<Record<string, Partial<Record<Distribution, string>>>> = {
  "busybox-static": { fedora: "busybox", rhel: "busybox", arch: "busybox" },
  conntrack: {
    fedora: "conntrack-tools",
    rhel: "conntrack-tools",
    suse: "conntrack-tools",
    arch: "conntrack-tools",
    alpine: "conntrack-tools",
  },
  containerd: { rhel: "containerd.io", suse: "containerd containerd-ctr", alpine: "containerd containerd-ctr" },
  "containernetworking-plugins": { suse: "cni-plugins", arch: "cni-plugins", alpine: "cni-plugins" },
  iproute2: { fedora: "iproute", rhel: "iproute" },
  "iputils-arping": { fedora: "iputils", rhel: "iputils", suse: "iputils", arch: "iputils", alpine: "iputils" },
  "nats-server": { rhel: "", suse: "" },
  // containerd.io contains runc and conflicts with the package of that name.
  runc: { rhel: "containerd.io" },
};

/** Packages that are not in the distribution's own repositories. */
const repositories: Partial<Record<Distribution, Readonly<Record<string, string>>>> = {
  rhel: { "containerd.io": "Docker's repository", busybox: "EPEL" },
};

export function hostDistribution(): Distribution {
  const path = ["/etc/os-release", "/usr/lib/os-release"].find((candidate) => existsSync(candidate));
  return path === undefined ? "unknown" : distributionOf(readFileSync(path, "utf8"));
}

/** From the text of os-release(5): `ID` decides, then `ID_LIKE` in its order. */
export function distributionOf(osRelease: string): Distribution {
  const words = (key: string): readonly string[] =>
    new RegExp(`^\\s*${key}=(.*)`, "m")
      .exec(osRelease)?.[1]
      ?.toLowerCase()
      .match(/[\w.-]+/g) ?? [];
  return [...words("ID"), ...words("ID_LIKE")].flatMap((id) => families.get(id) ?? [])[0] ?? "unknown";
}

/** The install command for these packages, which are given by their Debian names. */
export function installAdvice(distribution: Distribution, debianPackages: readonly string[]): string {
  const nameOf = (name: string): string => packageNames[name]?.[distribution] ?? name;
  const names = [...new Set(debianPackages.map(nameOf))].filter((name) => name !== "");
  const sources = names.flatMap((name) => {
    const repository = repositories[distribution]?.[name];
    return repository === undefined ? [] : [`${name} is in ${repository}`];
  });
  const command = `${installers[distribution]} ${names.join(" ")}${sources.length === 0 ? "" : ` (${sources.join(", ")})`}`;
  const unpackaged = debianPackages.filter((name) => nameOf(name) === "");
  return [
    ...(names.length === 0 ? [] : [command]),
    ...unpackaged.map((name) => `put a release of ${name} into /usr/local/bin`),
  ].join("; ");
}
