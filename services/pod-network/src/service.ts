// The pod network of one node, as concurrent reconcilers: routes to other nodes' pods, host ports, the packet filter, and
// the CNI configuration with the Node's condition. The last waits for the packet filter, so that no pod starts before
// policies can be enforced.
import { type IpFamily, isStrictlyWithin, resources, type Node, wireGuardKeyAnnotation } from "@keelson/api";
import { AppError, createPrng, toHex } from "@keelson/base";
import { podTable, witnessTableName } from "@keelson/netrules";
import type { Clock, Disk, Entropy, OwnedScope, Programs, Scope, Telemetry } from "@keelson/ports";
import { createInformers, type ApiClient, type Informer, type Informers } from "@keelson/control";
import { monitorNftables, type Service } from "@keelson/process";
import { cniConfig } from "./cni-config.ts";
import { CniFile } from "./cni-file.ts";
import type { PodNetworkConfig } from "./config.ts";
import { nftWitness } from "./fence/nft-witness.ts";
import { Witness } from "./fence/witness.ts";
import { HostPorts } from "./host-ports.ts";
import { hostPortsResyncMs, resyncMs, sandboxPollMs } from "./limits.ts";
import { PodFlows } from "./machine/flows.ts";
import { forwardIpv4, forwardIpv6 } from "./machine/forwarding.ts";
import { overlayBytes, overlayNetwork, removeOverlay, setOverlay } from "./machine/overlay.ts";
import { encryptedRoutes, presentRoutes, setRoutes, wantedRoutes, withoutClearText } from "./machine/routes.ts";
import { type Sandbox, Sandboxes } from "./machine/sandboxes.ts";
import { removeTornFiles } from "./machine/torn-files.ts";
import { findUplink, type Uplink } from "./machine/uplink.ts";
import { removeWireGuard, setPeers, setWireGuard, wireGuardBytes, wireGuardLink } from "./machine/wireguard.ts";
import {
  differs,
  usedFieldsOfNode,
  firstAddress,
  listOf,
  nodeAddress,
  otherNodes,
  podCidrsAmong,
  podCidrsOf,
  publicKeyOf,
  type OtherNode,
  type PodCidrs,
} from "./node.ts";
import { annotateNode, reportNetwork } from "./node-condition.ts";
import { PacketFilter } from "./packet-filter.ts";
import { wantedPeers } from "./peers.ts";
import { PolicyView } from "./policy-view.ts";
import { Reconciler } from "./reconciler.ts";
import { Wakeup } from "./wakeup.ts";

export type PodNetworkWorld = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: OwnedScope;
  readonly telemetry: Telemetry;
  /** The API client; closed when the service stops. */
  readonly client: ApiClient;
  readonly disk: Disk;
  /** Run in the node's network namespace. */
  readonly programs: Programs;
  readonly hostname: string;
};

/** The routes and rules that the service created keep working after it stops. */
export function createPodNetworkService(world: PodNetworkWorld, config: PodNetworkConfig): Service {
  return new PodNetwork(world, config);
}

class PodNetwork implements Service {
  readonly #world: PodNetworkWorld;
  readonly #config: PodNetworkConfig;
  readonly #nodeName: string;
  readonly #informers: Informers;
  readonly #nodes: Informer<Node>;
  readonly #policies: PolicyView;
  readonly #policiesChanged: Wakeup;
  readonly #sandboxes: Sandboxes;
  readonly #flows: PodFlows;
  readonly #filters: Readonly<Record<IpFamily, PacketFilter>>;
  readonly #cniFile: CniFile;
  readonly #routes: Reconciler;
  readonly #rules: Reconciler;
  readonly #cni: Reconciler;
  readonly #hostPorts: Reconciler;
  readonly #witness: Witness;
  /** The pod CIDRs for which the packet filter is in place. Pods get addresses from no others. */
  #filtered: readonly string[] = [];
  /** Whether the WireGuard link is there; undefined until this process has set it up or removed it. */
  #hasWireGuard: boolean | undefined;
  /** Addresses of the nodes that are cut off because only one side encrypts, or because of their key. */
  #cutOff: readonly string[] = [];

