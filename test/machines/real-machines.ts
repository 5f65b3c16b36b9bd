// Machines made of kernel namespaces: each has its own network, host name, mounts and files, and runs real containers.
// They share a bridge in an isolated network namespace. Their state is in a directory, so that each command finds
// them again.
import { spawnSync } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type MachineNetwork, machineNetwork } from "../../libs/installer/local/src/machines/machine-network.ts";
import { ensureBridge } from "../../libs/installer/local/src/machines/machine-bridge.ts";
import {
  nodeAddresses,
  type NodeMachine,
  onNode,
  powerOff,
  powerOn,
} from "../../libs/installer/local/src/machines/node-machine.ts";
import { signalProcesses } from "../../libs/installer/local/src/machines/node-processes.ts";
import { attempt, systemCommand } from "../../libs/installer/local/src/machines/system-command.ts";

const firstNetwork = machineNetwork(0, process.env["KEELSON_MACHINES_IPV6"] === "1" ? ["IPv4", "IPv6"] : ["IPv4"]);
const secondNetwork = machineNetwork(1);

/** A machine with a higher place is in a second subnet, behind the router. Broadcasts of the first do not reach it. */
export const secondSite = 1_000;

function siteOf(place: number): { readonly network: MachineNetwork; readonly node: number } {
  return place > secondSite
    ? { network: secondNetwork, node: place - secondSite }
    : { network: firstNetwork, node: place };
}

export type RealMachine = {
  readonly name: string;
  /** Determines the last octet of its address. */
  readonly place: number;
  /** The command prefix that runs a command on the machine. */
  readonly enter: readonly string[];
  readonly address: string;
  /** The bridge's port that leads to it. */
  readonly link: string;
};

export type LabOptions = {
  /** False: the machines' processes compete for the CPUs with all others of the host. By default each machine has a share. */
  readonly hasCpuShares?: boolean;
};

/** Keeps the kernel objects of labs in different folders apart. */
export function labId(folder: string): string {
  return createHash("sha256").update(folder).digest("hex").slice(0, 10);
}

export class RealMachines {
  readonly #folder: string;
  readonly #hasCpuShares: boolean;

  constructor(folder: string, { hasCpuShares = true }: LabOptions = {}) {
    this.#folder = folder;
    this.#hasCpuShares = hasCpuShares;
    mkdirSync(folder, { recursive: true });
  }

  get all(): readonly RealMachine[] {
    return this.#places().map(([name, place]) => this.#view(name, place));
  }

  find(name: string): RealMachine {
    const found = this.all.find((machine) => machine.name === name);
    if (found === undefined) throw new Error(`there is no machine ${name}`);
    return found;
  }

