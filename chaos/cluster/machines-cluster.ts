// Three control-plane machines and a worker from `npm run machines`, with their own networks and addresses and
// simulated containers. All scenarios of a campaign share them, so each must leave them healthy.
import { spawn, spawnSync } from "node:child_process";
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";
import { type Ran, runCommand, temporaryDirectory } from "../../test/e2e/local-cluster.ts";
import { whyNoMachine } from "../../test/e2e/offline-machine.ts";
import { outputOf } from "../../test/fixtures/machines/lab.ts";
import { labId, RealMachines } from "../../test/fixtures/machines/real-machines.ts";
import type { Written } from "../../test/fixtures/machines/steady-writer.ts";

const program = join(import.meta.dirname, "../../test/fixtures/machines/main.ts");
const writer = join(import.meta.dirname, "../../test/e2e/steady-writer-program.ts");
const kubeconfig = ["--kubeconfig", "/etc/kubernetes/admin.conf"];

/** Time for the machines to finish starting. They share the CPUs, so a starting one slows the others. */
export const settleMs = 10_000;
/** No program is started for this long after a fault, because it would take the CPUs from the failover that is timed. */
const failoverMs = 3_000;
/** Killed processes close their connections within this, as they do in `npm run machines -- cut`. */
const dyingMs = 100;

export type Writing = { readonly stop: () => Promise<Written> };

export class MachinesCluster {
  static #standing: Promise<MachinesCluster> | undefined;
  readonly #env = { KEELSON_MACHINES: temporaryDirectory("chaos-machines"), KEELSON_RUNTIME: "hollow" };

  /** It has a folder for each machine. */
  readonly folder = this.#env.KEELSON_MACHINES;
  readonly #machines = new RealMachines(this.folder);

  /** Throws AppError `chaos.tool-missing` where machines cannot be emulated. */
  static start(onStart: (stop: () => Promise<void>) => void): Promise<MachinesCluster> {
    const problem = whyNoMachine();
    if (problem !== undefined) throw new AppError("chaos.tool-missing", `machines: ${problem}`);
    this.#standing ??= this.#make();
    onStart(async () => (await this.#standing)?.remove());
    return this.#standing;
  }

  static async #make(): Promise<MachinesCluster> {
    const cluster = new MachinesCluster();
    process.once("exit", () => cluster.remove());
    await cluster.act("up", "3", "1");
    // An administrator also works from a worker, as docs/cluster/machines.md describes for workstations.
    const credentials = (name: string): string =>
      join(cluster.#env.KEELSON_MACHINES, name, "etc/kubernetes/admin.conf");
    copyFileSync(credentials("cp-1"), credentials("worker-1"));
    return cluster;
  }

  /** What `npm run machines` does. */
  async act(...words: readonly string[]): Promise<string> {
    const ran = await runCommand(process.execPath, [program, ...words], this.#env);
    if (ran.code === 0) return ran.out;
    throw new Error(`${words.join(" ")}: ${ran.err}${ran.out}`);
  }

  /** Cuts the machine's power at once, and returns after `failoverMs`. With `lose`, its disk is gone too. */
  async cut(name: string, action: "cut" | "lose" = "cut"): Promise<void> {
    this.#machines.signal(name, "SIGKILL");
    await sleep(dyingMs);
    await this.cable(name, "down");
    await sleep(failoverMs);
    await this.act(action, name);
  }

  /** Pulls the machine's network cable, or puts it back. */
  async cable(name: string, state: "up" | "down"): Promise<void> {
    const words = ["-n", `keelson-${labId(this.folder)}`, "link", "set", this.#machines.find(name).link, state];
    outputOf(await runCommand("ip", words), words);
  }

  /** Undefined when it failed, or took too long. */
  async kubectl(by: string, ...words: readonly string[]): Promise<string | undefined> {
    const limit = ["timeout", "20"];
    const ran = await this.#run(by, [...limit, "kubectl", ...kubeconfig, "--request-timeout=15s", ...words]);
    return ran.code === 0 ? ran.out : undefined;
  }

  /** The keelson command on one of them, whatever its outcome. */
  keelson(by: string, ...words: readonly string[]): Promise<Ran> {
    const cli = join(import.meta.dirname, "../../services/cli/src/main.ts");
    return this.#run(by, [process.execPath, cli, ...words]);
  }

  /** Whether a control plane's own API server is ready. Its Node stays Ready through a short reboot, and so tells nothing. */
  async servesApi(name: string): Promise<boolean> {
    return (await this.kubectl(name, "--server=https://127.0.0.1:6443", "get", "--raw=/readyz")) !== undefined;
  }

  async readyNodes(by: string): Promise<readonly string[]> {
    const out = (await this.kubectl(by, "get", "nodes", "--no-headers")) ?? "";
    return out.split("\n").flatMap((line) => (/^\S+ +Ready /.test(line) ? (line.split(" ")[0] ?? "") : []));
  }

  /** Starts writing from that machine, through its own route to the API. */
  write(by: string): Writing {
    const command = [program, "run", by, process.execPath, writer];
    const child = spawn(process.execPath, command, { env: { ...process.env, ...this.#env }, detached: true });
    let out = "";
    child.stdout.on("data", (part: Buffer) => (out += part.toString()));
    const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));
    return {
      stop: async () => {
        if (child.pid !== undefined) process.kill(-child.pid, "SIGTERM");
        await ended;
        return JSON.parse(out) as Written;
      },
    };
  }

  remove(): void {
    spawnSync(process.execPath, [program, "down"], { env: { ...process.env, ...this.#env }, stdio: "ignore" });
  }

  /** Not through `program`, since a poll that starts Node.js twice would starve the machines. */
  #run(by: string, command: readonly string[]): Promise<Ran> {
    const [first = "", ...enter] = this.#machines.find(by).enter;
    return runCommand(first, [...enter, ...command], this.#env);
  }
}
