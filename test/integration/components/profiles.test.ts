// Proves that every command line of both profiles, `keelson up` and a machine, is accepted by its service's own flag parser.
import { layoutOf, type ProcessSpec } from "@keelson/supervisor";
import { expect, test } from "vitest";
import { realNodesOf } from "../../../libs/installer/local/src/machines/real-nodes.ts";
import { type ClusterOptions, parseStoreUp, parseUp, type UpParse } from "../../../libs/installer/local/src/options.ts";
import { processTable } from "../../../libs/installer/local/src/process-table.ts";
import { machineFiles } from "../../../libs/installer/machine/src/files.ts";
import { machineProcesses } from "../../../libs/installer/machine/src/processes/table.ts";
import type { MachineSettings } from "../../../libs/installer/machine/src/settings/machine-settings.ts";
import { parseApiserverConfig } from "../../../services/apiserver/src/config.ts";
import { parseCloudControllerManagerConfig } from "../../../services/cloud-controller-manager/src/config.ts";
import { parseControllerManagerConfig } from "../../../services/controller-manager/src/config.ts";
import { parseDnsConfig } from "../../../services/dns/src/config.ts";
import { parseHollowConfig } from "../../../services/hollow/src/config.ts";
import { parseIngressConfig } from "../../../services/ingress/src/config.ts";
import { parseProxyConfig } from "../../../services/kube-proxy/src/config.ts";
import { parseKubeletConfig } from "../../../services/kubelet/src/config.ts";
import { parsePodNetworkConfig } from "../../../services/pod-network/src/config.ts";
import { parseSchedulerConfig } from "../../../services/scheduler/src/config.ts";
import { parseStoreConfig } from "../../../services/store/src/config.ts";

type Parser = (argv: readonly string[], env: Record<string, string>) => { readonly ok: boolean };

const parsers: Readonly<Record<string, Parser>> = {
  apiserver: parseApiserverConfig,
  "cloud-controller-manager": parseCloudControllerManagerConfig,
  "controller-manager": parseControllerManagerConfig,
  dns: parseDnsConfig,
  hollow: parseHollowConfig,
  ingress: parseIngressConfig,
  "kube-proxy": (argv, env) => parseProxyConfig(argv, env, () => ({})),
  kubelet: parseKubeletConfig,
  "pod-network": parsePodNetworkConfig,
  scheduler: parseSchedulerConfig,
  store: parseStoreConfig,
};

function local(parsed: UpParse, more: Partial<ClusterOptions>): readonly ProcessSpec[] {
  if (!parsed.ok) throw new Error(parsed.problems.join());
  const identity = { format: 1, token: "t", options: { ...parsed.request.cluster, ...more } } as const;
  const layout = layoutOf("/data");
  const images = (["pause", "web"] as const).map((name) => ({ name, reference: name, archive: `/${name}.tar` }));
  const natsServer = { binary: "nats-server", configFile: (index: number) => `/nats-${index}.conf` };
  const realNodes = more.runtime === "containerd" ? realNodesOf(identity, layout, images) : undefined;
  return processTable({ identity, layout, natsServer, otlpEndpoint: undefined, realNodes });
}

function machine(more: Partial<MachineSettings>): readonly ProcessSpec[] {
  const settings: MachineSettings = {
    format: 1,
    name: "m1",
    role: "control-plane",
    address: "192.0.2.1",
    apiPort: 6443,
    runtime: "containerd",
    labels: ["zone=a"],
    taints: [],
    apiServers: [],
    cluster: {
      clusterName: "c",
      storeToken: "t",
      podSubnet: "10.244.0.0/16",
      serviceSubnet: "10.96.0.0/12",
      dnsDomain: "example.local",
      certSANs: [],
      historyMs: 60_000,
    },
    ...more,
  };
  const input = { files: machineFiles("/"), settings, natsServer: "nats-server", images: [] };
  return machineProcesses(input, [settings.address, "192.0.2.2"]);
}