  /** Powers it on with its existing files. A different `place` gives it a different address. */
  async on(name: string, place = this.#placeOf(name)): Promise<RealMachine> {
    ensureBridge(siteOf(place).network);
    // Machines at different sites must see each other's own addresses, so the router translates none.
    if ([place, ...this.#places().map(([, other]) => other)].some((one) => one > secondSite))
      for (const { bridge } of [firstNetwork, secondNetwork]) attempt("nft", "delete", "table", "ip", bridge);
    const machine = this.#node(name, place);
    await powerOn(machine);
    const view = this.#view(name, place);
    // Unlike a local cluster's node, it needs its own /etc/keelson, and /run directories that are empty after each
    // boot.
    const own = join(machine.dataDirectory, "etc/keelson");
    mkdirSync(own, { recursive: true });
    const [command = "", ...words] = view.enter;
    const mounts = `mkdir -p /etc/keelson /run/keelson && mount --bind ${own} /etc/keelson && mount -t tmpfs keelson /run/keelson`;
    systemCommand(
      command,
      ...words,
      "sh",
      "-c",
      `${mounts} && mkdir -p /run/systemd && mount -t tmpfs keelson /run/systemd`,
    );
    this.#save([...this.#places().filter(([other]) => other !== name), [name, place]]);
    // Without shares of their own, only the pods are in the lab's cgroup.
    setLabShares(this.#hasCpuShares ? defaultShares : defaultShares * this.#places().length);
    return view;
  }

  /** A power cut: nothing shuts down gracefully. */
  async cut(name: string): Promise<void> {
    await powerOff(this.#node(name, this.#placeOf(name)));
  }

  /** Pulls its network cable, or puts it back. */
  cable(name: string, state: "up" | "down"): void {
    systemCommand("ip", "link", "set", this.#node(name, this.#placeOf(name)).network.link, state);
  }

  /** Sends the signal to all its processes, those in containers too. */
  signal(name: string, signal: NodeJS.Signals): void {
    const { runDirectory, cgroupRoot } = this.#node(name, this.#placeOf(name));
    signalProcesses({ mountHandle: join(runDirectory, "ns/mount"), cgroupRoot }, signal);
  }

  /**
   * Removes the machine with its disk. The files are only moved until the end, since deleting them would stall the
   * other machines' writes.
   */
  async lose(name: string): Promise<void> {
    await this.cut(name);
    renameSync(this.#node(name, 0).dataDirectory, join(this.#folder, `lost-${randomUUID()}`));
    this.#save(this.#places().filter(([other]) => other !== name));
  }

  async close(): Promise<void> {
    for (const { name } of this.all) await this.lose(name);
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #view(name: string, place: number): RealMachine {
    const node = this.#node(name, place);
    const enter = [...(this.#hasCpuShares ? ["sh", "-c", ownProcessors, node.cgroupRoot] : []), ...onNode(node)];
    return { name, place, enter, address: node.network.address, link: node.network.link };
  }

  #node(name: string, place: number): NodeMachine {
    const { network, node } = siteOf(place);
    return {
      name,
      runDirectory: join("/run/keelson-lab", this.#id(), name),
      dataDirectory: join(this.#folder, name),
      cgroupRoot: `/keelson-lab/${this.#id()}/${name}`,
      network: { ...nodeAddresses(network, node), link: `${network.bridge}l${node}` },
    };
  }

  #id(): string {
    return labId(this.#folder);
  }

  #placeOf(name: string): number {
    const known = this.#places().find(([other]) => other === name);
    return known?.[1] ?? Math.max(0, ...this.#places().map(([, place]) => place)) + 1;
  }

  #places(): readonly (readonly [name: string, place: number])[] {
    const file = join(this.#folder, "machines.json");
    return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as [string, number][]) : [];
  }

  #save(places: readonly (readonly [string, number])[]): void {
    writeFileSync(join(this.#folder, "machines.json"), JSON.stringify(places));
  }
}

/**
 * Gives each machine an equal CPU share, so that one that is starting does not starve the others. Without the cgroup
 * CPU controller there is no such limit.
 */
const ownProcessors = `own=/sys/fs/cgroup/cpu$0/system; mkdir -p $own 2>/dev/null && echo $$ >$own/tasks; exec "$@"`;

const defaultShares = 1_024;

/**
 * Linux gives each session the default share, and each component has its own session. With that share, all pods of the
 * lab together would get as much CPU as one component, whatever they request. Has no effect without cgroup v1.
 */
function setLabShares(shares: number): void {
  if (!existsSync("/sys/fs/cgroup/cpu/cpu.shares")) return;
  mkdirSync("/sys/fs/cgroup/cpu/keelson-lab", { recursive: true });
  writeFileSync("/sys/fs/cgroup/cpu/keelson-lab/cpu.shares", String(shares));
}

/** Re-executes this command in the named network namespace, which is created if it is missing. */
export function enterWorldless(namespace: string): boolean {
  if (process.env["KEELSON_WORLDLESS"] === namespace) return true;
  if (!existsSync(`/run/netns/${namespace}`)) {
    systemCommand("ip", "netns", "add", namespace);
    systemCommand("ip", "-n", namespace, "link", "set", "lo", "up");
  }
  const words = [`--net=/run/netns/${namespace}`, "--", process.execPath, ...process.argv.slice(1)];
  const env = { ...process.env, KEELSON_WORLDLESS: namespace };
  process.exitCode = spawnSync("nsenter", words, { stdio: "inherit", env }).status ?? 1;
  return false;
}
