// Clusters to run etcdctl against: Keelson's store or a real etcd, started with the same flags, in plaintext or with
// certificates from one CA on both ports. The etcdctl tests compare the output of the two.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createCa, issueCertificate, type KeyPair } from "@keelson/pki";
import { endProcess } from "../harness/end-process.ts";
import { freePorts } from "../harness/free-ports.ts";
import { type Flags, loopbackUrls, type MemberUrls, mutualTlsFlags, StoreMembers } from "../harness/store-members.ts";
import { sleep } from "./store-processes.ts";

export type ServerKind = "keelson" | "etcd";

/** What one run of etcdctl left. */
export type Outcome = { readonly code: number; readonly stdout: Buffer; readonly stderr: string };

/** A running etcdctl whose output is read while it goes on. */
export interface Running {
  readonly output: () => string;
  /** Resolves when the output matches; rejects with the output when it does not in time or the command ends. */
  until(pattern: RegExp): Promise<void>;
  stop(): Promise<void>;
}

export type RunOptions = {
  readonly stdin?: string | undefined;
  readonly env?: Readonly<Record<string, string>>;
  /** After this time the command is killed; default 30 s. */
  readonly limitMs?: number;
  /** The certificate shown, where the cluster has certificates; default "client". */
  readonly certificate?: string;
  /** Only this member is asked. */
  readonly only?: number;
};

const readyLimitMs = 120_000;
/** To ask again soon instead of waiting for a connection to a member that is not there yet. */
const inHaste = ["--dial-timeout=2s", "--command-timeout=5s"];
const commandLimitMs = 90_000;

/** Whether a program is on PATH and runs. */
export function installed(program: string): boolean {
  try {
    execFileSync(program, program === "etcd" ? ["--version"] : ["version"], { env: environment({}) });
    return true;
  } catch {
    return false; // the caller skips what needs it
  }
}

/** Certificates for both ports and for the users named, all from one CA, as files in `directory`. */
export class Certificates {
  readonly directory: string;

  readonly #ca: KeyPair;

  private constructor(directory: string, authority: KeyPair) {
    this.directory = directory;
    this.#ca = authority;
  }

  static async create(directory: string, users: readonly string[]): Promise<Certificates> {
    mkdirSync(directory, { recursive: true });
    const authority = await createCa("etcdctl test");
    const made = new Certificates(directory, authority);
    writeFileSync(made.file("ca.crt"), authority.certificate);
    for (const commonName of ["server", ...users]) await made.issue(commonName);
    return made;
  }

  /** Writes a new certificate and key over those of that name. */
  async issue(commonName: string): Promise<void> {
    const usage: ("server" | "client")[] = commonName === "server" ? ["server", "client"] : ["client"];
    const pair = await issueCertificate(this.#ca, { commonName, usage, addresses: ["127.0.0.1"] });
    writeFileSync(this.file(`${commonName}.crt`), pair.certificate);
    writeFileSync(this.file(`${commonName}.key`), pair.key);
  }

  file(name: string): string {
    return join(this.directory, name);
  }

  serverFlags(): Flags {
    return mutualTlsFlags({
      caFile: this.file("ca.crt"),
      certFile: this.file("server.crt"),
      keyFile: this.file("server.key"),
    });
  }

  clientFlags(user: string): string[] {
    return ["--cacert", this.file("ca.crt"), "--cert", this.file(`${user}.crt`), "--key", this.file(`${user}.key`)];
  }
}

export type ClusterOptions = {
  readonly kind: ServerKind;
  readonly members: number;
  readonly certificates: Certificates | undefined;
  /** Further flags of every member. */
  readonly flags?: Readonly<Record<string, string>>;
};

export class EtcdctlCluster {
  readonly options: ClusterOptions;
  readonly directory: string;
  readonly #urlsOf: (member: number) => MemberUrls;
  readonly #processes: StoreMembers;
  readonly #commands = new Set<ChildProcess>();

  private constructor(options: ClusterOptions, ports: readonly number[]) {
    this.options = options;
    this.directory = mkdtempSync(join(tmpdir(), `keelson-etcdctl-${options.kind}-`));
    const isSecure = options.certificates !== undefined;
    this.#urlsOf = (member) => loopbackUrls(ports.slice(member * 2, member * 2 + 2), isSecure);
    this.#processes = new StoreMembers({ directory: this.directory, token: this.directory, urlsOf: this.#urlsOf });
  }

