// Runs several machines of a cluster on this host, each with its own root directory and loopback address. A power cut
// kills all processes of a machine at once; its files are kept or deleted.
import { type ChildProcess, spawn } from "node:child_process";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { cliMain, keelson, type Ran, runCommand, temporaryDirectory } from "../e2e/local-cluster.ts";
import { cleanUpAfterExit } from "../harness/cleanup-guard.ts";
import { endProcess } from "../harness/end-process.ts";

export type LabMachine = {
  readonly name: string;
  readonly address: string;
  readonly root: string;
  readonly dataDir: string;
  readonly kubeconfig: string;
};

export type JoinLines = { readonly controlPlane: string; readonly worker: string };

/**
 * `network`: the first three octets of the machines' addresses, such as 127.9.1. Concurrent tests need different ones.
 */
export class MachineLab {
  readonly #network: string;
  readonly #folder = temporaryDirectory("machines");
  readonly #agents: ChildProcess[] = [];
  /** An agent that gets SIGTERM stops the other processes of its machine. */
  readonly #cancelCleanup = cleanUpAfterExit(["pkill", "--full", `machine run --root ${this.#folder}/`]);

  constructor(network: string) {
    this.#network = network;
  }

  /**
   * `place`: the last octet of the address; by default the number in the name. A replacement machine has the old name
   * and a new address.
   */
  machine(name: string, place = Number(/\d+$/.exec(name)?.[0])): LabMachine {
    const root = join(this.#folder, `${name}-${place}`);
    return {
      name,
      address: `${this.#network}.${place}`,
      root,
      dataDir: join(root, "var/lib/keelson"),
      kubeconfig: join(root, "etc/kubernetes/admin.conf"),
    };
  }

  async init(machine: LabMachine, ...flags: readonly string[]): Promise<JoinLines> {
    const ran = await succeed(keelson("init", "--json", ...placeFlags(machine), ...flags));
    return (JSON.parse(ran.out) as { readonly join: JoinLines }).join;
  }

  /** Joins with the command that `init` printed. */
  async join(machine: LabMachine, line: string, ...flags: readonly string[]): Promise<void> {
    await succeed(keelson(...line.split(" ").slice(1), ...placeFlags(machine), ...flags));
  }

  kubectl(by: LabMachine, ...words: readonly string[]): Promise<Ran> {
    return runCommand("kubectl", ["--kubeconfig", by.kubeconfig, ...words]);
  }

  powerCut(...machines: readonly LabMachine[]): void {
    for (const pid of machines.flatMap(processesOn)) process.kill(pid, "SIGKILL");
  }

  /** Starts the agent, as the service does at boot. */
  boot({ root }: LabMachine): void {
    const agent = spawn(process.execPath, [cliMain, "machine", "run", "--root", root], { stdio: "ignore" });
    this.#agents.push(agent);
  }

  async close(machines: readonly LabMachine[]): Promise<void> {
    this.powerCut(...machines);
    await Promise.all(this.#agents.map((agent) => endProcess(agent, "SIGKILL", 1_000)));
    rmSync(this.#folder, { recursive: true, force: true });
    this.#cancelCleanup();
  }
}

export function placeFlags({ root, address, name }: LabMachine): readonly string[] {
  return ["--root", root, "--apiserver-advertise-address", address, "--node-name", name, "--runtime", "hollow"];
}

async function succeed(running: Promise<Ran>): Promise<Ran> {
  const ran = await running;
  if (ran.code !== 0) throw new Error(`${ran.err}\n${ran.out}`);
  return ran;
}

/** The agent comes first, since it would restart the others. */
export function processesOn({ root, dataDir }: LabMachine): readonly number[] {
  const all = readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0);
  const isAgent = (pid: number): boolean => textOf(pid, "cmdline").includes(`\0machine\0run\0--root\0${root}\0`);
  const isPart = (pid: number): boolean => textOf(pid, "environ").split("\0").includes(`KEELSON_DATA_DIR=${dataDir}`);
  return [...all.filter(isAgent), ...all.filter(isPart)];
}

function textOf(pid: number, file: "cmdline" | "environ"): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return ""; // it has already exited
  }
}
