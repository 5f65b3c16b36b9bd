// Proves what the preflight checks make of a host's facts: a healthy host passes, and each defect has its finding and remedy.
import { expect, test } from "vitest";
import type { MachineSettings } from "../../settings/machine-settings.ts";
import { checkHost } from "./check-host.ts";
import type { ContainerFacts, FirewallFacts, HostFacts } from "./facts.ts";

const settings = {
  name: "cp-1",
  role: "control-plane",
  address: "192.0.2.7",
  apiPort: 6443,
  runtime: "containerd",
  cluster: { podSubnet: "10.244.0.0/16" },
} as MachineSettings;

const modules = [
  "overlay",
  "veth",
  "nf_conntrack",
  "nf_nat",
  "nf_tables",
  "nft_ct",
  "nft_nat",
  "nft_masq",
  "nft_fib_ipv4",
  "vxlan",
];
const containers: ContainerFacts = {
  platform: "linux",
  isRoot: true,
  kernelRelease: "6.1.0-18-amd64",
  kernelConfig: undefined,
  availableModules: modules,
  loadedModules: [],
  mounts: "cgroup2 /sys/fs/cgroup cgroup2 rw 0 0\n",
  cgroupControllers: "cpuset cpu io memory pids\n",
  missingPrograms: [],
  containerdVersion: "containerd github.com/containerd/containerd/v2 v2.0.4 1a43cb6\n",
  criProblem: undefined,
};
const healthy: HostFacts = {
  distribution: "debian",
  lacksRoot: false,
  existingSettings: undefined,
  existingStore: undefined,
  memoryBytes: 2 ** 32,
  disk: { path: "/var/lib/keelson", freeBytes: 2 ** 36 },
  swaps: "Filename Type Size Used Priority\n",
  nowMs: Date.UTC(2026, 5),
  isClockSynchronized: true,
  hasNatsServer: true,
  hasIp: true,
  hasArping: true,
  addresses: [{ address: "192.0.2.7", prefixLength: 24, link: "eth0", isDeprecated: false }],
  unavailablePorts: [],
  containers,
  firewall: {},
};

type Change = Partial<HostFacts> & { readonly settings?: Partial<MachineSettings> };

function findings(change: Change): readonly string[] {
  return checkHost({ ...healthy, ...change }, { ...settings, ...change.settings }).map(
    ({ name, isFatal, text }) => `${isFatal ? "ERROR" : "WARNING"} ${name}: ${text}`,
  );
}

const node = (change: Partial<ContainerFacts>): Change => ({ containers: { ...containers, ...change } });
const without = (name: string): readonly string[] => modules.filter((other) => other !== name);
const floating = (floatingIp: string): Partial<MachineSettings> => ({ cluster: { ...settings.cluster, floatingIp } });
const v1 = (...names: readonly string[]): Change =>
  node({
    cgroupControllers: undefined,
    mounts: names.map((name) => `cgroup /sys/fs/cgroup/${name} cgroup rw,${name} 0 0\n`).join(""),
  });
const port = (number: number, protocol: "TCP" | "UDP", code = "EADDRINUSE"): Change => ({
  unavailablePorts: ["192.0.2.7", "127.0.0.1"].map((host) => ({ port: number, protocol, host, purpose: "x", code })),
});
const encrypting = (change: Change): Change => ({
  wireGuard: { hasTool: true, hasKernelSupport: true },
  ...change,
  settings: { cluster: { ...settings.cluster, podEncryption: "wireguard" }, ...change.settings },
});
const noCni = node({ missingPrograms: [{ program: "CNI plug-ins", debianPackage: "containernetworking-plugins" }] });

test.each<[string, Change]>([
  ["a healthy host", {}],
  ["cgroup v1", v1("cpu,cpuacct", "cpuset", "devices", "freezer", "memory", "pids")],
  ["a module that is built in", node({ availableModules: without("veth"), kernelConfig: "CONFIG_VETH=y\n" })],
  ["a module that is loaded", node({ availableModules: without("veth"), loadedModules: ["veth"] })],
  ["a kernel that says nothing about its modules", node({ availableModules: undefined })],
  ["a host's own runtime with its own plug-ins", { ...noCni, settings: { criSocket: "/run/crio.sock" } }],
  ["a small worker", { memoryBytes: 2 ** 29, hasNatsServer: false, settings: { role: "worker" } }],
  ["a floating IP in the subnet", { settings: floating("192.0.2.100") }],
  ["a worker in another subnet than the floating IP", { settings: { ...floating("198.51.100.1"), role: "worker" } }],
  [
    "Docker's FORWARD policy, which the agent handles",
    { firewall: { iptables: [{ command: "iptables", listing: "-P FORWARD DROP\n" }] } },
  ],
  ["a node with WireGuard", encrypting({})],
  [
    "a small store-only machine",
    { memoryBytes: 2 ** 28, hasNatsServer: false, containers: undefined, settings: { role: "store", runtime: "none" } },
  ],
  ["ufw that is off", { firewall: { ufw: "Status: inactive\n" } }],
])("%s passes", (_, change) => {
  expect(findings(change)).toEqual([]);
});

