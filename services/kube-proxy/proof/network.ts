// An isolated network of namespaces: a node with two pods on a bridge, and an external client and another node's pod on
// its uplink. Nothing in it can reach the host or any other network.
import { spawn, spawnSync, type ChildProcessWithoutNullStreams } from "node:child_process";
import { createInterface } from "node:readline";
import type { Programs } from "@keelson/ports";
import type { Order, Report } from "./agent.ts";

export type Place = "node" | "client" | "far" | "pod1" | "pod2";

export const addresses: Readonly<Record<Place, string>> = {
  node: "172.31.0.1",
  client: "172.31.0.2",
  far: "10.200.2.2",
  pod1: "10.200.1.2",
  pod2: "10.200.1.3",
};

/** Why the network cannot be created here; undefined if it can. */
export function obstacle(): string | undefined {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "needs Linux and root";
  const missing = [
    ["nft", "--version"],
    ["ip", "-V"],
    ["nsenter", "--version"],
  ].filter(([program = "", ...args]) => spawnSync(program, args).status !== 0);
  if (missing.length > 0) return `needs ${missing.map(([program]) => program).join(", ")}`;
  const name = `keelson-try-${process.pid}`;
  if (spawnSync("ip", ["netns", "add", name]).status !== 0) return "needs permission to create network namespaces";
  spawnSync("ip", ["netns", "del", name]);
  return undefined;
}

export type Asking = {
  readonly protocol?: "TCP" | "UDP";
  /** Shorter where silence is expected. */
  readonly timeoutMs?: number;
  /** For UDP; default: any. */
  readonly fromPort?: number;
};

export class Network {
  readonly #prefix: string;
  readonly #agents = new Map<Place, Agent>();

  readonly #programs: Programs;

  private constructor(prefix: string, programs: Programs) {
    this.#prefix = prefix;
    this.#programs = programs;
  }

  static async build(label: string, programs: Programs): Promise<Network> {
    const network = new Network(`kp-${label}-${process.pid}`, programs);
    const at = (place: Place): string => network.#namespace(place);
    for (const place of ["node", "client", "far", "pod1", "pod2"] as const) ip(`netns add ${at(place)}`);
    for (const place of ["client", "far", "pod1", "pod2"] as const)
      ip(`link add eth0 netns ${at(place)} type veth peer name ${place} netns ${at("node")}`);
    ip(`-n ${at("node")} link add pods type bridge`);
    ip(`-n ${at("node")} link add outside type bridge`);
    for (const [port, bridge] of [
      ["pod1", "pods"],
      ["pod2", "pods"],
      ["client", "outside"],
      ["far", "outside"],
    ])
      ip(`-n ${at("node")} link set ${port} master ${bridge} up`);
    // As CNI plug-ins do: if bridged packets pass through the packet filter, a pod reaches itself only in hairpin mode.
    for (const port of ["pod1", "pod2"]) ip(`-n ${at("node")} link set ${port} type bridge_slave hairpin on`);
    address(at("node"), "pods", "10.200.1.1/24");
    address(at("node"), "outside", "172.31.0.1/24");
    address(at("pod1"), "eth0", `${addresses.pod1}/24`);
    address(at("pod2"), "eth0", `${addresses.pod2}/24`);
    address(at("client"), "eth0", `${addresses.client}/24`);
    address(at("far"), "eth0", "172.31.0.3/24");
    address(at("far"), "eth0", `${addresses.far}/32`);
    for (const place of ["pod1", "pod2"] as const) ip(`-n ${at(place)} route add default via 10.200.1.1`);
    for (const place of ["client", "far"] as const) ip(`-n ${at(place)} route add default via 172.31.0.1`);
    ip(`-n ${at("node")} route add 10.200.2.0/24 via 172.31.0.3`);
    ip(`-n ${at("node")} route add default via 172.31.0.2`);
    await network.programs("node").run("sysctl", ["-qw", "net.ipv4.ip_forward=1"]);
    for (const place of ["node", "client", "far", "pod1", "pod2"] as const)
      network.#agents.set(place, new Agent(at(place)));
    for (const place of ["node", "far", "pod1", "pod2"] as const) await network.listen(place, addresses[place], 8080);
    return network;
  }

  /** Starts a server that answers with the name of its place. */
  async listen(place: Place, host: string, port: number): Promise<void> {
    await this.#agent(place).order({ do: "listen", name: place, port, addresses: [host] });
  }

  /** Runs programs in that namespace. */
  programs(place: Place): Programs {
    return {
      run: (command, args, options) =>
        this.#programs.run("nsenter", [`--net=/var/run/netns/${this.#namespace(place)}`, command, ...args], options),
    };
  }

  ask(
    from: Place,
    target: string,
    { protocol = "TCP", timeoutMs = 3_000, fromPort = 0 }: Asking = {},
  ): Promise<string> {
    const colon = target.lastIndexOf(":");
    const port = Number(target.slice(colon + 1));
    return this.#agent(from).order({ do: "ask", protocol, host: target.slice(0, colon), port, timeoutMs, fromPort });
  }

  /** File of that place's network namespace. */
  path(place: Place): string {
    return `/var/run/netns/${this.#namespace(place)}`;
  }

  remove(): void {
    for (const agent of this.#agents.values()) agent.stop();
    for (const place of ["client", "far", "pod1", "pod2", "node"] as const) ip(`netns del ${this.#namespace(place)}`);
  }

  #namespace(place: Place): string {
    return `${this.#prefix}-${place}`;
  }

  #agent(place: Place): Agent {
    return this.#agents.get(place) as Agent;
  }
}

function ip(command: string): void {
  const { status, stderr } = spawnSync("ip", command.split(" "), { encoding: "utf8" });
  if (status !== 0) throw new Error(`ip ${command}: ${stderr}`);
}

function address(namespace: string, device: string, cidr: string): void {
  ip(`-n ${namespace} link set lo up`);
  ip(`-n ${namespace} address add ${cidr} dev ${device}`);
  ip(`-n ${namespace} link set ${device} up`);
}

type WithoutId<T> = T extends unknown ? Omit<T, "id"> : never;

class Agent {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #waiting = new Map<number, (answer: string) => void>();
  #last = 0;

  constructor(namespace: string) {
    const script = new URL("agent.ts", import.meta.url).pathname;
    this.#child = spawn("nsenter", [`--net=/var/run/netns/${namespace}`, process.execPath, script, "agent"]);
    this.#child.stderr.pipe(process.stderr);
    createInterface({ input: this.#child.stdout }).on("line", (line) => {
      const { id, answer } = JSON.parse(line) as Report;
      this.#waiting.get(id)?.(answer);
      this.#waiting.delete(id);
    });
  }

  order(order: WithoutId<Order>): Promise<string> {
    const id = ++this.#last;
    this.#child.stdin.write(`${JSON.stringify({ ...order, id })}\n`);
    return new Promise((resolve) => this.#waiting.set(id, resolve));
  }

  stop(): void {
    this.#child.stdin.end();
  }
}
