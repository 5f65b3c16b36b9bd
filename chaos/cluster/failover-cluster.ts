// Three nodes with real containers, and a server outside them to which their pods write. All run in a network namespace that
// has no way out. It needs nothing from a checkout, so an installed copy has it too.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { createNodePrograms } from "@keelson/adapters/node";
import { AppError, must } from "@keelson/base";
import { type ClusterReport, findProgram, type ProcessKind, sourceEnding } from "@keelson/supervisor";
import { Holders } from "../checkers/holders.ts";

const cliMain = join(import.meta.dirname, "../../services/cli/src", `main${sourceEnding}`);
const tools = ["unshare", "nsenter", "ip", "nft", "containerd", "runc", "busybox", "kubectl"];
const upFlags = [
  ...["--store-members=1", "--nats-servers=1", "--apiservers=1", "--schedulers=1", "--controller-managers=1"],
  ...["--nodes=3", "--runtime=containerd"],
];
const commandLimitMs = 300_000;
const witnessPort = 7000;
/** Prints the path of each request. It ends with its standard input, and so with this process. */
const witnessProgram = `
  const say = (line) => process.stdout.write(line + "\\n");
  const server = require("node:http").createServer((request, response) => (say(request.url), response.end()));
  server.listen(${witnessPort}, () => say("listening"));
  process.stdin.on("end", () => process.exit()).resume();`;

/** What a node's firewall drops in a partition. */
export type Direction = "in" | "out";

export class FailoverCluster {
  readonly holders = new Holders();
  readonly #dataDir = mkdtempSync(join(tmpdir(), "keelson-chaos-"));
  readonly #programs = createNodePrograms();
  /** It also keeps the network namespace alive. */
  readonly #witness = spawn("unshare", ["--net", process.execPath, "-e", witnessProgram], { detached: true });
  #starting: Promise<string> | undefined;
  #report: ClusterReport | undefined;
  #stopped: Promise<void> | undefined;

  /** Throws AppError `chaos.tool-missing`. `onStart` receives the cleanup function before the cluster starts. */
  static async start(onStart: (stop: () => Promise<void>) => void): Promise<FailoverCluster> {
    const missing = tools.filter((tool) => findProgram(tool) === undefined);
    if (missing.length > 0) throw new AppError("chaos.tool-missing", `it needs ${missing.join(", ")}`);
    const cluster = new FailoverCluster();
    try {
      onStart(() => cluster.stop());
      await cluster.#start();
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  get nodes(): readonly string[] {
    return this.#running.nodes.map(({ name }) => name);
  }

  /** An image with a shell, which every node has. */
  get image(): string {
    return must(this.#running.sample, "nodes with real containers have an image").image;
  }

  /** A GET of `/IDENTITY/POD_UID/NODE` there is a write. The witness has the first address of the nodes' network. */
  get witnessUrl(): string {
    const address = must(this.#running.nodes[0]?.address, "a node has an address");
    return `http://${address.replace(/\d+$/, "1")}:${witnessPort}`;
  }

  processOfKind(kind: ProcessKind): string {
    return must(
      this.#running.processes.find((one) => one.kind === kind),
      `there is a process of kind ${kind}`,
    ).name;
  }

  keelson(...words: readonly string[]): Promise<string> {
    return this.#run([process.execPath, cliMain, ...words, `--data-dir=${this.#dataDir}`]);
  }

  kubectl(words: readonly string[], input?: object): Promise<string> {
    const own = [`--kubeconfig=${this.#running.kubeconfig}`, `--cache-dir=${join(this.#dataDir, "kubectl")}`];
    return this.#run(["kubectl", ...own, ...words], input && JSON.stringify(input));
  }

  /** Like `kubectl`, but with a token in place of the administrator's certificate. */
  async kubectlWithToken(token: string, words: readonly string[]): Promise<string> {
    await this.kubectl(["config", "set-credentials", "pod", `--token=${token}`]);
    return await this.kubectl(["--user=pod", ...words]);
  }

  /** Parts the node from the other nodes and the control plane. Its pods still reach the witness. */
  async partition(node: string, directions: readonly Direction[]): Promise<void> {
    const chains = {
      in: `chain from-outside { type filter hook prerouting priority -400; iifname eth0 tcp sport ${witnessPort} accept; iifname eth0 drop; }`,
      out: `chain to-outside { type filter hook postrouting priority 400; oifname eth0 tcp dport ${witnessPort} accept; oifname eth0 drop; }`,
    };
    await this.#nft(node, `table inet chaos {\n${directions.map((one) => chains[one]).join("\n")}\n}\n`);
  }

  rejoin(node: string): Promise<void> {
    return this.#nft(node, "delete table inet chaos\n");
  }

  /** Powers a node on, and learns the way into its new namespaces. */
  async powerOn(node: string): Promise<void> {
    await this.keelson("node", "start", node);
    this.#report = JSON.parse(await this.keelson("status", "--json")) as ClusterReport;
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #start(): Promise<void> {
    const lines = createInterface({ input: this.#witness.stdout });
    lines.on("line", (line) => {
      const [, identity, uid, node] = line.split("/");
      if (identity && uid && node) this.holders.record(identity, { uid, node }, performance.now());
    });
    await Promise.race([once(lines, "line"), once(this.#witness, "exit")]);
    if (this.#witness.exitCode !== null)
      throw new AppError("chaos.tool-missing", "it cannot create a network namespace");
    await this.#run(["ip", "link", "set", "lo", "up"]);
    this.#starting = this.keelson("up", "--detach", "--json", ...upFlags);
    this.#report = JSON.parse(await this.#starting) as ClusterReport;
  }

  async #stop(): Promise<void> {
    await Promise.allSettled([this.#starting]);
    try {
      if (this.#starting !== undefined) await this.keelson("down", "--force");
    } finally {
      this.#witness.kill();
    }
    if (process.env["KEELSON_CHAOS_KEEP"] !== "1") rmSync(this.#dataDir, { recursive: true, force: true });
  }

  get #running(): ClusterReport {
    return must(this.#report, "the cluster runs");
  }

  async #nft(node: string, commands: string): Promise<void> {
    const { enter } = must(
      this.#running.nodes.find(({ name }) => name === node),
      `there is a node ${node}`,
    );
    await this.#run([...enter, "nft", "-f", "-"], commands);
  }

  /** Runs a command in the network namespace. Throws AppError `chaos.command` if it fails. */
  async #run(command: readonly string[], input = ""): Promise<string> {
    const words = [`--net=/proc/${this.#witness.pid}/ns/net`, "--", ...command];
    const { code, stdout, stderr } = await this.#programs.run("nsenter", words, { input, timeoutMs: commandLimitMs });
    if (code !== 0) throw new AppError("chaos.command", `${command.join(" ")}: ${stderr.trim()}`);
    return stdout.trim();
  }
}
