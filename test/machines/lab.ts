// A lab of machines with real containers, as tests use it: `npm run machines` in a folder of its own.
import { spawn } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, type Ran, runCommand, temporaryDirectory } from "../e2e/local-cluster.ts";
import { cleanUpAfterExit } from "../harness/cleanup-guard.ts";
import { labId, type LabOptions, RealMachines } from "./real-machines.ts";

const program = join(import.meta.dirname, "main.ts");
/** Each look at a booting machine starts programs, which take CPU time from it. */
const bootPollMs = 500;

export const adminKubeconfig = "/etc/kubernetes/admin.conf";

type ProcessesFile = {
  readonly supervisor: number;
  readonly processes: readonly { readonly name: string; readonly pid: number; readonly ready: boolean }[];
};

export class Lab {
  /** For the test's own files. Every machine sees it. */
  readonly folder = temporaryDirectory("lab");
  /** The command prefix that runs a command outside the machines, on their router. */
  readonly outside = ["nsenter", `--net=/run/netns/keelson-${labId(join(this.folder, "machines"))}`, "--"];
  readonly #machines: RealMachines;
  /** For every command: `KEELSON_RELEASE` names the checkout that machines run. */
  readonly env: Record<string, string>;
  readonly #cancelCleanup: () => void;

  constructor(runtime: "containerd" | "hollow" = "containerd", options: LabOptions = {}) {
    this.#machines = new RealMachines(join(this.folder, "machines"), options);
    this.env = { KEELSON_MACHINES: join(this.folder, "machines"), KEELSON_RUNTIME: runtime };
    if (options.hasCpuShares === false) this.env["KEELSON_MACHINES_CPU_SHARES"] = "0";
    this.#cancelCleanup = cleanUpAfterExit([process.execPath, program, "down"], this.env);
  }

  /** An action of `npm run machines`; throws when it fails. */
  async act(...words: readonly string[]): Promise<string> {
    return outputOf(await runCommand(process.execPath, [program, ...words], this.env), words);
  }

  address(name: string): string {
    return this.#machines.find(name).address;
  }

  /** The bridge's port that leads to the machine. */
  link(name: string): string {
    return this.#machines.find(name).link;
  }

  /** Runs a command on the machines' router, and throws when it fails. */
  async runOutside(command: readonly string[], input?: string): Promise<string> {
    const [first = "", ...enter] = this.outside;
    return outputOf(await runCommand(first, [...enter, ...command], {}, input), command);
  }

  /** Pulls the machine's cable and stops its processes. The others cannot tell this from a power cut. */
  async freeze(name: string): Promise<void> {
    await this.runOutside(["ip", "link", "set", this.link(name), "down"]);
    this.#machines.signal(name, "SIGSTOP");
  }

  /** Undoes `freeze`. */
  async thaw(name: string): Promise<void> {
    await this.runOutside(["ip", "link", "set", this.link(name), "up"]);
    this.#machines.signal(name, "SIGCONT");
  }

  run(name: string, command: readonly string[], input?: string): Promise<Ran> {
    const [first = "", ...enter] = this.#machines.find(name).enter;
    return runCommand(first, [...enter, ...command], this.env, input);
  }

  /** Runs until `stop`, which resolves with all its output. */
  start(name: string, command: readonly string[]): { readonly stop: () => Promise<string> } {
    const [first = "", ...enter] = this.#machines.find(name).enter;
    const child = spawn(first, [...enter, ...command], { stdio: ["ignore", "pipe", "inherit"] });
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => (output += text));
    const closed = new Promise<string>((resolve) => child.once("close", () => resolve(output)));
    return { stop: () => (child.kill("SIGTERM"), closed) };
  }

  /** The `keelson` command, as people type it on that machine. */
  keelson(name: string, ...words: readonly string[]): Promise<Ran> {
    return runCommand(process.execPath, [program, "keelson", name, ...words], this.env);
  }

  /** Kills a `keelson` command once its output matches `when`, and returns that output. Throws if it ends before. */
  async interrupt(name: string, words: readonly string[], when: RegExp): Promise<string> {
    const child = spawn(process.execPath, [program, "keelson", name, ...words], {
      env: { ...process.env, ...this.env },
      stdio: ["ignore", "pipe", "inherit"],
      detached: true,
    });
    let output = "";
    for await (const text of child.stdout.setEncoding("utf8")) {
      output += text as string;
      if (child.pid === undefined || !when.test(output)) continue;
      process.kill(-child.pid, "SIGKILL");
      return output;
    }
    throw new Error(`${words.join(" ")} ended too early:\n${output}`);
  }

  /** On a control plane; throws when it fails. */
  async kubectl(name: string, ...words: readonly string[]): Promise<string> {
    return outputOf(await this.run(name, ["kubectl", `--kubeconfig=${adminKubeconfig}`, ...words]), words);
  }

  async apply(name: string, manifest: string): Promise<void> {
    outputOf(await this.run(name, ["kubectl", `--kubeconfig=${adminKubeconfig}`, "apply", "-f", "-"], manifest), []);
  }

  async readyNodes(name: string): Promise<readonly string[]> {
    const lines = (await this.kubectl(name, "get", "nodes", "--no-headers")).split("\n");
    return lines.flatMap((line) => /^(\S+) +Ready /.exec(line)?.[1] ?? []);
  }

  /** Until every process of a machine that has booted is ready. */
  async awaitProcesses(name: string): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      await sleep(bootPollMs);
      const { supervisor, processes } = await this.processes(name);
      process.kill(supervisor, 0); // or the file is from before the power cut
      return processes.every(({ ready }) => ready);
    };
    await eventually(`the processes of ${name}`, isReady, 180_000);
  }

  /** Kills the machine's agent and starts it again, as its service would. Resolves when all its processes are ready. */
  async restartAgent(name: string): Promise<void> {
    const agent = async (): Promise<number> => (await this.processes(name)).supervisor;
    const killed = await agent();
    process.kill(killed, "SIGKILL");
    await this.act("start", name);
    await eventually(`a new agent on ${name}`, async () => (await agent()) !== killed, 180_000);
    await this.awaitProcesses(name);
  }

  /** What the machine's agent has last recorded about itself and its processes. */
  async processes(name: string): Promise<ProcessesFile> {
    return JSON.parse((await this.run(name, ["cat", "/var/lib/keelson/run/processes.json"])).out) as ProcessesFile;
  }

  async close(): Promise<void> {
    await this.act("down");
    this.#cancelCleanup();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

export function outputOf({ code, out, err }: Ran, words: readonly string[]): string {
  if (code !== 0) throw new Error(`${words.join(" ")}: exit code ${code}\n${out}${err}`);
  return out;
}
