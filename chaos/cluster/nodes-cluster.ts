// A small cluster with real containers, in a network namespace without outside access. It is driven as a user would,
// with the keelson command and kubectl.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Pod } from "@keelson/api";
import { AppError, must } from "@keelson/base";
import type { ClusterReport } from "@keelson/supervisor";
import {
  cliMain,
  type LocalCluster,
  type Ran,
  runCommand,
  startLocalCluster,
  temporaryDirectory,
} from "../../test/e2e/local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../../test/e2e/offline-machine.ts";

const flags = [
  ...["--store-members=1", "--nats-servers=1", "--apiservers=1", "--schedulers=1", "--controller-managers=1"],
  // No image is pulled: nothing listens at the mirror's address.
  ...["--nodes=2", "--runtime=containerd", "--registry-mirror=http://127.0.0.1:9"],
];

const attemptsMax = 10;
/** The call did not get as far as the API server. */
const neverAsked = /TLS handshake timeout|connection refused/;
const curlFlags = ["--silent", "--fail", "--max-time", "10"];

export type Container = NonNullable<Pod["spec"]>["containers"][number];

export class NodesCluster {
  readonly nodes = ["node-1", "node-2"] as const;
  readonly #dataDir = temporaryDirectory("chaos-nodes");
  readonly #machine: OfflineMachine;
  #starting: Promise<LocalCluster> | undefined;
  #cluster: LocalCluster | undefined;
  #stopped: Promise<void> | undefined;

  private constructor() {
    this.#machine = createOfflineMachine(`keelson-chaos-${process.pid}`);
  }

  /**
   * Throws AppError `chaos.tool-missing` where no real containers can run. `onStart` receives the cleanup function
   * first.
   */
  static async start(
    onStart: (stop: () => Promise<void>) => void,
    moreFlags: readonly string[] = [],
  ): Promise<NodesCluster> {
    const problem = whyNoMachine();
    if (problem !== undefined) throw new AppError("chaos.tool-missing", `real containers: ${problem}`);
    const cluster = new NodesCluster();
    onStart(() => cluster.stop());
    try {
      cluster.#starting = startLocalCluster([...flags, ...moreFlags], cluster.#dataDir, cluster.#machine.enter);
      cluster.#cluster = await cluster.#starting;
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** An image that is on every node: it answers on port 80 with its pod's name, and has a shell. */
  get image(): string {
    return must(this.#running.report.sample, "nodes with real containers have an image").image;
  }

  /** The nodes that run. A flag can make them fewer than `nodes`. */
  get runningNodes(): readonly string[] {
    return this.#running.report.nodes.map(({ name }) => name);
  }

  /** The token in the names of its cgroups and mounts. */
  get token(): string {
    const identity = JSON.parse(readFileSync(join(this.#dataDir, "cluster.json"), "utf8")) as {
      readonly token: string;
    };
    return identity.token;
  }

  /** Retries when a busy machine kept the API server from accepting the call. */
  async kubectl(...args: string[]): Promise<string> {
    for (let attempt = 1; ; attempt++) {
      const ran = await this.#running.kubectl(...args);
      if (attempt < attemptsMax && ran.code !== 0 && neverAsked.test(ran.err)) continue;
      return succeeded(`kubectl ${args.join(" ")}`, ran);
    }
  }

  /** `keelson stop`, `start` or `kill` of one process. */
  async act(action: "stop" | "start" | "kill", name: string): Promise<void> {
    succeeded(`keelson ${action} ${name}`, await this.#keelson(action, name));
  }

  status(): Promise<ClusterReport> {
    return this.#running.status();
  }

  async isReady(process: string): Promise<boolean> {
    return (await this.#running.process(process)).ready;
  }

  /** A command on a node; `ctr` is containerd's own client. */
  async onNode(name: string, ...command: string[]): Promise<string> {
    const [program = "", ...words] = this.#node(name).enter;
    return succeeded(command.join(" "), await this.#running.run(program, [...words, ...command]));
  }

  /** Pulls the node's network cable, or puts it back. */
  async cable(name: string, state: "up" | "down"): Promise<void> {
    const number = name.replace("node-", "");
    const link = must(
      this.#machine.links().find((each) => each.endsWith(`n${number}`)),
      `${name} has a link`,
    );
    succeeded(`ip link set ${link} ${state}`, await this.#running.run("ip", ["link", "set", link, state]));
  }

  /** Creates a pod on a node, with one container. */
  async create(name: string, node: string, container: Partial<Container> = {}): Promise<void> {
    const manifest = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name },
      spec: {
        nodeName: node,
        terminationGracePeriodSeconds: 1,
        containers: [{ name: "main", image: this.image, ...container }],
      },
    };
    await this.apply(manifest);
  }

  async apply(manifest: object): Promise<void> {
    const file = join(this.#dataDir, "manifest.json");
    writeFileSync(file, JSON.stringify(manifest));
    await this.kubectl("apply", "--validate=false", "-f", file);
  }

  /** By name. */
  async pods(): Promise<ReadonlyMap<string, Pod>> {
    const { items } = JSON.parse(await this.kubectl("get", "pods", "-o", "json")) as { readonly items: readonly Pod[] };
    return new Map(items.map((pod) => [pod.metadata.name ?? "", pod]));
  }

  async pod(name: string): Promise<Pod | undefined> {
    return (await this.pods()).get(name);
  }

  async addressOf(name: string): Promise<string> {
    return must((await this.pod(name))?.status?.podIP, `${name} has an address`);
  }

  /** What a pod answers to the machine; undefined when it does not. Needs no API server. */
  async answerAt(address: string): Promise<string | undefined> {
    const { code, out } = await this.#running.run("curl", [...curlFlags, `http://${address}`]);
    return code === 0 ? out.trim() : undefined;
  }

  async ask(name: string): Promise<string | undefined> {
    const address = (await this.pod(name))?.status?.podIP;
    return address === undefined ? undefined : await this.answerAt(address);
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #stop(): Promise<void> {
    await this.#keelson("down", "--force");
    // An interruption may have come before there was anything to end.
    if (this.#cluster === undefined) {
      await Promise.allSettled([this.#starting]);
      await this.#keelson("down", "--force");
    }
    this.#machine.remove();
    if (process.env["KEELSON_CHAOS_KEEP"] !== "1") rmSync(this.#dataDir, { recursive: true, force: true });
  }

  get #running(): LocalCluster {
    return must(this.#cluster, "the cluster runs");
  }

  #node(name: string) {
    return must(
      this.#running.report.nodes.find((node) => node.name === name),
      `there is a node ${name}`,
    );
  }

  async #keelson(...words: string[]): Promise<Ran> {
    const [program, ...before] = this.#machine.enter;
    const command = [...before, process.execPath, cliMain, ...words, "--data-dir", this.#dataDir];
    return await runCommand(must(program, "there is a way in"), command);
  }
}

function succeeded(what: string, { code, out, err }: Ran): string {
  if (code !== 0) throw new AppError("chaos.command", `${what}: ${err.trim()}`);
  return out.trim();
}
