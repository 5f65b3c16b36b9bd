// `--recording`: reaches a recording through its recorder, or opens its directory if no recorder runs.
import { setTimeout as sleep } from "node:timers/promises";
import { readTextFile } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import type { ClientConfig } from "@keelson/control";
import type { RecordingStatus } from "@keelson/history";
import { requireSameCluster, type SavedRecording, stoppedStatus } from "@keelson/recorder";
import { keepAllFlags } from "../history/private-member.ts";
import { type OwnerAccess, RecordingDirectory } from "./directory.ts";
import { createRecordingWorld, serveRecording } from "./serve.ts";
import { readClusterIdentity, requireOwnRecording } from "./shared-identity.ts";

export type OpenedRecording = AsyncDisposable & {
  /** Call it again after a failure: a recorder that has restarted has another address. */
  readonly load: () => ClientConfig;
};

const startWaitMs = 120_000;
const pollMs = 100;

export function isShared(location: string): boolean {
  return /^https?:\/\//i.test(location);
}

/** The address and CA of a shared recording, to which viewers send their tokens. */
export function sharedAddress(
  location: string,
  caFile: string | undefined,
): { readonly server: string; readonly ca: string | undefined } {
  const url = URL.parse(location);
  if (url === null || !(url.protocol === "https:" || (url.protocol === "http:" && isLoopback(url.hostname))))
    throw new AppError(
      "cli.usage",
      "--recording must be an https URL, or one of loopback, because your token is sent to it",
    );
  return { server: url.href.replace(/\/+$/, ""), ca: caFile === undefined ? undefined : readTextFile(caFile) };
}

export function isLoopback(host: string): boolean {
  return /^(?:127(?:\.\d{1,3}){3}|localhost|\[::1\])$/.test(host);
}

export type RecordingLocation = {
  readonly location: string;
  readonly caFile: string | undefined;
  /** The user has chosen the cluster with a flag. */
  readonly isNamed?: boolean;
};

const none = { certificate: undefined, key: undefined, ca: undefined };

/** `loadCluster` gives the token for a shared recording. */
export async function openRecording(
  { location, caFile, isNamed = false }: RecordingLocation,
  loadCluster: () => ClientConfig,
): Promise<OpenedRecording> {
  if (isShared(location)) return openShared(sharedAddress(location, caFile), { loadCluster, isNamed });
  if (caFile !== undefined) throw new AppError("cli.usage", "--recording-ca-file needs the URL of a shared recording");
  const directory = new RecordingDirectory(location);
  const saved = directory.read();
  if (saved === undefined)
    throw new AppError("record.invalid", `${directory.path} is not a recording: start one with keelson record`);
  await using cleanup = new AsyncDisposableStack();
  const first = await accessTo(directory, cleanup);
  const namespace = saved.namespace ?? saved.cluster.namespace?.name;
  const load = (): ClientConfig => {
    const { url, token } = directory.access() ?? first;
    return { ...none, servers: [url], token, namespace };
  };
  const kept = cleanup.move();
  return { load, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

async function openShared(
  { server, ca }: ReturnType<typeof sharedAddress>,
  { loadCluster, isNamed }: { readonly loadCluster: () => ClientConfig; readonly isNamed: boolean },
): Promise<OpenedRecording> {
  const recorder = { ...none, servers: [server], ca, token: undefined, namespace: undefined };
  const cluster = loadCluster();
  if (cluster.impersonation !== undefined)
    throw new AppError(
      "cli.usage",
      "a shared recording checks your own permissions, and this context impersonates a user",
    );
  const withTokenOf = ({ token, namespace, servers }: ClientConfig): ClientConfig => {
    if (servers[0] !== cluster.servers[0])
      throw new AppError("record.other-cluster", `the kubeconfig now names ${servers[0]}, so its token is not sent`);
    if (token !== undefined) return { ...recorder, token, namespace };
    throw new AppError(
      "cli.usage",
      "a shared recording checks your permissions with your bearer token, and this context has none",
    );
  };
  withTokenOf(cluster);
  await requireOwnRecording({ recorder, cluster, isNamed });
  const load = (): ClientConfig => ({
    ...withTokenOf(loadCluster()),
    get token() {
      return withTokenOf(loadCluster()).token;
    },
    renew: () => cluster.renew?.() ?? false,
  });
  return { load, [Symbol.asyncDispose]: async () => undefined };
}

async function accessTo(directory: RecordingDirectory, cleanup: AsyncDisposableStack): Promise<OwnerAccess> {
  for (const endMs = performance.now() + startWaitMs; ; await sleep(pollMs)) {
    try {
      await directory.lock();
      return await serveStopped(directory, cleanup);
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== "dir.locked" || performance.now() > endMs) throw error;
    }
    const access = directory.access();
    if (access !== undefined) return access;
  }
}

async function serveStopped(directory: RecordingDirectory, cleanup: AsyncDisposableStack): Promise<OwnerAccess> {
  const saved: SavedRecording | undefined = directory.read();
  if (saved?.start === undefined)
    throw new AppError("record.invalid", `the recorder of ${directory.path} stopped before it had listed the cluster`);
  const { store } = await directory.startStore(keepAllFlags, cleanup);
  const status = stoppedStatus(saved);
  const source = { store, status: () => status, announcements: undefined, sharedWith: undefined };
  return serveRecording(await createRecordingWorld(cleanup), { ...source, directory }, cleanup);
}

/** Throws AppError `record.other-cluster`, or that of a cluster that does not answer. */
export async function requireRecordedCluster(
  config: ClientConfig,
  { cluster }: RecordingStatus,
  location: string,
): Promise<void> {
  requireSameCluster(cluster, await readClusterIdentity(config, cluster.namespace?.name), isShared(location));
}