  /** Starts all members and waits until every one of them answers. One more may be spawned later. */
  static async start(options: ClusterOptions): Promise<EtcdctlCluster> {
    const cluster = new EtcdctlCluster(options, await freePorts((options.members + 1) * 2));
    for (let member = 0; member < options.members; member++) cluster.spawn(member, "new");
    await cluster.ready(Array.from({ length: options.members }, (_, member) => member));
    return cluster;
  }

  get endpoints(): string {
    return Array.from({ length: this.options.members }, (_, member) => this.url(member)).join();
  }

  url(member: number, kind: "client" | "peer" = "client"): string {
    return this.#urlsOf(member)[kind];
  }

  spawn(member: number, state: "new" | "existing"): void {
    const { kind, members, certificates } = this.options;
    const cluster = Array.from({ length: state === "new" ? members : members + 1 }, (_, of) => of);
    const flags = {
      ...certificates?.serverFlags(),
      "bcrypt-cost": "4", // every command logs in
      ...(kind === "etcd" ? { logger: "zap", "log-outputs": "stderr" } : {}),
      ...this.options.flags,
    };
    this.#processes.spawn(member, { cluster, state, flags, ...(kind === "etcd" && { command: ["etcd"] }) });
  }

  async kill(member: number): Promise<void> {
    await this.#processes.end(member, "SIGKILL");
  }

  ready(members: readonly number[]): Promise<void> {
    return this.#processes.ready(members, readyLimitMs, async (member) => {
      const args = ["get", "readiness", "--consistency=s", ...this.#access({ only: member }), ...inHaste];
      return (await this.#run(args, {})).code === 0;
    });
  }

  log(member: number): string {
    return this.#processes.log(member, 20);
  }

  /** Runs etcdctl to its end, with the certificate of `certificate` where the cluster has certificates. */
  etcdctl(args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return this.#run([...this.#access(options), ...args], options);
  }

  /** Starts an etcdctl that runs until it is stopped. */
  start(args: readonly string[], options: RunOptions = {}): Running {
    const child = this.#child([...this.#access(options), ...args], options);
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream?.on("data", (chunk) => (output += String(chunk)));
    return {
      output: () => output,
      until: async (pattern) => {
        const deadline = Date.now() + commandLimitMs;
        while (!pattern.test(output)) {
          if (Date.now() > deadline || child.exitCode !== null)
            throw new Error(`etcdctl ${args.join(" ")} did not print ${pattern}:\n${output}`);
          await sleep(20);
        }
      },
      stop: () => endProcess(child, "SIGINT", commandLimitMs),
    };
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#commands].map((child) => endProcess(child, "SIGKILL", commandLimitMs)));
    await this.#processes.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }

  #access({ certificate = "client", only }: RunOptions): string[] {
    // On a busy machine the handshake alone may take longer than etcdctl waits by default.
    const patience = ["--dial-timeout=60s", "--command-timeout=60s"];
    const endpoints = only === undefined ? this.endpoints : this.url(only);
    return ["--endpoints", endpoints, ...patience, ...(this.options.certificates?.clientFlags(certificate) ?? [])];
  }

  #child(args: readonly string[], options: RunOptions): ChildProcess {
    const child = spawn("etcdctl", args, { env: environment(options.env ?? {}), stdio: "pipe" });
    this.#commands.add(child);
    child.once("exit", () => this.#commands.delete(child));
    if (options.stdin !== undefined) child.stdin?.write(options.stdin);
    return child;
  }

  async #run(args: readonly string[], options: RunOptions): Promise<Outcome> {
    const child = this.#child(args, options);
    const stdout: Buffer[] = [];
    let stderr = "";
    child.stdout?.on("data", (chunk: Buffer) => stdout.push(chunk));
    child.stderr?.on("data", (chunk) => (stderr += String(chunk)));
    child.stdin?.end();
    const timer = setTimeout(() => child.kill("SIGKILL"), options.limitMs ?? commandLimitMs);
    const code = await new Promise<number | null>((resolve) => child.once("close", resolve));
    clearTimeout(timer);
    return { code: code ?? -1, stdout: Buffer.concat(stdout), stderr };
  }
}

function environment(extra: Readonly<Record<string, string>>): NodeJS.ProcessEnv {
  return { PATH: process.env["PATH"], HOME: process.env["HOME"], ETCDCTL_API: "3", ...extra };
}
