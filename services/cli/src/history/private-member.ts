// A store member for the length of one command. It listens only on Unix sockets in a directory that nobody else can enter,
// and ends with this process, however that ends.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { gcTuningVariable, type MemorySettings, memorySettings } from "@keelson/adapters/memory";
import { createNodeClock } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { type Flags, ownProcess, render } from "@keelson/components";
import { createEtcdClient, type EtcdClient } from "@keelson/etcd-client";
import type { Logger } from "@keelson/ports";
import { ensureBundles } from "@keelson/supervisor";

export type PrivateMemberOptions = {
  readonly name: string;
  readonly dataDir: string;
  /** Holds the sockets, so its path must be short. */
  readonly socketDir: string;
  readonly flags: Flags;
  /** Default: those of any store member. */
  readonly memory?: MemorySettings;
  /** The error if it does not start, given the end of its log. */
  readonly failure: (log: string) => AppError;
};

export type PrivateMember = {
  readonly store: EtcdClient;
  /** Resolves with the end of its log. */
  readonly exited: Promise<string>;
};

/** It keeps all that it has, however old. */
export const keepAllFlags: Flags = {
  archive: true,
  "archive-retention": 0,
  "archive-bytes": 0,
  "archive-secret-retention": 0,
  "archive-heartbeat-retention": 0,
};

const readyMs = 120_000;
const pollMs = 50;
/** Of the member's log, for an error message. */
const logLengthMax = 2_000;
const silent: Logger = { log: () => undefined, with: () => silent };
/** The member's standard input closes when this process is killed. */
const endWithParent = "--import=data:text/javascript,process.stdin.on('end',()=>process.exit(1)).resume()";

export function peerUrlIn(socketDir: string): string {
  return socketUrl(socketDir, "p");
}

/** Node.js has named pipes in place of Unix sockets on Windows. Only their owner and administrators can write to them. */
function socketUrl(socketDir: string, name: string): string {
  if (process.platform !== "win32") return `unix://${socketDir}/${name}`;
  return `unix:\\\\.\\pipe\\${basename(socketDir)}-${name}`;
}

/** `cleanup` kills it. Every write that it has acknowledged is on disk. */
export async function startPrivateMember(
  options: PrivateMemberOptions,
  cleanup: AsyncDisposableStack,
): Promise<PrivateMember> {
  await ensureBundles();
  const clientUrl = socketUrl(options.socketDir, "c");
  const { command, args, env } = memberProcess(options, clientUrl);
  // Detached, so that Ctrl-C does not stop it before this process has finished its writes.
  const child = spawn(command, args, {
    env: { ...env, [gcTuningVariable]: process.env[gcTuningVariable] },
    stdio: ["pipe", "ignore", "pipe"],
    detached: true,
  });
  let log = "";
  child.stderr.on("data", (chunk: Buffer) => (log = (log + String(chunk)).slice(-logLengthMax)));
  const exited = once(child, "close").then(() => log.trim());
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
    throw options.failure(log.trim());
  return { store, exited };
}

function memberProcess(
  { name, dataDir, socketDir, flags: own, memory = memorySettings.store }: PrivateMemberOptions,
  clientUrl: string,
): ReturnType<typeof ownProcess> {
  const peerUrl = peerUrlIn(socketDir);
  const flags = render({
    name,
    "data-dir": dataDir,
    "listen-client-urls": clientUrl,
    "advertise-client-urls": clientUrl,
    "listen-peer-urls": peerUrl,
    "initial-advertise-peer-urls": peerUrl,
    "initial-cluster": `${name}=${peerUrl}`,
    ...own,
  });
  const home = { layout: { dataDir, log: () => "" }, otlpEndpoint: undefined };
  const spec = { name, kind: "store", service: "store", stage: 0, address: clientUrl } as const;
  return ownProcess(home, {
    ...spec,
    flags,
    memory,
    nodeFlags: [endWithParent],
    ownHealth: true,
    healthPort: 0,
  });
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
export function deferAlsoAtExit(cleanup: AsyncDisposableStack, release: () => void): void {
  process.prependListener("exit", release);
  cleanup.defer(() => {
    process.off("exit", release);
    release();
  });
}
