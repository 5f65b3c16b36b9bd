// The running cluster as the source of a backup: its snapshot, its identity and its keys.
import { existsSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { productVersion } from "@keelson/adapters/node";
import type { BackupContents, BackupManifest, BackupOrigin } from "@keelson/backup";
import { roleNames } from "@keelson/lifecycle";
import { AppError, messageOf, text, utf8 } from "@keelson/base";
import { keyringFileName, type Progress, progressKey } from "@keelson/components/encryption";
import { loadSettings, type MachineFiles, machineFiles, machineManifest, type MachineSettings } from "@keelson/machine";
import type { RpcChannel, TlsMaterial } from "@keelson/ports";
import type { FlagSpec } from "@keelson/process";
import { askControl, type ClusterReport, layoutOf } from "@keelson/supervisor";
import { etcdserverpb } from "@keelson/wire";
import { memberForBackup } from "./tools.ts";

const snapshotLimitMs = 3_600_000;
const callLimitMs = 30_000;

export type Machine = { readonly files: MachineFiles; readonly settings: MachineSettings };

export const plainFlag = {
  plain: {
    kind: "bool",
    default: false,
    help: "save an etcd snapshot, which is not encrypted and has none of the cluster's keys",
  },
} as const satisfies FlagSpec;

export type BackupSource = {
  readonly dataDir: string;
  /** Undefined for a local cluster. */
  readonly machine: Machine | undefined;
  /** Aborted by SIGINT, SIGTERM and SIGHUP, so that a backup can remove its partial output. */
  readonly signal: AbortSignal;
  origin(kind: BackupOrigin["kind"]): Promise<BackupOrigin>;
  /** Begins a snapshot of about `bytes`. Without a passphrase the backup is that snapshot alone. */
  contents(passphrase: string | undefined): Promise<BackupContents & { readonly bytes: number }>;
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
      dataDir: resolve(dataDir),
      machine,
      signal: interruption.signal,
      origin: async (kind) => ({ ...(await identityOf(machine, channel)), kind, now: new Date() }),
      contents: async (passphrase) => {
        const begun = await beginSnapshot(channel);
        if (passphrase === undefined) return { ...begun, archive: undefined };
        // The keys are read after the snapshot has begun, so they include one that a rotation has just added.
        const manifest = await (machine === undefined
          ? localManifest(resolve(dataDir), channel)
          : manifestOf(machine, channel));
        return { ...begun, archive: { passphrase, manifest } };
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

/** Throws AppError `backup.file-error` if the keys of the Secrets are lost: such a backup would replace those that have them. */
export async function manifestOf({ files, settings }: Machine, channel: RpcChannel): Promise<BackupManifest> {
  const { members } = await listMembers(channel);
  await requireKeys(files.pki(keyringFileName), channel);
  return machineManifest(files, settings, members.flatMap(({ peerURLs }) => peerURLs.slice(0, 1)).map(hostOfUrl));
}

/** A local cluster's CAs and settings belong to its host, so its backup carries only the keys of its Secrets. Throws like `manifestOf`. */
export async function localManifest(dataDir: string, channel: RpcChannel): Promise<BackupManifest> {
  const keyring = layoutOf(dataDir).pki(keyringFileName);
  await requireKeys(keyring, channel);
  const pki = existsSync(keyring) ? { [keyringFileName]: readFileSync(keyring, "utf8") } : {};
  return {
    createdAt: new Date().toISOString(),
    version: productVersion,
    isLocal: true,
    cluster: {},
    controlPlanes: [],
    pki,
  };
}

export function noPassphraseYet(): AppError {
  return new AppError(
    "backup.no-passphrase",
    "the cluster gets its own passphrase when all its machines are upgraded; until then, give one with --passphrase-file",
  );
}

/** What the owner of a plain snapshot must know, for stderr. */
export function plainNote({ dataDir, machine }: Pick<BackupSource, "dataDir" | "machine">): string {
  if (machine?.settings.role === "store")
    return "note: this machine has none of the cluster's keys, so neither has the snapshot; restore it on a machine that has them\n";
  const keyring = (machine?.files ?? layoutOf(dataDir)).pki(keyringFileName);
  const secrets = existsSync(keyring)
    ? `its Secrets can be read only with ${keyring}`
    : "anyone who has it can read its Secrets";
  return `note: a plain snapshot is not encrypted, and does not carry the cluster's keys; ${secrets}\n`;
}

async function beginSnapshot(channel: RpcChannel): Promise<{ snapshot: AsyncIterable<Uint8Array>; bytes: number }> {
  const responses = snapshotResponses(channel);
  const first = await responses.next();
  if (first.done === true) throw storeFailure("it sent an empty snapshot");
  const { blob, remainingBytes } = first.value;
  async function* snapshot(): AsyncGenerator<Uint8Array> {
    yield blob;
    for await (const response of responses) yield response.blob;
  }
  return { snapshot: snapshot(), bytes: blob.length + Number(remainingBytes) };
}

async function* snapshotResponses(channel: RpcChannel): AsyncGenerator<etcdserverpb.SnapshotResponse> {
  try {
    const stream = channel.stream(etcdserverpb.Maintenance.Snapshot, { timeoutMs: snapshotLimitMs });
    stream.send({});
    stream.end();
    yield* stream.responses;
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

async function requireKeys(keyring: string, channel: RpcChannel): Promise<void> {
  if (!existsSync(keyring) && (await hasEncryptedSecrets(channel)))
    throw new AppError("backup.file-error", `${keyring}, which the backup must carry, is missing`);
}

async function hasEncryptedSecrets(channel: RpcChannel): Promise<boolean> {
  try {
    const { kvs } = await channel.unary(etcdserverpb.KV.Range, { key: utf8(progressKey) }, { timeoutMs: callLimitMs });
    return kvs.some(({ value }) => (JSON.parse(text(value)) as Progress).rewrittenWith !== undefined);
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
