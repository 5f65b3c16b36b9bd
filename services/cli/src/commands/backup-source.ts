// The running cluster as the source of a backup: its snapshot, its identity, and on a machine its keys.
import { existsSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { createGrpcClient } from "@keelson/adapters/grpc";
import type { ArchiveOptions, BackupManifest, BackupOrigin } from "@keelson/backup";
import { roleNames } from "@keelson/lifecycle";
import { AppError, messageOf } from "@keelson/base";
import { loadSettings, type MachineFiles, machineFiles, machineManifest, type MachineSettings } from "@keelson/machine";
import type { RpcChannel, TlsMaterial } from "@keelson/ports";
import { askControl, type ClusterReport, layoutOf } from "@keelson/supervisor";
import { etcdserverpb } from "@keelson/wire";
import { memberForBackup } from "./tools.ts";

const snapshotLimitMs = 3_600_000;
const callLimitMs = 30_000;

export type Machine = { readonly files: MachineFiles; readonly settings: MachineSettings };

export type BackupSource = {
  /** Undefined for a local cluster. */
  readonly machine: Machine | undefined;
  /** Aborted by SIGINT, SIGTERM and SIGHUP, so that a backup can remove its partial output. */
  readonly signal: AbortSignal;
  snapshot(): AsyncIterable<Uint8Array>;
  origin(kind: BackupOrigin["kind"]): Promise<BackupOrigin>;
  /** Undefined without a passphrase. */
  archive(passphrase: string | undefined): Promise<ArchiveOptions | undefined>;
};

/** Undefined unless `dataDir` is a machine's. Throws AppError `cli.usage` on one that is no control plane. */
export function controlPlaneOf(dataDir: string): Machine | undefined {
  return machineOf(dataDir, ["control-plane"]);
}

function machineOf(dataDir: string, roles: readonly MachineSettings["role"][]): Machine | undefined {
  const files = machineFiles(resolve(dataDir, "../../.."));
  if (files.layout.dataDir !== resolve(dataDir) || !existsSync(files.settings)) return undefined;
  const settings = loadSettings(files.settings);
  if (roles.includes(settings.role)) return { files, settings };
  throw new AppError(
    "cli.usage",
    `${settings.name} is a ${roleNames[settings.role]}; run this on a control-plane machine`,
  );
}

/** With `isSnapshotOnly` no keys are needed, so a store-only machine will do. It may be the last one that has the data. */
export async function withBackupSource<T>(
  dataDir: string,
  use: (source: BackupSource) => Promise<T>,
  { isSnapshotOnly = false } = {},
): Promise<T> {
  const machine = isSnapshotOnly ? machineOf(dataDir, ["control-plane", "store"]) : controlPlaneOf(dataDir);
  const report = (await askControl(layoutOf(resolve(dataDir)).controlSocket, "GET", "/cluster")) as ClusterReport;
  const channel = createGrpcClient().connect(memberForBackup(report).replace(/^https?:\/\//, ""), tlsOf(report.store));
  const interruption = new AbortController();
  const interrupt = (): void => {
    interruption.abort(new AppError("backup.interrupted", "the backup was interrupted; run it again"));
    channel.close();
  };
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  for (const name of signals) process.once(name, interrupt);
  try {
    return await use({
      machine,
      signal: interruption.signal,
      snapshot: () => snapshotOf(channel),
      origin: async (kind) => ({ ...(await identityOf(machine, channel)), kind, now: new Date() }),
      archive: async (passphrase) => {
        if (passphrase === undefined) return undefined;
        return { passphrase, manifest: machine && (await manifestOf(machine, channel)) };
      },
    });
  } catch (error) {
    interruption.signal.throwIfAborted();
    throw error;
  } finally {
    for (const name of signals) process.off(name, interrupt);
    channel.close();
  }
}

export async function manifestOf({ files, settings }: Machine, channel: RpcChannel): Promise<BackupManifest> {
  const { members } = await listMembers(channel);
  return machineManifest(files, settings, members.flatMap(({ peerURLs }) => peerURLs.slice(0, 1)).map(hostOfUrl));
}

async function* snapshotOf(channel: RpcChannel): AsyncGenerator<Uint8Array> {
  try {
    const stream = channel.stream(etcdserverpb.Maintenance.Snapshot, { timeoutMs: snapshotLimitMs });
    stream.send({});
    stream.end();
    for await (const { blob } of stream.responses) yield blob;
  } catch (error) {
    throw storeFailure(error);
  }
}

async function identityOf(
  machine: Machine | undefined,
  channel: RpcChannel,
): Promise<Pick<BackupOrigin, "clusterId" | "generation" | "machine">> {
  if (machine === undefined)
    return { clusterId: String((await listMembers(channel)).header?.clusterId), generation: 0, machine: hostname() };
  const { cluster, name } = machine.settings;
  return { clusterId: cluster.id ?? cluster.storeToken, generation: cluster.generation ?? 0, machine: name };
}

async function listMembers(channel: RpcChannel): Promise<etcdserverpb.MemberListResponse> {
  try {
    return await channel.unary(etcdserverpb.Cluster.MemberList, {}, { timeoutMs: callLimitMs });
  } catch (error) {
    throw storeFailure(error);
  }
}

function hostOfUrl(url: string): string {
  return new URL(url).hostname.replace(/^\[|\]$/g, "");
}

function storeFailure(cause: unknown): AppError {
  return new AppError("backup.no-store", `the store failed: ${messageOf(cause)}; see keelson status`, { cause });
}

/** Undefined for a store that serves without TLS. */
function tlsOf({ ca, cert, key }: ClusterReport["store"]): TlsMaterial | undefined {
  const pem = (path: string | undefined): string => (path === undefined ? "" : readFileSync(path, "utf8"));
  return ca === undefined ? undefined : { ca: pem(ca), certificate: pem(cert), key: pem(key) };
}