test.each<[Change, RegExp]>([
  [{ lacksRoot: true }, /^ERROR IsPrivilegedUser/],
  [{ existingSettings: "/etc/keelson/machine.json" }, /^ERROR FileAvailable.*keelson reset/],
  [{ existingStore: "/var/lib/keelson/store" }, /^ERROR DirAvailable/],
  [{ settings: { name: "a_\u001b" } }, /^ERROR Hostname: "a_\\u001b"/],
  [{ hasNatsServer: false, distribution: "rhel" }, /^WARNING NatsServer.*off: put a release of nats-server/],
  [encrypting({ wireGuard: { hasTool: false, hasKernelSupport: true } }), /^ERROR WireGuard.*install wireguard-tools/],
  [encrypting({ wireGuard: { hasTool: true, hasKernelSupport: false } }), /^ERROR WireGuard.*kernel module wireguard/],
  [encrypting(port(51_821, "UDP")), /^ERROR WireGuard: port 51821/],
  [encrypting({ settings: { disabled: ["pod-network"] } }), /^ERROR WireGuard.*built-in pod network/],
  [
    encrypting({ settings: { extraArgs: { "pod-network": { encryption: "none" } } } }),
    /^ERROR WireGuard: use --pod-enc/,
  ],
  [encrypting({ firewall: { ufw: "Status: active\n" } }), /^WARNING Firewall[^]*,51821\/udp/],
  [port(2379, "TCP"), /^ERROR Port-2379.*ss -ltnp 'sport = 2379'/],
  [port(7443, "UDP"), /^ERROR Port-7443.*ss -lunp/],
  [port(2380, "TCP", "EADDRNOTAVAIL"), /^ERROR AdvertiseAddress/],
  [node({ kernelRelease: "3.10.0-1160.el7" }), /^ERROR KernelVersion/],
  [{ ...node({ kernelRelease: "5.4.0" }), distribution: "suse" }, /^WARNING KernelVersion.*zypper/],
  [
    { ...node({ availableModules: without("nf_tables") }), distribution: "arch" },
    /^ERROR KernelModules.*: nf_tables; pacman/,
  ],
  [
    node({ availableModules: undefined, loadedModules: without("veth"), kernelConfig: "CONFIG_VETH=m\n" }),
    /^ERROR KernelModules.*veth.*reboot/,
  ],
  [node({ availableModules: without("vxlan") }), /^WARNING KernelModules.*vxlan/],
  [
    { ...node({ cgroupControllers: "cpu cpuset pids" }), distribution: "fedora" },
    /^ERROR Cgroups.*v2.*grubby.*cgroup_enable=memory/,
  ],
  [v1("cpu,cpuacct", "cpuset", "devices", "freezer", "memory"), /^ERROR Cgroups.*v1.*: pids;.*update-grub/],
  [{ ...v1(), distribution: "alpine" }, /^ERROR Cgroups.*rc-service cgroups start/],
  [{ ...noCni, distribution: "fedora" }, /^ERROR SystemVerification.*dnf install containernetworking-plugins$/],
  [{ ...noCni, distribution: "alpine" }, /^ERROR SystemVerification.*apk add cni-plugins$/],
  [
    node({ containerdVersion: "containerd github.com/containerd/containerd 1.4.13~ds1 x" }),
    /^ERROR ContainerRuntime: containerd 1.4.13/,
  ],
  [{ ...node({ criProblem: "ENOENT" }), settings: { criSocket: "/run/c.sock" } }, /^ERROR CRI.*\/run\/c.sock: ENOENT/],
  [{ memoryBytes: 2 ** 30 }, /^ERROR Mem/],
  [{ glibc: "2.31" }, /^ERROR Glibc: the store needs glibc 2.34 or later, and this machine has 2.31/],
  [{ disk: { path: "/d", freeBytes: 2 ** 29 } }, /^ERROR DiskSpace: \/d has 512 MiB/],
  [{ disk: { path: "/d", freeBytes: 2 ** 31 } }, /^WARNING DiskSpace/],
  [{ swaps: "Filename\n/swapfile file 1 0 -2\n" }, /^WARNING Swap.*fstab/],
  [{ swaps: "Filename\n/dev/zram0 partition 1 0 100\n", distribution: "fedora" }, /^WARNING Swap.*zram-generator/],
  [{ nowMs: 0 }, /^ERROR Clock.*1970.*timedatectl/],
  [{ isClockSynchronized: false, distribution: "rhel" }, /^WARNING Clock.*dnf install chrony/],
  [{ settings: floating("192.0.2.7") }, /^ERROR FloatingIP.*own address/],
  [{ settings: floating("192.0.3.1") }, /^ERROR FloatingIP.*outside 192.0.2.0\/24/],
  [{ settings: floating("192.0.2.255") }, /^ERROR FloatingIP.*broadcast/],
  [{ settings: floating("192.0.2.9"), hasArping: false }, /^ERROR FloatingIP.*apt-get install iputils-arping/],
])("defect %#: one finding, %j", (change, expected) => {
  expect(findings(change)).toEqual([expect.stringMatching(expected)]);
});

