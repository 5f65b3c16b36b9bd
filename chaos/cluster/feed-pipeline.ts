// The way of the change feed as users run it: two relays, and a cluster of three NATS servers with a stream of three
// replicas. All are plain processes, so one that is killed stays down until it is started.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { closeSync, cpSync, mkdirSync, openSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, messageOf, must } from "@keelson/base";
import { connect, type StreamAPI } from "nats";
import { endProcess } from "../../test/harness/end-process.ts";

export type FeedPipelineOptions = {
  readonly directory: string;
  /** Nine ports from this one on are used. */
  readonly firstPort: number;
  readonly natsServer: string;
  /** The `keelson` command. */
  readonly keelson: readonly string[];
  readonly kubeconfig: string;
  /** The relays copy the ConfigMaps of this namespace. */
  readonly namespace: string;
};

export const streamName = "KEELSON";
const adminLimitMs = 90_000;
const requestMs = 2_000;

/**
 * In NATS 2.10.23 to 2.10.29, the goroutine that sends Raft messages can start before the system account is set. The server
 * then sends none until it is restarted. With one thread for goroutines, that order is rare.
 */
function environmentFor(natsServer: string): NodeJS.ProcessEnv {
  const version = execFileSync(natsServer, ["--version"], { encoding: "utf8" });
  return /\bv2\.10\.2[3-9]\b/.test(version) ? { ...process.env, GOMAXPROCS: "1" } : process.env;
}

type ServerReport = {
  readonly account_details?: readonly {
    readonly stream_detail?: readonly { readonly state: { readonly last_seq: number } }[];
  }[];
};

export class FeedPipeline {
  readonly servers = ["nats-1", "nats-2", "nats-3"];
  readonly relays = ["relay-1", "relay-2"];
  readonly #options: FeedPipelineOptions;
  readonly #environment: NodeJS.ProcessEnv;
  readonly #running = new Map<string, ChildProcess>();

  constructor(options: FeedPipelineOptions) {
    this.#options = options;
    this.#environment = environmentFor(options.natsServer);
    mkdirSync(options.directory, { recursive: true });
  }

  get urls(): string[] {
    return this.servers.map((name) => `nats://127.0.0.1:${this.#port(name, "client")}`);
  }

  /** The processes that have ended by themselves. */
  get exited(): string[] {
    return [...this.#running]
      .filter(([, child]) => (child.exitCode ?? child.signalCode) !== null)
      .map(([name]) => name);
  }

  start(...names: readonly string[]): void {
    for (const name of names) {
      const [program = "", ...words] = this.servers.includes(name) ? this.#serverCommand(name) : this.#relayCommand();
      const log = openSync(join(this.#options.directory, `${name}.log`), "a");
      this.#running.set(name, spawn(program, words, { stdio: ["ignore", log, log], env: this.#environment }));
      closeSync(log);
    }
  }

  async kill(...names: readonly string[]): Promise<void> {
    const children = names.flatMap((name) => this.#running.get(name) ?? []);
    for (const name of names) this.#running.delete(name);
    await Promise.all(children.map((child) => endProcess(child, "SIGKILL", 1_000)));
  }

  /** Ends a process in good order, and starts it again. */
  async restart(name: string): Promise<void> {
    await endProcess(must(this.#running.get(name), "the process runs"), "SIGINT", 10_000);
    this.start(name);
  }

  stop(): Promise<void> {
    return this.kill(...this.#running.keys());
  }

  /** Copies the folders of all servers as they are at one moment. */
  async copyFolders(): Promise<void> {
    for (const name of this.servers) this.#running.get(name)?.kill("SIGSTOP");
    try {
      // A signal takes a moment to stop every thread.
      await sleep(100);
      for (const name of this.servers) cpSync(this.#folder(name), `${this.#folder(name)}.copy`, { recursive: true });
    } finally {
      for (const name of this.servers) this.#running.get(name)?.kill("SIGCONT");
    }
  }

  /** Puts the copies in place of the folders. The servers must be down. */
  restoreFolders(): void {
    for (const name of this.servers) {
      rmSync(this.#folder(name), { recursive: true });
      renameSync(`${this.#folder(name)}.copy`, this.#folder(name));
    }
  }

  /** Calls JetStream's API, and repeats that while it fails, as it does during an election. */
  async admin<Result>(act: (streams: StreamAPI) => Promise<Result>): Promise<Result> {
    for (const endMs = performance.now() + adminLimitMs; ; await sleep(200)) {
      try {
        const connection = await connect({ servers: this.urls, reconnect: false, timeout: requestMs });
        try {
          return await act((await connection.jetstreamManager({ checkAPI: false, timeout: requestMs })).streams);
        } finally {
          await connection.close();
        }
      } catch (error) {
        if (performance.now() > endMs) throw new AppError("chaos.not-ready", `JetStream: ${messageOf(error)}`);
      }
    }
  }

  leader(): Promise<string> {
    return this.admin(async (streams) =>
      must((await streams.info(streamName)).cluster?.leader, "the stream has a leader"),
    );
  }

  /** The last sequence in each server's own replica; undefined where a server does not say. */
  replicaEnds(): Promise<(number | undefined)[]> {
    const ask = async (name: string): Promise<number | undefined> => {
      const url = `http://127.0.0.1:${this.#port(name, "monitor")}/jsz?streams=true`;
      const report = (await (await fetch(url, { signal: AbortSignal.timeout(requestMs) })).json()) as ServerReport;
      return report.account_details?.flatMap(({ stream_detail }) => stream_detail ?? [])[0]?.state.last_seq;
    };
    return Promise.all(this.servers.map((name) => ask(name).catch(() => undefined)));
  }

  #serverCommand(name: string): readonly string[] {
    const route = (server: string): string => `nats://127.0.0.1:${this.#port(server, "route")}`;
    return [
      this.#options.natsServer,
      ...[`--name=${name}`, "--addr=127.0.0.1", `--port=${this.#port(name, "client")}`],
      ...[`--http_port=${this.#port(name, "monitor")}`, "--jetstream", `--store_dir=${this.#folder(name)}`],
      ...["--cluster_name=chaos", `--cluster=${route(name)}`, `--routes=${this.servers.map(route).join(",")}`],
    ];
  }

  #relayCommand(): readonly string[] {
    const { keelson, kubeconfig, namespace } = this.#options;
    const source = [`--kubeconfig=${kubeconfig}`, "--kinds=configmaps", `--namespaces=${namespace}`];
    return [...keelson, "relay", ...source, `--nats-servers=${this.urls.join(",")}`, "--replicas=3"];
  }

  #port(name: string, kind: "client" | "route" | "monitor"): number {
    return this.#options.firstPort + 3 * this.servers.indexOf(name) + ["client", "route", "monitor"].indexOf(kind);
  }

  #folder(name: string): string {
    return join(this.#options.directory, name);
  }
}
