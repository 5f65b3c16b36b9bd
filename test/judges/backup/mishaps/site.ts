// A standalone store of real processes with its backup's directory, and the commands that an operator runs on them.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { listFiles, openStorage, summarize } from "@keelson/backup";
import { text, utf8 } from "@keelson/base";
import { ownModulesFlag } from "@keelson/supervisor";
import { etcdserverpb } from "@keelson/wire";
import { endProcess } from "../../../harness/end-process.ts";
import { freePorts } from "../../../harness/free-ports.ts";
import { loopbackUrls, storeMainIn, StoreMembers, thisCheckout } from "../../../harness/store-members.ts";

export type Ran = { readonly code: number; readonly output: string };
export type RunningBackup = { readonly output: () => string; readonly stop: () => Promise<unknown> };

const membersMax = 4;
const patienceMs = 120_000;
const pollMs = 200;
const env = { ...process.env, KEELSON_BACKUP_PASSPHRASE: "correct horse battery staple" };
const everything = { key: utf8("\0"), rangeEnd: utf8("\0") };

export class Site implements AsyncDisposable {
  readonly directory = mkdtempSync(join(tmpdir(), "keelson-mishaps-"));
  readonly location = join(this.directory, "backup");
  readonly members: StoreMembers;
  readonly #shippers = new Set<ChildProcess>();
  #writes = 0;

  private constructor(ports: readonly number[]) {
    const urlsOf = (member: number) => loopbackUrls(ports.slice(3 * (member - 1), 3 * member));
    this.members = new StoreMembers({ directory: this.directory, token: "etcd-cluster", urlsOf });
  }

  static async create(): Promise<Site> {
    return new Site(await freePorts(3 * membersMax));
  }

  async start(members: readonly number[], { cluster = members, checkout = thisCheckout } = {}): Promise<void> {
    const command = [process.execPath, ownModulesFlag, storeMainIn(checkout)];
    for (const member of members) this.members.spawn(member, { cluster, command, flags: { archive: "true" } });
    await this.members.ready(members, patienceMs);
  }

  async stop(...members: readonly number[]): Promise<void> {
    await Promise.all(members.map((member) => this.members.end(member, "SIGTERM")));
    this.members.closeChannels();
  }

  /** Resolves with the revision. */
  async write(member: number, count: number): Promise<number> {
    let revision = 0;
    for (let i = 0; i < count; i++) {
      const put = { key: utf8(`key-${++this.#writes}`), value: utf8(String(this.#writes)) };
      revision = (await this.members.channel(member).unary(etcdserverpb.KV.Put, put)).header?.revision ?? 0;
    }
    return revision;
  }

  async contents(member: number): Promise<readonly string[]> {
    const { kvs } = await this.members.channel(member).unary(etcdserverpb.KV.Range, everything);
    return kvs.map(({ key, value, modRevision }) => `${text(key)}=${text(value)}@${modRevision}`);
  }

  /** The member must be stopped. Returns a function that puts the copy back. */
  copyDisk(member: number): () => void {
    const disk = this.members.dataDir(member);
    cpSync(disk, `${disk}.copy`, { recursive: true });
    return () => {
      this.loseDisk(member);
      cpSync(`${disk}.copy`, disk, { recursive: true });
    };
  }

  loseDisk(member: number): void {
    rmSync(this.members.dataDir(member), { recursive: true, force: true });
  }

  run(...words: readonly string[]): Promise<Ran> {
    return new Promise((resolve) => {
      execFile(process.execPath, commandLine(thisCheckout, words), { env, timeout: patienceMs }, (error, out, err) =>
        resolve({ code: error === null ? 0 : Number(error.code ?? 1), output: out + err }),
      );
    });
  }

  /** Replaces the member's data directory. */
  restore(member: number, cluster: readonly number[], ...more: readonly string[]): Promise<Ran> {
    const { members } = this;
    this.loseDisk(member);
    const flags = [
      `--name=m${member}`,
      `--data-dir=${members.dataDir(member)}`,
      `--initial-cluster=${cluster.map((other) => `m${other}=${members.peerUrl(other)}`).join(",")}`,
      `--initial-advertise-peer-urls=${members.peerUrl(member)}`,
    ];
    return this.run("store", "snapshot", "restore", this.location, ...flags, ...more);
  }

  /** Starts `keelson store backup`. */
  backUp(members: readonly number[], { checkout = thisCheckout, flags = [] as readonly string[] } = {}): RunningBackup {
    const endpoints = members.map((member) => this.members.endpoint(member)).join(",");
    const words = ["store", "backup", `--endpoints=${endpoints}`, `--to=${this.location}`, ...flags];
    const child = spawn(process.execPath, commandLine(checkout, words), { env });
    this.#shippers.add(child);
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (bytes) => (output += String(bytes)));
    return { output: () => output, stop: () => endProcess(child, "SIGTERM", patienceMs) };
  }

  /** Resolves when `keelson backup list` offers the revision in that timeline. */
  async shipped(revision: number, timeline: number): Promise<void> {
    const storage = openStorage({ kind: "local", path: this.location });
    await eventually(`revision ${revision} in timeline ${timeline}`, async () =>
      summarize(await listFiles(storage).catch(() => [])).some(
        (one) => one.timeline === String(timeline) && one.ranges.some(({ to }) => to.revision >= revision),
      ),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#shippers].map((child) => endProcess(child, "SIGKILL", patienceMs)));
    await this.members.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

export async function eventually(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + patienceMs; performance.now() < endMs; await sleep(pollMs))
    if (await isDone()) return;
  throw new Error(`timed out waiting for ${what}`);
}

function commandLine(checkout: string, words: readonly string[]): string[] {
  return [ownModulesFlag, join(checkout, "services/cli/src/main.ts"), ...words];
}
