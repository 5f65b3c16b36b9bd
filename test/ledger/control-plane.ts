// Three store members and their API servers, as bare processes on loopback with default timing: this checkout's, an
// earlier release's, or etcd and kube-apiserver. Nothing restarts a process unasked.
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { must } from "@keelson/base";
import { type ClientConfig, loadKubeconfig } from "@keelson/control";
import { etcdserverpb } from "@keelson/wire";
import { PeerProxies } from "../../chaos/faults/peer-proxy.ts";
import { type ClientKeys, connect } from "../bench/apiserver/client.ts";
import { answering, makeKeys, render, stopMs, usualFlags } from "../bench/apiserver/servers.ts";
import { endProcess } from "../harness/end-process.ts";
import { freePorts } from "../harness/free-ports.ts";
import { loopbackUrls, storeMainIn, StoreMembers, thisCheckout } from "../harness/store-members.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";

/** The words before the flags of each program. */
export type Programs = {
  readonly store: readonly string[];
  readonly apiserver: readonly string[];
  readonly env: NodeJS.ProcessEnv;
};

export type ControlPlaneOptions = {
  readonly programs: Programs;
  readonly apiservers: readonly number[];
  /** Clients reach the members and API servers through `relays`, which can lose what they send. */
  readonly hasRelays?: boolean;
};

export const members = [1, 2, 3] as const;

const portKinds = ["client", "peer", "metrics", "api", "store relay", "api relay"] as const;
const readyMs = 120_000;
const pollMs = 50;
const callOptions = { timeoutMs: 10_000 };
const healthKey = new TextEncoder().encode("health");

export function programsIn(checkout = thisCheckout): Programs {
  return {
    store: [process.execPath, storeMainIn(checkout)],
    apiserver: [process.execPath, join(checkout, "services/apiserver/src/main.ts")],
    env: checkout === thisCheckout ? {} : plainEnvironment,
  };
}

