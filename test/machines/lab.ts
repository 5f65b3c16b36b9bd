// A lab of machines with real containers, as tests use it: `npm run machines` in a folder of its own.
import { spawn } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { eventually, type Ran, runCommand, temporaryDirectory } from "../e2e/local-cluster.ts";
import { cleanUpAfterExit } from "../harness/cleanup-guard.ts";
import { RealMachines } from "./real-machines.ts";

const program = join(import.meta.dirname, "main.ts");

export const adminKubeconfig = "/etc/kubernetes/admin.conf";

export class Lab {
  /** For the test's own files. Every machine sees it. */
  readonly folder = temporaryDirectory("lab");
  readonly #machines = new RealMachines(join(this.folder, "machines"));
  /** For every command: `KEELSON_RELEASE` names the checkout that machines run. */
  readonly env: Record<string, string>;
  readonly #cancelCleanup: () => void;

  constructor(runtime: "containerd" | "hollow" = "containerd") {
    this.env = { KEELSON_MACHINES: join(this.folder, "machines"), KEELSON_RUNTIME: runtime };
    this.#cancelCleanup = cleanUpAfterExit([process.execPath, program, "down"], this.env);
  }

  /** An action of `npm run machines`; throws when it fails. */
  async act(...words: readonly string[]): Promise<string> {
    return outputOf(await runCommand(process.execPath, [program, ...words], this.env), words);
  }

  address(name: string): string {
    return this.#machines.find(name).address;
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
      const { out } = await this.run(name, ["cat", "/var/lib/keelson/run/processes.json"]);
      const { supervisor, processes } = JSON.parse(out) as { supervisor: number; processes: { ready: boolean }[] };
      process.kill(supervisor, 0); // or the file is from before the power cut
      return processes.every(({ ready }) => ready);
    };
    await eventually(`the processes of ${name}`, isReady, 180_000);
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
