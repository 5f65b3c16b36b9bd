// The machines of the judge as real processes on loopback ports, restored by the real command line. A power cut is a SIGKILL.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createGrpcClient } from "@keelson/adapters";
import { createNodeClock } from "@keelson/adapters/node";
import type { RpcChannel } from "@keelson/ports";
import { freePorts } from "../../harness/free-ports.ts";
import { loopbackUrls, StoreMembers, thisCheckout } from "../../harness/store-members.ts";
import {
  type Failure,
  type Launch,
  machineNumbers,
  type RecoveryFlag,
  type RestoreRequest,
  type RestoreResult,
  type Site,
} from "./site.ts";

const cliMain = join(thisCheckout, "services/cli/src/main.ts");
const token = "etcd-cluster";

export class ProcessSite implements Site {
  readonly directory = mkdtempSync(join(tmpdir(), "keelson-recoveries-"));
  readonly clock = createNodeClock();
  readonly rpcClient = createGrpcClient();
  readonly recoveryMs = 1_500;
  readonly #members: StoreMembers;
  /** By machine: the length of its log when it was last started. Undefined while it is off. */
  readonly #logStarts = new Map<number, number>();
  #snapshots = 0;

  constructor(ports: readonly number[]) {
    const urlsOf = (machine: number) => loopbackUrls(ports.slice((machine - 1) * 3));
    this.#members = new StoreMembers({ directory: this.directory, token, urlsOf });
  }

  static async create(): Promise<ProcessSite> {
    return new ProcessSite(await freePorts(3 * machineNumbers.length));
  }

  endpoint(machine: number): string {
    return this.#members.endpoint(machine);
  }

  peerUrl(machine: number): string {
    return this.#members.peerUrl(machine);
  }

  channel(machine: number): RpcChannel {
    return this.#members.channel(machine);
  }

  start(machine: number, launch: Launch, flag?: RecoveryFlag): void {
    const flags = { "strict-reconfig-check": "false", archive: "true", ...(flag !== undefined && { [flag]: "true" }) };
    this.#logStarts.set(machine, this.#members.log(machine).length);
    this.#members.spawn(machine, { ...launch, flags });
  }

  isRunning(machine: number): boolean {
    return this.#members.isAlive(machine);
  }

  failureOf(machine: number): Failure | undefined {
    const start = this.#logStarts.get(machine);
    if (start === undefined || this.isRunning(machine)) return undefined;
    return failureIn(this.#members.log(machine).slice(start));
  }

  async powerOff(machine: number): Promise<void> {
    this.#logStarts.delete(machine);
    await this.#members.end(machine, "SIGKILL");
  }

  async wipe(machine: number): Promise<void> {
    await this.powerOff(machine);
    rmSync(this.#members.dataDir(machine), { recursive: true, force: true });
  }

  async saveSnapshot(bytes: Uint8Array): Promise<string> {
    const name = `snapshot-${++this.#snapshots}`;
    writeFileSync(join(this.directory, name), bytes);
    return name;
  }

  restore(machine: number, { snapshot, cluster, bumpRevision }: RestoreRequest): Promise<RestoreResult> {
    const words = [
      ...["store", "snapshot", "restore", join(this.directory, snapshot)],
      `--name=m${machine}`,
      `--data-dir=${this.#members.dataDir(machine)}`,
      `--initial-advertise-peer-urls=${this.peerUrl(machine)}`,
      `--initial-cluster=${cluster.map((member) => `m${member}=${this.peerUrl(member)}`).join(",")}`,
      ...(bumpRevision === undefined
        ? []
        : [`--bump-revision=${bumpRevision}`, `--mark-compacted=${bumpRevision > 0}`]),
    ];
    return new Promise((resolve) => {
      execFile(process.execPath, [cliMain, ...words], (error, _out, err) => {
        resolve(error === null ? {} : { failure: failureIn(err) });
      });
    });
  }

  /** Ends all members. Their files stay. */
  stop(): Promise<void> {
    return this.#members.stop();
  }
}

/** A program's last line ends with the error's code in parentheses, or is a log line that has it as a field. */
function failureIn(output: string): Failure {
  const message = output.trim().split("\n").at(-1) ?? "";
  return { code: /[("]((?:store|backup)\.[a-z-]+)[)"]/.exec(message)?.[1] ?? "crash", message };
}
