// A store member that serves a backup for the length of one command. It listens only on Unix sockets in a directory that
// nobody else can enter, and its files go when it is closed or this process exits.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock } from "@keelson/adapters/node";
import type { FetchedSource } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { ownProcess, render } from "@keelson/components";
import { createEtcdClient, type EtcdClient } from "@keelson/feeds";
import type { Logger } from "@keelson/ports";
import { ensureBundles } from "@keelson/supervisor";
import { restoreMember } from "../commands/snapshot.ts";

export type BackupMember = AsyncDisposable & {
  readonly store: EtcdClient;
  /** The backup's last revision. */
  readonly revision: number;
};

const name = "backup";
const readyMs = 120_000;
const pollMs = 50;
/** Of the member's log, for an error message. */
const logLengthMax = 2_000;
const silent: Logger = { log: () => undefined, with: () => silent };

/** Throws AppError with a code `backup.*`. */
export async function startBackupMember(backup: FetchedSource, parent: string): Promise<BackupMember> {
  await using cleanup = new AsyncDisposableStack();
  const directory = mkdtempSync(join(parent, "keelson-history-"));
  const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  deferAlsoAtExit(cleanup, remove);
  const [dataDir, clientUrl, peerUrl] = [join(directory, "data"), `unix://${directory}/c`, `unix://${directory}/p`];
  const identity = { name, token: name, initialCluster: [{ peerUrls: [peerUrl] }], advertisePeerUrls: [peerUrl] };
  const revision = await restoreMember(backup, { ...identity, dataDir, bumpRevision: 0 });
  await ensureBundles();
  const { command, args, env } = memberProcess(dataDir, { clientUrl, peerUrl });
  const child = spawn(command, args, { env, stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  child.stderr.on("data", (chunk: Buffer) => (log = (log + String(chunk)).slice(-logLengthMax)));
  const exited = once(child, "close");
  cleanup.defer(async () => void (await exited));
  deferAlsoAtExit(cleanup, () => void child.kill("SIGKILL"));
  const store = createEtcdClient({
    rpcClient: createGrpcClient(),
    endpoints: [clientUrl],
    tls: undefined,
    clock: createNodeClock(),
    telemetry: { logger: silent },
  });
  cleanup.defer(() => store.close());
  if (!(await Promise.race([serves(store, () => child.exitCode === null), exited.then(() => false)])))
    throw new AppError("backup.no-store", `the store that serves ${backup.name} did not start: ${log.trim()}`);
  const kept = cleanup.move();
  return { store, revision, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** It keeps all that the backup has, however old. */
function memberProcess(
  dataDir: string,
  { clientUrl, peerUrl }: Readonly<Record<"clientUrl" | "peerUrl", string>>,
): ReturnType<typeof ownProcess> {
  const flags = render({
    name,
    "data-dir": dataDir,
    "listen-client-urls": clientUrl,
    "advertise-client-urls": clientUrl,
    "listen-peer-urls": peerUrl,
    "initial-advertise-peer-urls": peerUrl,
    "initial-cluster": `${name}=${peerUrl}`,
    archive: true,
    "archive-retention": 0,
    "archive-bytes": 0,
    "archive-secret-retention": 0,
    "archive-heartbeat-retention": 0,
  });
  const home = { layout: { dataDir, log: () => "" }, otlpEndpoint: undefined };
  const own = { name, kind: "store", service: "store", stage: 0, address: clientUrl } as const;
  return ownProcess(home, { ...own, flags, ownHealth: true, healthPort: 0 });
}

async function serves(store: EtcdClient, isAlive: () => boolean): Promise<boolean> {
  for (const endMs = performance.now() + readyMs; isAlive() && performance.now() < endMs; await sleep(pollMs)) {
    try {
      await store.revision();
      return true;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
    }
  }
  return false;
}

/** At an exit, the latest runs first, as in the stack. */
function deferAlsoAtExit(cleanup: AsyncDisposableStack, release: () => void): void {
  process.prependListener("exit", release);
  cleanup.defer(() => {
    process.off("exit", release);
    release();
  });
}