export class ControlPlane {
  readonly directory = mkdtempSync(join(tmpdir(), "keelson-ledger-"));
  readonly kubeconfig = join(this.directory, "kubeconfig");
  readonly store: StoreMembers;
  /** Their directions lead from `client` to `store-N` or `api-N`, and back. An API server is a client of the store. */
  readonly relays = new PeerProxies((pid) => (this.#isClient(pid) ? "client" : undefined));
  readonly #options: ControlPlaneOptions;
  readonly #ports: readonly number[];
  readonly #apiservers = new Map<number, ChildProcess>();
  #keys: ClientKeys | undefined;

  /** Runs `use` on a new control plane. The directory with the logs stays if that throws. */
  static async during<T>(options: ControlPlaneOptions, use: (plane: ControlPlane) => Promise<T>): Promise<T> {
    const plane = new ControlPlane(options, await freePorts(portKinds.length * members.length));
    const killApiservers = (): void => plane.#apiservers.forEach((child) => child.kill("SIGKILL"));
    process.once("exit", killApiservers);
    let result: T;
    try {
      await plane.#start();
      result = await use(plane);
    } catch (error) {
      throw new Error(`the run failed; the logs are in ${plane.directory}`, { cause: error });
    } finally {
      process.off("exit", killApiservers);
      killApiservers();
      plane.relays.close();
      await plane.store.stop();
    }
    rmSync(plane.directory, { recursive: true, force: true });
    return result;
  }

  private constructor(options: ControlPlaneOptions, ports: readonly number[]) {
    this.#options = options;
    this.#ports = ports;
    this.store = new StoreMembers({
      directory: this.directory,
      token: "ledger",
      urlsOf: (member) => loopbackUrls(portKinds.map((kind) => this.#port(kind, member))),
    });
  }

  get storeUrls(): readonly string[] {
    const kind = this.#options.hasRelays === true ? "store relay" : "client";
    return members.map((member) => `http://127.0.0.1:${this.#port(kind, member)}`);
  }

  /** An administrator's credentials for these API servers, in this order. */
  clientConfig(apiservers: readonly number[]): ClientConfig {
    const kind = this.#options.hasRelays === true ? "api relay" : "api";
    const servers = apiservers.map((number) => `https://127.0.0.1:${this.#port(kind, number)}`);
    return { ...loadKubeconfig(this.kubeconfig, (path) => readFileSync(path, "utf8")), servers };
  }

  async startMember(member: number, { store: command, env } = this.#options.programs): Promise<void> {
    this.store.spawn(member, { cluster: members, command, env: { ...env } });
    await this.untilServing([member]);
  }

  /** Waits until each answers a linearizable read, so it follows a leader and has caught up. */
  untilServing(which: readonly number[] = members): Promise<void> {
    return this.store.ready(which, readyMs, (member) =>
      this.#revisionOf(member).then(
        () => true,
        () => false,
      ),
    );
  }

  /** Each API server prefers the member of its own number. */
  async startApiserver(number: number, { apiserver, env } = this.#options.programs): Promise<void> {
    const port = this.#port("api", number);
    const urls = [...this.storeUrls.slice(number - 1), ...this.storeUrls.slice(0, number - 1)];
    const [program = "", ...args] = [...apiserver, ...render(usualFlags(this.directory, port, urls))];
    const logFile = join(this.directory, `apiserver-${number}.log`);
    const log = openSync(logFile, "a");
    const child = spawn(program, args, { stdio: ["ignore", log, log], env: { ...process.env, ...env } });
    closeSync(log);
    this.#apiservers.set(number, child);
    const client = connect(`https://127.0.0.1:${port}`, must(this.#keys, "the keys were made"));
    await answering(client, child, logFile).finally(() => client.close());
  }

  apiserver(number: number): ChildProcess {
    return must(this.#apiservers.get(number), "the API server was started");
  }

  member(number: number): ChildProcess {
    return must(this.store.processOf(number), "the member was started");
  }

  endApiserver(number: number, signal: NodeJS.Signals): Promise<void> {
    return endProcess(this.apiserver(number), signal, stopMs);
  }

  /** Waits until exactly one member says that it leads. */
  async leader(): Promise<number> {
    for (const deadline = performance.now() + readyMs; performance.now() < deadline; await sleep(pollMs)) {
      const claims = await Promise.all(members.map((member) => this.store.isLeader(member)));
      const [leader, rival] = members.filter((_, i) => claims[i]);
      if (leader !== undefined && rival === undefined) return leader;
    }
    throw new Error(`the store has no leader after ${readyMs} ms`);
  }

  /** Each member's hash of its keys and their history, at one revision. */
  async hashes(): Promise<number[]> {
    await this.untilServing();
    const revision = Math.min(...(await Promise.all(members.map((member) => this.#revisionOf(member)))));
    const hashOf = async (member: number): Promise<number> =>
      (await this.store.channel(member).unary(etcdserverpb.Maintenance.HashKV, { revision }, callOptions)).hash;
    return Promise.all(members.map(hashOf));
  }

  async #start(): Promise<void> {
    this.#keys = await makeKeys(this.directory, this.#port("api", 1));
    for (const number of this.#options.hasRelays === true ? members : []) {
      await this.relays.listen(`store-${number}`, this.#port("store relay", number), this.#port("client", number));
      await this.relays.listen(`api-${number}`, this.#port("api relay", number), this.#port("api", number));
    }
    await Promise.all(members.map((member) => this.startMember(member)));
    await Promise.all(this.#options.apiservers.map((number) => this.startApiserver(number)));
  }

  async #revisionOf(member: number): Promise<number> {
    const { header } = await this.store.channel(member).unary(etcdserverpb.KV.Range, { key: healthKey }, callOptions);
    return must(header, "a response has a header").revision;
  }

  #isClient(pid: number): boolean {
    return pid === process.pid || this.#apiservers.values().some((child) => child.pid === pid);
  }

  #port(kind: (typeof portKinds)[number], number: number): number {
    return must(this.#ports[portKinds.indexOf(kind) * members.length + number - 1], "the port was reserved");
  }
}

/** Stops the process for a while, as a frozen virtual machine or a long garbage collection would. */
export async function pauseProcess(child: ChildProcess, durationMs: number): Promise<void> {
  child.kill("SIGSTOP");
  await sleep(durationMs);
  child.kill("SIGCONT");
}
