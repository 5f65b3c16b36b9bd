// A node with upstream's kubelet and kube-proxy. Its namespaces and its containerd are set up like those of a node of
// `keelson up`, so that only the Kubernetes programs differ.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { cniFolder, containerdConfig, mayProtectFromOom, mirrorConfig } from "@keelson/components";
import { findProgram } from "@keelson/supervisor";
import { type MachineNetwork, perFamily } from "../../../libs/installer/local/src/machines/machine-network.ts";
import {
  type NodeMachine,
  onNode,
  powerOff,
  powerOn,
} from "../../../libs/installer/local/src/machines/node-machine.ts";
import { eventually, runCommand } from "../../e2e/local-cluster.ts";
import { sharedRootCommand } from "../../fixtures/machines/shared-root.ts";
import { startLimitMs } from "./control-plane.ts";
import { featureGatesFlag } from "./feature-gates.ts";
import type { Programs } from "./programs.ts";

export type NodeOptions = {
  readonly kubeconfig: string;
  readonly network: MachineNetwork;
  readonly programs: Programs;
  /** Must include `keelson.local/pause:1`. */
  readonly imageArchives: readonly string[];
  /** URL of the registry for all pulls. */
  readonly registryMirror: string;
};

/** The kubelet would set these for the whole host. Bind mounts show it the values that it wants. */
const hostSysctls = {
  "vm/overcommit_memory": 1,
  "vm/panic_on_oom": 0,
  "kernel/panic": 10,
  "kernel/panic_on_oops": 1,
  "kernel/keys/root_maxkeys": 1_000_000,
  "kernel/keys/root_maxbytes": 25_000_000,
};

export class UpstreamNode {
  readonly machine: NodeMachine;
  readonly #options: NodeOptions;

  constructor(machine: NodeMachine, options: NodeOptions) {
    this.machine = machine;
    this.#options = options;
  }

  async powerOn(): Promise<void> {
    const { kubeconfig, network, imageArchives } = this.#options;
    this.#writeConfiguration();
    await powerOn(this.machine, sharedRootCommand);
    createCgroup(this.machine.cgroupRoot);
    await this.#run("sysctl", "-w", "net.ipv4.ip_forward=1");
    if (network.ipv6 !== undefined) await this.#run("sysctl", "-w", "net.ipv6.conf.all.forwarding=1");
    for (const [name, value] of Object.entries(hostSysctls)) {
      const file = this.#write(`sysctls/${name}`, `${value}\n`);
      if (existsSync(`/proc/sys/${name}`)) await this.#run("mount", "--bind", file, `/proc/sys/${name}`);
    }
    await this.startRuntime();
    for (const archive of imageArchives) await this.#run("ctr", "-n", "k8s.io", "images", "import", archive);
    this.startKubelet();
    const unprivileged = ["--conntrack-max-per-core=0", "--oom-score-adj=0"];
    const clusterCidr = perFamily(network, ({ podCidr }) => podCidr);
    this.#start("kube-proxy", `--kubeconfig=${kubeconfig}`, `--cluster-cidr=${clusterCidr}`, ...unprivileged);
  }

  /** Kills everything on the node, like a power cut. */
  async powerOff(): Promise<void> {
    for (const program of ["kubelet", "kube-proxy", "containerd"]) await this.kill(program);
    await powerOff(this.machine);
  }

  async startRuntime(): Promise<void> {
    this.#start("containerd", "--config=/etc/containerd/config.toml");
    await eventually("containerd", () => this.#run("ctr", "version"), startLimitMs);
  }

  startKubelet(): void {
    const nodeIps = this.#addresses().map(({ address }) => address);
    const flags = [`--kubeconfig=${this.#options.kubeconfig}`, `--node-ip=${nodeIps.join(",")}`];
    this.#start("kubelet", "--config=/etc/kubernetes/kubelet.json", featureGatesFlag, ...flags);
  }

  kill(program: string): Promise<void> {
    return this.#options.programs.kill(`${this.machine.name}-${program}`);
  }

  /** By family, the primary one first. */
  #addresses(): readonly { readonly address: string; readonly podCidr: string }[] {
    const { network } = this.machine;
    return this.#options.network.families.flatMap(({ family }) => (family === "IPv4" ? network : (network.ipv6 ?? [])));
  }