/** Undefined for a program that is not one of our services. */
function parse({ args }: ProcessSpec): { readonly ok: boolean } | undefined {
  const main = args.findIndex((arg) => /\/services\/[^/]+\/src\/main\.[jt]s$/.test(arg));
  if (main < 0) return undefined;
  // Every service's `runMain` takes these two before its parser runs.
  const own = args
    .slice(main + 1)
    .filter((arg) => !/^--(instance-name|health-address|health-password-file)=/.test(arg));
  return parsers[args[main]?.split("/").at(-3) ?? ""]?.(own, {}) ?? { ok: false };
}

test.each([
  ["up, simulated", () => local(parseUp([], {}), { runtime: "hollow" })],
  ["up --small", () => local(parseUp(["--small"], {}), { runtime: "hollow" })],
  ["up, many nodes", () => local(parseUp(["--nodes=500"], {}), { runtime: "hollow" })],
  ["up, containers", () => local(parseUp([], {}), { runtime: "containerd", network: 1 })],
  ["up, cloud", () => local(parseUp(["--cloud-provider=local"], {}), { runtime: "containerd", network: 1 })],
  ["store up", () => local(parseStoreUp([], {}), {})],
  ["store up --insecure", () => local(parseStoreUp(["--insecure"], {}), {})],
  ["control plane", () => machine({})],
  ["control plane, simulated", () => machine({ runtime: "hollow", address: "127.9.1.1" })],
  ["worker", () => machine({ role: "worker", taints: ["a=b:NoSchedule"] })],
  ["worker, the host's runtime", () => machine({ role: "worker", criSocket: "unix:///run/crio.sock" })],
])("%s", (_name, profile) => {
  const services = profile().filter(({ name }) => !/^(nats|log-store|containerd)/.test(name));
  expect(services.length).toBeGreaterThan(0);
  for (const spec of services) expect(parse(spec), spec.name).toEqual(expect.objectContaining({ ok: true }));
});

test("extra arguments come last, so they override the profile", () => {
  const specs = machine({ extraArgs: { kubelet: { port: "1234" } } });
  expect(specs.find(({ name }) => name === "kubelet")?.args.at(-1)).toBe("--port=1234");
});

test("only a leader without a standby renews rarely, unless the user has set its timings", () => {
  const rare = (...flags: string[]): readonly string[] =>
    local(parseUp(flags, {}), { runtime: "hollow" })
      .filter(({ args }) => args.includes("--leader-elect-retry-period=10s"))
      .map(({ name }) => name);
  expect(rare()).toEqual([]);
  expect(rare("--small")).toEqual(["scheduler-1", "controller-manager-1"]);
  expect(rare("--small", "--extra-args=scheduler.leader-elect-lease-duration=5s")).toEqual(["controller-manager-1"]);
  expect(rare("--small", "--scheduler-config=/scheduler.yaml")).toEqual(["controller-manager-1"]);
});

test("where one CA signs the store's peers and clients, peers are told apart by name", () => {
  const args = machine({}).find(({ name }) => name === "store")?.args;
  expect(args).toContain("--peer-trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt");
  expect(args).toContain("--peer-cert-allowed-cn=etcd-peer");
});

test("a disabled part has no process, and the control plane knows of it", () => {
  const all = "pod-network,proxy,dns,ingress,load-balancer,storage,metrics";
  const specs = local(parseUp([`--disable=${all}`, "--nodes=1"], {}), { runtime: "containerd", network: 1 });
  expect(specs.filter(({ kind }) => ["network", "proxy", "dns", "ingress"].includes(kind))).toEqual([]);
  for (const spec of specs) expect(parse(spec)?.ok, spec.name).not.toBe(false);
  const args = specs.flatMap((spec) => spec.args).join(" ");
  expect(args).toMatch(/--local-path-storage-class=false --runtime-config=metrics.*--disabled-add-ons=dns,ingress/);
  expect(args).not.toContain("--load-balancer-addresses");
  expect(machine({ role: "worker", disabled: ["proxy"] }).map(({ name }) => name)).not.toContain("kube-proxy");
  expect(parseUp(["--disable=traefik"], {})).toEqual({ ok: false, problems: [expect.stringContaining("traefik")] });
});