/** The severity, then the commands. */
function advice(firewall: FirewallFacts, own: Partial<MachineSettings> = { role: "worker" }): readonly string[] {
  return findings({ firewall, settings: own }).flatMap((text) => [
    text.split(":")[0] ?? "",
    ...text.split("\n    ").slice(1),
  ]);
}

test("a dual-stack cluster needs an IPv6 address, and its firewall advice covers both families", () => {
  const cluster = { ...settings.cluster, podSubnet: "10.244.0.0/16,fd00:10:244::/56" };
  const ipv6Addresses = [{ address: "2001:db8::7", link: "eth0" }];
  expect(findings({ settings: { cluster }, ipv6Addresses })).toEqual([]);
  expect(findings({ settings: { cluster }, ipv6Addresses: [{ address: "2001:db8::7", link: "eth1" }] })).toEqual([
    expect.stringMatching(/^ERROR IPv6Address: .* no global IPv6 address/),
  ]);
  const named = { cluster, ipv6Address: "2001:db8::8", ipv6AddressIsNamed: true };
  expect(findings({ settings: named, ipv6Addresses }).join()).toContain("no interface has the address 2001:db8::8");
  const firewall = { iptables: [{ command: "ip6tables", listing: "-P INPUT DROP\n" }] };
  expect(findings({ settings: { cluster }, ipv6Addresses, firewall }).join()).toContain(
    "ip6tables -I INPUT -s fd00:10:244::/56 -j ACCEPT",
  );
});

test("ufw: the commands open what is closed, and nothing is said once they have run", () => {
  const active =
    "Status: active\nDefault: deny (incoming), allow (outgoing), deny (routed)\n\n10250  ALLOW IN  Anywhere\n";
  expect(advice({ ufw: active })).toEqual([
    "WARNING Firewall",
    "ufw allow 7443,8472,10053,30000:32767/udp",
    "ufw allow 10053,10256,30000:32767/tcp",
    "ufw allow from 10.244.0.0/16",
  ]);
  const rules =
    "7443,8472,10053,30000:32767/udp ALLOW IN Anywhere\n10053,10256,30000:32767/tcp ALLOW IN Anywhere\nAnywhere ALLOW IN 10.244.0.0/16\n";
  expect(advice({ ufw: active + rules })).toEqual([]);
});

test("the commands follow the configured ports", () => {
  const cluster = { ...settings.cluster, extraArgs: { apiserver: { "service-node-port-range": "20000-20100" } } };
  expect(advice({ ufw: "Status: active\n" }, { apiPort: 8443, cluster })).toEqual(
    expect.arrayContaining([
      "ufw allow 80,443,2379,2380,6222,8443,10053,10080,10240,10250,10256,10443,11000:11255/tcp",
      "ufw allow 20000:20100/tcp",
    ]),
  );
});

test("firewalld is an error until the pod range is trusted", () => {
  const listing =
    "public (active)\n  target: default\n  ports: 7443/udp 8472/udp 10053/udp 10053/tcp 10250-10256/tcp 30000-32767/tcp\n";
  expect(advice({ firewalld: { zone: "public", listing, trusted: "trusted\n  sources: \n" } })).toEqual([
    "ERROR Firewall",
    "firewall-cmd --permanent --zone=public --add-port=30000-32767/udp",
    "firewall-cmd --permanent --zone=trusted --add-source=10.244.0.0/16",
    "firewall-cmd --reload",
  ]);
  expect(advice({ firewalld: { zone: "public", listing, trusted: "  sources: 10.244.0.0/16\n" } })[0]).toBe(
    "WARNING Firewall",
  );
});

test("iptables and nftables that drop by default", () => {
  const listing = "-P INPUT DROP\n-A INPUT -p udp -m multiport --dports 7443,8472,10053,30000:32767 -j ACCEPT\n";
  expect(advice({ iptables: [{ command: "iptables-legacy", listing }] })).toEqual([
    "WARNING Firewall",
    "iptables-legacy -I INPUT -p tcp -m multiport --dports 10053,10250,10256,30000:32767 -j ACCEPT",
    "iptables-legacy -I INPUT -s 10.244.0.0/16 -j ACCEPT",
  ]);
  const table = (name: string, chain: string): string =>
    `table ${name} {\n\tchain ${chain} {\n\t\ttype filter hook forward priority filter; policy drop;\n\t}\n}\n`;
  expect(advice({ nftables: table("ip filter", "FORWARD") + table("inet filter", "forward") })).toEqual([
    "WARNING Firewall",
    "nft insert rule inet filter forward 'ip saddr 10.244.0.0/16 accept'",
    "nft insert rule inet filter forward 'ip daddr 10.244.0.0/16 accept'",
    "nft insert rule inet filter forward 'ct status dnat accept'",
  ]);
});
