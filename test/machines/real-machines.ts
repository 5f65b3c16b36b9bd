// Machines as the kernel can play them: each has its own network, host name, mounts and files, and runs real containers. They
// hang on one bridge in a network namespace without the world. What they are lies in a folder, so that each command finds
// them again.
import { spawnSync } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { machineNetwork } from "../../libs/local/src/machines/machine-network.ts";
import { raiseBridge } from "../../libs/local/src/machines/machine-bridge.ts";
import { type NodeMachine, onNode, switchOff, switchOn } from "../../libs/local/src/machines/node-machine.ts";
import { systemCommand } from "../../libs/local/src/machines/system-command.ts";

const network = machineNetwork(0);

export type RealMachine = {
  readonly name: string;
  /** Its last number decides about its address. */
  readonly place: number;
  /** Words before a command that is to run there. */
  readonly enter: readonly string[];
  readonly address: string;
};

/** Keeps the kernel objects of labs in different folders apart. */
export function labId(folder: string): string {
  return createHash("sha256").update(folder).digest("hex").slice(0, 10);
}

export class RealMachines {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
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

  /** Power on; at another place it has another address, and its files are those it had. */
  async on(name: string, place = this.#placeOf(name)): Promise<RealMachine> {
    raiseBridge(network);
    const machine = this.#node(name, place);
    await switchOn(machine);
    const view = this.#view(name, place);
    // What a node of a local cluster does not need: a folder for what it is, and a /run that is empty after each start.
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
    return view;
  }

  /** A power cut: nothing is told anything. */
  async cut(name: string): Promise<void> {
    await switchOff(this.#node(name, this.#placeOf(name)));
  }

  /** Pulls its network cable, or puts it back. */
  cable(name: string, state: "up" | "down"): void {
    systemCommand("ip", "link", "set", this.#node(name, this.#placeOf(name)).network.link, state);
  }

  /** Its disk too: put aside until the end, since the others write to the same one and would wait while it is emptied. */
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
    const enter = ["sh", "-c", ownProcessors, node.cgroupRoot, ...onNode(node)];
    return { name, place, enter, address: network.nodeAddress(place) };
  }

  #node(name: string, place: number): NodeMachine {
    return {
      name,
      runDirectory: join("/run/keelson-lab", this.#id(), name),
      dataDirectory: join(this.#folder, name),
      cgroupRoot: `/keelson-lab/${this.#id()}/${name}`,
      network: {
        bridge: network.bridge,
        gateway: network.gateway,
        address: network.nodeAddress(place),
        link: `${network.bridge}l${place}`,
        podCidr: network.podCidrOf(place),
      },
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
 * Each machine has a fair share of the processors, as if they were its own: one that starts does not starve the others. Where the
 * kernel has no such groups they take what they get.
 */
const ownProcessors = `own=/sys/fs/cgroup/cpu$0/system; mkdir -p $own 2>/dev/null && echo $$ >$own/tasks; exec "$@"`;

/** Starts this command again in a network namespace of that name, which is made when it is missing. */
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