  #start(program: string, ...args: readonly string[]): void {
    this.#options.programs.start(`${this.machine.name}-${program}`, [...onNode(this.machine), program, ...args]);
  }

  async #run(...command: readonly string[]): Promise<true> {
    const [program = "", ...args] = [...onNode(this.machine), ...command];
    const { code, err } = await runCommand(program, args);
    if (code !== 0) throw new Error(`${command.join(" ")} on ${this.machine.name}: ${err}`);
    return true;
  }

  #write(path: string, content: string | object): string {
    const file = join(this.machine.dataDirectory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, typeof content === "string" ? content : JSON.stringify(content));
    return file;
  }

  #writeConfiguration(): void {
    const { network, registryMirror } = this.#options;
    const runtime = { cniFolder: cniFolder() ?? "", runc: findProgram("runc") ?? "" };
    const sandbox = { sandboxImage: "keelson.local/pause:1", restrictOomScore: !mayProtectFromOom() };
    this.#write("etc/containerd/config.toml", containerdConfig({ ...runtime, ...sandbox }));
    this.#write("etc/containerd/certs.d/_default/hosts.toml", mirrorConfig(registryMirror));
    const ipam = {
      type: "host-local",
      ranges: this.#addresses().map(({ podCidr }) => [{ subnet: podCidr }]),
      routes: network.families.map(({ family }) => ({ dst: family === "IPv4" ? "0.0.0.0/0" : "::/0" })),
    };
    this.#write("etc/cni/net.d/10-pods.conflist", {
      cniVersion: "0.4.0",
      name: "pods",
      plugins: [
        { type: "ptp", ipam },
        { type: "portmap", capabilities: { portMappings: true } },
      ],
    });
    mkdirSync(join(this.machine.dataDirectory, "etc/kubernetes/manifests"), { recursive: true });
    this.#write("etc/kubernetes/kubelet.json", {
      apiVersion: "kubelet.config.k8s.io/v1beta1",
      kind: "KubeletConfiguration",
      cgroupDriver: "cgroupfs",
      cgroupRoot: this.machine.cgroupRoot,
      clusterDNS: [network.families[0].dnsAddress],
      clusterDomain: "cluster.local",
      staticPodPath: "/etc/kubernetes/manifests",
      failSwapOn: false,
      failCgroupV1: false,
      oomScoreAdj: 0,
      // The host's disk may be nearly full.
      imageGCHighThresholdPercent: 100,
      evictionHard: { "nodefs.available": "1%" },
      // Concurrent scenarios must not lose Events or pulls to rate limits, or wait for each other's pulls.
      eventRecordQPS: 500,
      eventBurst: 1_000,
      kubeAPIQPS: 500,
      kubeAPIBurst: 1_000,
      registryPullQPS: 0,
      serializeImagePulls: false,
      authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
      authorization: { mode: "AlwaysAllow" },
    });
  }
}

/** The kubelet requires its cgroup root to exist, in every hierarchy of cgroup v1. */
function createCgroup(path: string): void {
  const mounts = "/sys/fs/cgroup";
  const isUnified = existsSync(join(mounts, "cgroup.controllers"));
  for (const hierarchy of isUnified ? [""] : readdirSync(mounts)) {
    let parent = join(mounts, hierarchy);
    for (const name of path.split("/").filter(Boolean)) {
      const child = join(parent, name);
      const inherit = (file: string): string => readFileSync(join(parent, file), "utf8");
      if (isUnified)
        writeFileSync(join(parent, "cgroup.subtree_control"), inherit("cgroup.controllers").replace(/\w+/g, "+$&"));
      mkdirSync(child, { recursive: true });
      if (hierarchy === "cpuset")
        for (const file of ["cpuset.cpus", "cpuset.mems"]) writeFileSync(join(child, file), inherit(file));
      parent = child;
    }
  }
}
