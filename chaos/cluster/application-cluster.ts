// Machines with real containers that run the application of application-objects.ts, and a client outside them. Scenarios
// that follow each other and need the same machines share them, so each must leave them healthy.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, assert } from "@keelson/base";
import { createCa, issueCertificate } from "@keelson/pki";
import { rank } from "../../services/kube-proxy/src/announcer/election.ts";
import { eventually } from "../../test/e2e/local-cluster.ts";
import { whyNoMachine } from "../../test/e2e/offline-machine.ts";
import { Lab, outputOf } from "../../test/fixtures/machines/lab.ts";
import type { Credentials } from "../traffic/application/probe.ts";
import { applicationObjects, gatewayDefinitions } from "./application-objects.ts";

/** The control planes' shared address. */
export const floatingIp = "172.30.0.99";
const pool = Array.from({ length: 100 }, (_, i) => `172.30.0.${100 + i}`);
/** A proxy gives up the address of a deleted Service within this time. */
const releaseMs = 1_000;
/** For a host that is busy with other things. */
export const startLimitMs = 300_000;

export type ApplicationClusterOptions = {
  /** Names that begin with `cp-` are control planes, and the first must be one. */
  readonly machines: readonly string[];
  /** Values of `--extra-args` for every machine. */
  readonly extraArgs?: readonly string[];
  /** The value of `--pod-encryption`. */
  readonly podEncryption?: string;
  /** A NetworkPolicy lets the pods reach only each other and DNS. */
  readonly isDefaultDeny?: boolean;
  /** The checkout that the machines run; by default this one. */
  readonly checkout?: string | undefined;
};

export class ApplicationCluster {
  static #standing: { readonly key: string; readonly cluster: ApplicationCluster } | undefined;
  /** With CPU shares of their own, the machines would be shielded from an overloaded host. */
  readonly lab = new Lab("containerd", { hasCpuShares: false });
  readonly machines: readonly string[];
  readonly controlPlanes: readonly string[];
  /** For each machine, the address of a LoadBalancer Service for which it is the first candidate. */
  readonly loadBalancerIps: readonly string[];
  /** The addresses of two Gateways, with different first candidates. */
  readonly gatewayIps: readonly string[];
  readonly isDefaultDeny: boolean;
  readonly #shared = join(this.lab.folder, "shared");
  #objects: readonly object[] = [];
  #outsideClient: ChildProcess | undefined;

  private constructor({ machines, isDefaultDeny = false }: ApplicationClusterOptions) {
    this.isDefaultDeny = isDefaultDeny;
    this.machines = machines;
    this.controlPlanes = machines.filter((name) => name.startsWith("cp-"));
    const addressOf = (name: string, nth: number): string =>
      pool.filter((address) => rank(address, machines)[0] === name)[nth] ?? "";
    this.loadBalancerIps = machines.map((name) => addressOf(name, 0));
    this.gatewayIps = machines.slice(-2).map((name) => addressOf(name, 1));
  }

