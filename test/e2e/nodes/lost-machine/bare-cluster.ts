// A cluster without kubelets, whose nodes and pods are network namespaces that run this host's programs. The API server,
// the EndpointSlice controller, the proxies and the NetworkPolicy rules are the real ones. No packet can leave it.
import { type ChildProcess, spawn } from "node:child_process";
import { chmodSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import {
  type NetworkPolicy,
  type ObjectLike,
  type Pod,
  podNetworkReadyReason,
  resources,
  type ResourceType,
} from "@keelson/api";
import { must } from "@keelson/base";
import type { ApiClient, ApiOutcome } from "@keelson/control";
import { writeAssets } from "@keelson/envtest/assets";
import { podTable, policyPodOf, replaceTable, rulesOfPolicy } from "@keelson/netrules";
import { renderKubeconfig } from "@keelson/pki";
import { type Environment, startEnvironment } from "../../../interop/envtest/environment.ts";
import { endProcess } from "../../../harness/end-process.ts";
import { Place } from "../../../fixtures/packets/place.ts";
import { temporaryDirectory } from "../../local-cluster.ts";

export type Host = { readonly name: string; readonly address: string; readonly place: Place };
export type BareNode = Host & { readonly index: number };

export type Running = {
  readonly output: () => string;
  /** Undefined while it runs. */
  readonly endedMs: () => number | undefined;
  readonly kill: () => Promise<void>;
};

const services = join(import.meta.dirname, "../../../../services");
const clusterCidr = "10.99.0.0/16";

export class BareCluster {
  /** Every user may write here. */
  readonly folder = temporaryDirectory("bare");
  readonly kubeconfig = join(this.folder, "kubeconfig");
  /** Holds the bridge. Its port to each node has that node's name. */
  readonly router = new Place("router");
  readonly #places = [this.router];
  readonly #nodes: BareNode[] = [];
  readonly #pods: Pod[] = [];
  readonly #children: ChildProcess[] = [];
  readonly #relays: Server[] = [];
  #environment: Environment | undefined;

  get client(): ApiClient {
    return must(this.#environment, "the cluster has started").client;
  }

  async start(): Promise<void> {
    chmodSync(this.folder, 0o1777);
    await writeAssets(this.folder, undefined);
    this.#environment = await startEnvironment(this.folder);
    const { servers, ca = "", certificate = "", key = "" } = this.#environment.config;
    writeFileSync(this.kubeconfig, renderKubeconfig({ user: "admin", servers, ca, certificate, key }));
    this.router.ip("link add switch up type bridge");
    this.#relayApi(this.router);
    this.startService(this.router, "controller-manager", "--controllers=endpointslice --leader-elect=false");
  }

  async stop(): Promise<void> {
    await Promise.all(this.#children.map((child) => endProcess(child, "SIGKILL", 1_000)));
    await this.#environment?.stop();
    for (const relay of this.#relays) relay.close();
    for (const place of this.#places) place.remove();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }

  async addNode(name: string, proxyFlags = ""): Promise<BareNode> {
    const index = this.#nodes.length + 1;
    const address = `172.30.0.${index}`;
    const place = this.#addPlace(name);
    this.router.ip(`link add ${name} up master switch type veth peer name eth0 netns ${place.namespace}`);
    place.ip(`address add ${address}/24 dev eth0`);
    place.ip("link set eth0 up");
    for (const other of this.#nodes) {
      place.ip(`route add 10.99.${other.index}.0/24 via ${other.address}`);
      other.place.ip(`route add 10.99.${index}.0/24 via ${address}`);
    }
    await shell(place, "sysctl -w net.ipv4.ip_forward=1");
    const conditions = [
      { type: "Ready", status: "True" },
      { type: "NetworkUnavailable", status: "False", reason: podNetworkReadyReason },
    ];
    const daemonEndpoints = { kubeletEndpoint: { Port: 10_250 } };
    const status = { conditions, daemonEndpoints, addresses: [{ type: "InternalIP", address }] };
    await this.create(resources.nodes, { metadata: { name }, spec: { podCIDR: `10.99.${index}.0/24` }, status });
    this.startService(place, "kube-proxy", `--hostname-override=${name} --cluster-cidr=${clusterCidr} ${proxyFlags}`);
    const node = { name, address, place, index };
    this.#nodes.push(node);
    return node;
  }

  /** Adds a ready Pod to the namespace `default`. */
  async addPod(node: BareNode, name: string, labels: Readonly<Record<string, string>> = {}): Promise<Host> {
    const number = this.#pods.length + 2;
    const gateway = `10.99.${node.index}.1`;
    const address = `10.99.${node.index}.${number}`;
    const place = this.#addPlace(name);
    node.place.ip(`link add veth${number} up type veth peer name eth0 netns ${place.namespace}`);
    node.place.ip(`address add ${gateway} peer ${address} dev veth${number}`);
    place.ip(`address add ${address} peer ${gateway} dev eth0`);
    place.ip("link set eth0 up");
    place.ip(`route add default via ${gateway}`);
    const spec = { nodeName: node.name, containers: [{ name: "main", image: "none" }] };
    const pod = await this.create(resources.pods, { metadata: { namespace: "default", name, labels }, spec });
    const status = {
      phase: "Running",
      podIP: address,
      podIPs: [{ ip: address }],
      conditions: [{ type: "Ready", status: "True" }],
    };
    const ready = { ...pod, status: { ...pod.status, ...status } };
    this.#pods.push(accepted(await this.client.update(resources.pods, ready, { subresource: "status" })));
    return { name, address, place };
  }

  /** Writes the rules of this policy for the pods that exist now. */
  async enforce(policy: NetworkPolicy): Promise<void> {
    const pods = this.#pods.flatMap((pod) => policyPodOf(pod) ?? []);
    const view = { clusterCidrs: [clusterCidr], policies: rulesOfPolicy(policy, []), pods };
    for (const { name, index, place } of this.#nodes) {
      const table = podTable({ ...view, nodeName: name, podCidr: `10.99.${index}.0/24` });
      await shell(place, "nft -f -", replaceTable("ip keelson-pods", table));
    }
  }

  async create<T extends ObjectLike>(type: ResourceType<T>, object: NoInfer<T>): Promise<T> {
    return accepted(await this.client.create(type, object));
  }

  /** `service` is a folder under services/. */
  startService(place: Place, service: string, flags: string): Running {
    const command = `"${process.execPath}" "${services}/${service}/src/main.ts" --kubeconfig=${this.kubeconfig} ${flags}`;
    return this.run(place, command, process.env);
  }

  /** Starts a shell command in a PID namespace of its own, so that all its processes end with it and with the test. */
  run(place: Place, command: string, env: NodeJS.ProcessEnv = { PATH: process.env["PATH"] }): Running {
    const isolated = ["nsenter", `--net=${place.path}`, "unshare", "--pid", "--ipc", "--kill-child", "--mount-proc"];
    const child = spawn("setpriv", ["--pdeathsig=KILL", ...isolated, "sh", "-c", `${command}; exit`], {
      cwd: this.folder,
      env,
    });
    this.#children.push(child);
    let output = "";
    let endedMs: number | undefined;
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text: Buffer) => (output += String(text)));
    child.once("close", () => (endedMs = performance.now()));
    return { output: () => output, endedMs: () => endedMs, kill: () => endProcess(child, "SIGKILL", 1_000) };
  }

  #addPlace(name: string): Place {
    const place = new Place(name);
    this.#places.push(place);
    this.#relayApi(place);
    return place;
  }

  /** Makes the API server's loopback port work in that place too. No fault of the network affects it. */
  #relayApi(place: Place): void {
    const port = Number(new URL(must(this.#environment, "the cluster has started").server).port);
    const relay = createServer((socket) => pipeline(socket, connect(port, "127.0.0.1"), socket, () => undefined));
    this.#relays.push(place.enter(() => relay.listen(port)));
  }
}

/** Runs a shell command to its end, and throws if it fails. */
export async function shell(place: Place, command: string, input = ""): Promise<string> {
  const { code, stdout, stderr } = await place.programs.run("sh", ["-c", command], { input });
  if (code !== 0) throw new Error(`${command}: ${stdout}${stderr}`);
  return stdout;
}

export function accepted<T>(outcome: ApiOutcome<T>): T {
  if (!outcome.ok) throw new Error(outcome.status.message);
  return outcome.object;
}