  constructor(world: PodNetworkWorld, config: PodNetworkConfig) {
    const { client, clock, entropy, programs, telemetry } = world;
    const { logger } = telemetry;
    this.#world = world;
    this.#config = config;
    this.#nodeName = config.nodeName ?? world.hostname.toLowerCase();
    this.#informers = createInformers({ client, clock, prng: createPrng(toHex(entropy.bytes(8))), logger });
    this.#flows = new PodFlows(programs);
    this.#filters = { 4: new PacketFilter(programs, clock, 4), 6: new PacketFilter(programs, clock, 6) };
    this.#cniFile = new CniFile(world, config.cniConfDir, config.runDir);
    this.#sandboxes = new Sandboxes(world.disk, config.cniDataDir);
    const common = { clock, logger };
    this.#routes = new Reconciler({ ...common, what: "routes to other nodes", step: () => this.#keepRoutes() });
    this.#rules = new Reconciler({ ...common, what: "pod packet filter", step: () => this.#keepFilter() });
    this.#cni = new Reconciler({
      ...common,
      what: "CNI configuration",
      step: () => this.#enablePods(),
      after: this.#rules,
    });
    const hostPorts = new HostPorts({ ...world, logger }, config);
    this.#hostPorts = new Reconciler({
      ...common,
      what: "host ports",
      everyMs: hostPortsResyncMs,
      step: () => hostPorts.sync(),
    });
    this.#nodes = this.#informers.of<Node>(resources.nodes, { transform: usedFieldsOfNode });
    this.#nodes.onChange((change) => {
      if (differs(change, (node) => [node.spec, node.status, publicKeyOf(node)]))
        for (const one of this.#reconcilers()) one.wake();
    });
    this.#witness = new Witness({
      ...common,
      client,
      kernel: nftWitness(programs),
      nodeName: this.#nodeName,
      nodes: this.#nodes,
    });
    this.#policiesChanged = new Wakeup(clock);
    this.#policies = new PolicyView(this.#informers, () => {
      this.#rules.wake();
      this.#policiesChanged.wake();
    });
    const dropped = telemetry.metrics.gauge(
      "keelson_pod_network_dropped_packets",
      "Packets dropped by NetworkPolicy (ingress, egress) or for a spoofed source address (borrowed).",
    );
    const cutOff = telemetry.metrics.gauge(
      "keelson_pod_network_cut_off_nodes",
      "Nodes whose pods are unreachable because only one side encrypts, or because their key is unusable.",
    );
    telemetry.metrics.onCollect(() => {
      cutOff.set(this.#cutOff.length);
      for (const chain of ["ingress", "egress", "borrowed"] as const)
        dropped.set(this.#filters[4].dropped[chain] + this.#filters[6].dropped[chain], { chain });
    });
  }

  start(): Promise<void> {
    const { scope } = this.#world;
    this.#informers.start(scope);
    scope.run("repair CNI state", () => this.#repairCniState());
    scope.run("host ports", () => this.#hostPorts.run(scope));
    scope.run("nftables monitor", (own) => this.#followKernel(own));
    scope.run("pod network", async () => {
      // Keep the previous routes and rules until the informers have synced; a partial view would break traffic.
      await this.#informers.synced();
      for (const one of this.#reconcilers()) scope.run("reconcile", () => one.run(scope));
      if (!scope.stopped) this.#witness.start(scope);
      await this.#followSandboxes();
    });
    return Promise.resolve();
  }

  async stop(): Promise<void> {
    await this.#world.scope.stop();
    this.#world.client.close();
  }

  notReady(): readonly string[] {
    return [...this.#reconcilers(), this.#hostPorts].flatMap(({ problem }) => problem ?? []);
  }

  /** Until a flushed table is back, no policy is enforced, so this does not wait for the periodic check. */
  #followKernel(scope: Scope): Promise<void> {
    const { programs, telemetry } = this.#world;
    const { logger } = telemetry;
    const filters = Object.values(this.#filters);
    const onChange = (table: string): void => {
      if (table === witnessTableName) this.#witness.repair();
      const filter = filters.find((one) => one.table === table);
      if (filter === undefined) return;
      logger.log("warn", "another program changed the pod packet filter; rewriting it", { table });
      filter.invalidate();
      this.#rules.wake();
      // A flush also removes their rules.
      this.#hostPorts.wake();
    };
    const onListening = (): void => {
      for (const filter of filters) filter.checkSoon();
      this.#rules.wake();
    };
    return monitorNftables({ programs, logger, onChange, onListening }, scope);
  }

  /** Polls only while a NetworkPolicy exists, because no other rule depends on the sandboxes. */
  async #followSandboxes(): Promise<void> {
    const { scope } = this.#world;
    while (!scope.stopped) {
      if (this.#policies.hasPolicies) {
        if (await this.#sandboxes.refresh()) this.#rules.wake();
        await scope.sleep(sandboxPollMs);
      } else await this.#policiesChanged.wait(scope, resyncMs);
    }
  }

  async #repairCniState(): Promise<void> {
    const { disk, scope, telemetry } = this.#world;
    try {
      for (const path of await removeTornFiles(disk, scope, this.#config.cniDataDir))
        telemetry.logger.log("warn", "removed a CNI state file that a power cut left empty", { path });
    } catch (cause) {
      if (!(cause instanceof AppError)) throw cause;
      telemetry.logger.log("warn", "cannot check the CNI state files", { cause });
    }
  }

  /** Those that depend on the API. */
  #reconcilers(): readonly Reconciler[] {
    return [this.#routes, this.#rules, this.#cni];
  }

  /** This node's. */
  #podCidrs(): PodCidrs {
    const podCidrs =
      podCidrsOf(this.#nodes.get(this.#nodeName)) ?? podCidrsAmong(this.#config.podCidr?.split(",") ?? []);
    if (podCidrs === undefined) throw new AppError("node.no-pod-cidr", `node ${this.#nodeName} has no pod CIDR yet`);
    return podCidrs;
  }

  /** The pod CIDRs of the other nodes, of the families that this node has. */
  #others(): readonly OtherNode[] {
    const families = this.#podCidrs()[6] === undefined ? ([4] as const) : ([4, 6] as const);
    return families.flatMap((family) => otherNodes(this.#nodes.list(), this.#nodeName, family));
  }

  /** The interface and address through which other nodes reach this one. */
  async #uplink(): Promise<Uplink & { readonly address: string }> {
    const address = this.#config.nodeIp ?? nodeAddress(this.#nodes.get(this.#nodeName));
    if (address === undefined) throw new AppError("node.no-address", `node ${this.#nodeName} has no InternalIP yet`);
    const uplink = await findUplink(this.#world.programs, address);
    if (uplink === undefined)
      throw new AppError("node.no-uplink", `no interface of this machine has address ${address}`);
    return { ...uplink, address };
  }

  /** Nodes that only the overlay reaches. */
  #isOffLink({ networks }: Uplink, { address }: OtherNode): boolean {
    const { mode } = this.#config;
    if (mode !== "auto") return mode === "vxlan";
    if (address === undefined) return true;
    return !networks.some((network) => isStrictlyWithin(`${address}/${address.includes(":") ? 128 : 32}`, network));
  }

  async #keepRoutes(): Promise<void> {
    const { client } = this.#world;
    const publicKey = await (this.#config.encryption === undefined ? this.#routeInClearText() : this.#routeEncrypted());
    await annotateNode(client, this.#nodes.get(this.#nodeName), { name: wireGuardKeyAnnotation, value: publicKey });
  }

  async #routeInClearText(): Promise<undefined> {
    const { programs } = this.#world;
    const [podCidrs, uplink] = [this.#podCidrs(), await this.#uplink()];
    const others = this.#others();
    const isOffLink = (node: OtherNode): boolean => this.#isOffLink(uplink, node);
    const far = others.filter(isOffLink);
    const [first = "", firstIpv6] = listOf(podCidrs).map(firstAddress);
    if (far.length > 0) await setOverlay(programs, { ...uplink, first, firstIpv6 }, far);
    await setRoutes(programs, wantedRoutes(others, listOf(podCidrs), isOffLink));
    if (far.length === 0) await removeOverlay(programs);
    if (this.#hasWireGuard !== false) await removeWireGuard(programs);
    this.#hasWireGuard = false;
    this.#noteCutOff(others.filter(({ publicKey }) => publicKey !== undefined));
  }

  /** Resolves with this node's public key. Whatever fails, no route in clear text stays. */
  async #routeEncrypted(): Promise<string> {
    const { programs } = this.#world;
    const [ownCidrs, others] = [listOf(this.#podCidrs()), this.#others()];
    if (this.#hasWireGuard === undefined) {
      await setRoutes(programs, withoutClearText(await presentRoutes(programs)));
      await removeOverlay(programs);
    }
    const publicKey = await setWireGuard(programs, {
      mtu: (await this.#uplink()).mtu,
      addresses: ownCidrs.map(firstAddress),
    });
    if (this.#hasWireGuard !== true) this.#cni.wake();
    this.#hasWireGuard = true;
    const peers = wantedPeers(others, { publicKey, podCidrs: ownCidrs });
    const reachable = new Set([...peers.values()].flatMap(({ allowedIps }) => allowedIps));
    await setPeers(programs, peers);
    await setRoutes(programs, encryptedRoutes(others, ownCidrs, reachable));
    this.#noteCutOff(others.filter(({ podCidr }) => !reachable.has(podCidr)));
    return publicKey;
  }

  #noteCutOff(nodes: readonly OtherNode[]): void {
    const cutOff = [...new Set(nodes.map(({ tunnel }) => tunnel.address))];
    if (cutOff.some((address) => !this.#cutOff.includes(address)))
      this.#world.telemetry.logger.log("warn", "pods of some nodes are unreachable until both sides encrypt", {
        nodes: cutOff.length,
        first: cutOff[0] ?? "",
      });
    this.#cutOff = cutOff;
  }

  async #keepFilter(): Promise<void> {
    const { programs } = this.#world;
    const podCidrs = listOf(this.#podCidrs());
    const sandboxes = this.#sandboxes.list();
    // A table that cannot be written does not keep the other one stale.
    const results = await Promise.allSettled(podCidrs.map((podCidr) => this.#writeTable(podCidr, sandboxes)));
    for (const result of results) if (result.status === "rejected") throw result.reason;
    await this.#flows.keepOnly(sandboxes.map(({ address }) => address));
    await forwardIpv4(programs);
    if (podCidrs.length > 1) await forwardIpv6(programs, (await this.#uplink()).name);
    if (String(podCidrs) !== String(this.#filtered)) this.#cni.wake();
    this.#filtered = podCidrs;
  }

  async #writeTable(podCidr: string, sandboxes: readonly Sandbox[]): Promise<void> {
    const family = podCidr.includes(":") ? 6 : 4;
    const known = this.#policies.get(this.#nodeName, sandboxes, family);
    if (known === undefined)
      throw new AppError("cluster.unknown", "the pods that NetworkPolicies select have not been synced yet");
    const { clusterCidrs, encryption } = this.#config;
    const encryptedLink = encryption === undefined ? undefined : wireGuardLink;
    const overlay = family === 4 ? { ...overlayNetwork, endpoints: this.#tunnelAddresses() } : undefined;
    await this.#filters[family].write(
      podTable({ nodeName: this.#nodeName, podCidr, clusterCidrs, encryptedLink, overlay, ...known }),
    );
  }

  /** Of all nodes, this one included. */
  #tunnelAddresses(): readonly string[] {
    const addresses = [this.#config.nodeIp, ...this.#nodes.list().map((node) => nodeAddress(node))];
    return addresses.filter((address) => address !== undefined);
  }

  /** Of the encapsulation between this node and any other. */
  #overheadBytes(uplink: Uplink): number {
    if (this.#config.encryption !== undefined) return wireGuardBytes;
    return this.#others().some((other) => this.#isOffLink(uplink, other)) ? overlayBytes : 0;
  }

  async #enablePods(): Promise<void> {
    const { client, clock, telemetry } = this.#world;
    const uplink = await this.#uplink();
    const podCidrs = this.#filtered;
    if (this.#config.encryption !== undefined && this.#hasWireGuard !== true)
      throw new AppError("node.no-wireguard", "WireGuard is not set up yet");
    const mtu = uplink.mtu - this.#overheadBytes(uplink);
    if (await this.#cniFile.write(cniConfig({ podCidrs, mtu, dataDir: this.#config.cniDataDir })))
      telemetry.logger.log("info", "CNI configuration written", { podCidr: podCidrs.join(","), uplink: uplink.name });
    const node = this.#nodes.get(this.#nodeName);
    if (node !== undefined) await reportNetwork(client, clock, node);
  }
}