  /** Throws AppError `chaos.tool-missing` where machines cannot be emulated. */
  static async start(
    options: ApplicationClusterOptions,
    onStart: (stop: () => Promise<void>) => void,
  ): Promise<ApplicationCluster> {
    const problem = whyNoMachine();
    if (problem !== undefined) throw new AppError("chaos.tool-missing", `machines: ${problem}`);
    onStart(() => this.stop());
    const key = JSON.stringify(options);
    if (this.#standing?.key === key) return this.#standing.cluster;
    await this.stop();
    const cluster = new ApplicationCluster(options);
    this.#standing = { key, cluster };
    await cluster.#install(options);
    await cluster.#deploy();
    return cluster;
  }

  /** Removes the machines that an earlier scenario has left, if any. */
  static async stop(): Promise<void> {
    const cluster = this.#standing?.cluster;
    this.#standing = undefined;
    if (cluster === undefined) return;
    cluster.#outsideClient?.kill("SIGKILL");
    await cluster.lab.close();
  }

  /** Runs on the first control plane, and throws when it fails. */
  kubectl(...words: readonly string[]): Promise<string> {
    return this.lab.kubectl(this.#first, ...words);
  }

  /** The Unix socket of the prober in that machine's pod, or of the one called `outside`. */
  proberSocket(client: string): string {
    return join(this.#shared, `${client}.sock`);
  }

  /** Those of the cluster's administrator. */
  async credentials(): Promise<Credentials> {
    const kubeconfig = await this.kubectl("config", "view", "--raw");
    const read = (field: string): string =>
      Buffer.from(new RegExp(`${field}-data: (\\S+)`).exec(kubeconfig)?.[1] ?? "", "base64").toString();
    return { ca: read("certificate-authority"), cert: read("client-certificate"), key: read("client-key") };
  }

  /** The machine that has each floating or load balancer address. An address that none or several have is left out. */
  async holders(): Promise<ReadonlyMap<string, string>> {
    const shown = await Promise.all(this.machines.map((name) => this.lab.run(name, ["ip", "-4", "address"])));
    return new Map(
      [floatingIp, ...this.loadBalancerIps, ...this.gatewayIps].flatMap((address) => {
        const [holder, ...others] = this.machines.filter((_, i) => shown[i]?.out.includes(`inet ${address}/`));
        return holder === undefined || others.length > 0 ? [] : [[address, holder] as const];
      }),
    );
  }

  /**
   * Whether each load balancer address is held by its first candidate, so that every machine has one to lose. An address
   * stays with its stand-in after a long outage; its Service or Gateway is then created again.
   */
  async returnAddresses(): Promise<boolean> {
    const holders = await this.holders();
    const owners = [
      ...this.loadBalancerIps.map((address, i) => ({ address, name: `service/load-balancer-${i}` })),
      ...this.gatewayIps.map((address, i) => ({ address, name: `gateway/public-${i}` })),
    ];
    if (![floatingIp, ...owners.map(({ address }) => address)].every((address) => holders.has(address))) return false;
    const moved = owners.filter(({ address }) => holders.get(address) !== rank(address, this.machines)[0]);
    if (moved.length === 0) return true;
    await this.kubectl("delete", "--cascade=foreground", ...moved.map(({ name }) => name));
    await sleep(releaseMs);
    await this.#apply(this.#objects);
    return false;
  }

  /** The control plane whose store member leads. */
  async storeLeader(): Promise<string | undefined> {
    const metrics = await Promise.all(this.controlPlanes.map((name) => this.metrics(name, 2381)));
    return this.controlPlanes.find((_, i) => /^etcd_server_is_leader 1$/m.test(metrics[i] ?? ""));
  }

  /** Asks the store's leader to hand over to the member on `name`. */
  async moveStoreLeader(name: string): Promise<void> {
    const leader = await this.storeLeader();
    if (leader === undefined || leader === name) return;
    const members = await this.lab.keelson(leader, "etcdctl", "member", "list");
    const id = new RegExp(`^(\\w+), started, ${name},`, "m").exec(members.out)?.[1];
    if (id !== undefined) await this.lab.keelson(leader, "etcdctl", "move-leader", id);
  }

  /** The metrics on a machine's loopback port; empty if nothing answers. */
  async metrics(name: string, port: number): Promise<string> {
    const url = `http://127.0.0.1:${port}/metrics`;
    return (await this.lab.run(name, ["curl", "--silent", "--noproxy", "*", "--max-time", "20", url])).out;
  }

  /** Whether every node is Ready, and every endpoint of the application, of DNS and of the ingress is in use. */
  async isWhole(): Promise<boolean> {
    const path = "{.items[*].endpoints[?(@.conditions.ready==true)].addresses[0]}";
    const hasReady = async (service: string, count: number): Promise<boolean> => {
      const selector = `--selector=kubernetes.io/service-name=${service}`;
      const addresses = await this.kubectl("get", "endpointslices", "-A", selector, `--output=jsonpath=${path}`);
      return addresses.split(" ").filter((address) => address !== "").length >= count;
    };
    return (
      (await hasReady("web", this.machines.length)) &&
      (await hasReady("kube-dns", this.controlPlanes.length)) &&
      (await hasReady("ingress", this.controlPlanes.length)) &&
      (await hasReady("public-0-gateway", this.controlPlanes.length)) &&
      (await this.lab.readyNodes(this.#first)).length === this.machines.length
    );
  }

  get #first(): string {
    const [first] = this.controlPlanes;
    assert(first !== undefined, "a cluster has a control plane");
    return first;
  }

  #apply(items: readonly object[]): Promise<void> {
    return this.lab.apply(this.#first, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  }

  async #install({ extraArgs = [], podEncryption = "none", checkout }: ApplicationClusterOptions): Promise<void> {
    const { lab } = this;
    if (checkout !== undefined) lab.env["KEELSON_RELEASE"] = checkout;
    for (const name of this.machines) await lab.act("on", name);
    // All machines share the kernel's connection table, which each proxy walks after a loss. With the usual two minutes, the
    // clients' closed connections would make that five times the work that a real machine has.
    const forgetSoon = ["sysctl", "--write", "net.netfilter.nf_conntrack_tcp_timeout_time_wait=5"];
    await lab.runOutside(forgetSoon);
    for (const name of this.machines) outputOf(await lab.run(name, forgetSoon), forgetSoon);
    const own = extraArgs.map((value) => `--extra-args=${value}`);
    const keelson = async (name: string, ...words: readonly string[]): Promise<string> =>
      outputOf(await lab.keelson(name, ...words, ...own), words);
    const addresses = [`--floating-ip=${floatingIp}`, `--load-balancer-addresses=${pool[0]}-${pool.at(-1)}`];
    const made = await keelson(this.#first, "init", "--json", `--pod-encryption=${podEncryption}`, ...addresses);
    const { join: lines } = JSON.parse(made) as { join: { controlPlane: string; worker: string } };
    for (const name of this.machines.slice(1)) {
      const line = this.controlPlanes.includes(name) ? lines.controlPlane : lines.worker;
      await keelson(name, ...line.split(" ").slice(1));
    }
    const areReady = async (): Promise<boolean> => (await lab.readyNodes(this.#first)).length === this.machines.length;
    await eventually("all nodes to be ready", areReady, startLimitMs);
    await this.kubectl("label", "nodes", "--all", "node.kubernetes.io/exclude-from-external-load-balancers-");
  }

  async #deploy(): Promise<void> {
    const ca = await createCa("application");
    const name = "extension.default.svc";
    const { certificate, key } = await issueCertificate(ca, { commonName: name, usage: ["server"], dnsNames: [name] });
    mkdirSync(this.#shared);
    writeFileSync(join(this.#shared, "tls.crt"), certificate);
    writeFileSync(join(this.#shared, "tls.key"), key, { mode: 0o600 });

    await this.#apply(gatewayDefinitions);
    await this.kubectl("wait", "--for=condition=Established", "crd", "--all", `--timeout=${startLimitMs}ms`);
    const { loadBalancerIps, gatewayIps, isDefaultDeny } = this;
    this.#objects = applicationObjects({
      folder: this.#shared,
      ca: ca.certificate,
      loadBalancerIps,
      gatewayIps,
      isDefaultDeny,
    });
    await this.#apply(this.#objects);

    const program = join(import.meta.dirname, "../traffic/application/main.ts");
    const [command, ...words] = [...this.lab.outside, process.execPath, program, this.#shared];
    this.#outsideClient = spawn(command, words, { stdio: ["ignore", "ignore", "inherit"] });
  }
}
