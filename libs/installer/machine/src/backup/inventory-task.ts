// A control plane's part in `keelson forget`. It publishes which backups and safety copies it has, and removes the safety
// copies that an erasure names. It never removes a backup.
import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { type BackupLocation, listBackups, openStorage } from "@keelson/backup";
import { AppError, equalBytes, prefixEnd, text, utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { backupInventoriesPrefix, type BackupInventory, type BackupPlace, erasuresPrefix } from "@keelson/wire";
import { etcdserverpb, removalOf, rolloutCopyName, type SafetyCopy } from "@keelson/wire";
import type { MachineFiles } from "../files.ts";
import { repeat } from "../repeat.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { OwnMember } from "../store/own-member.ts";
import { storeCall } from "../store/store-access.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { defaultBackupDirectory } from "./default-schedule.ts";
import { withScheduleStore } from "./schedule-store.ts";

const { KV } = etcdserverpb;
const inventoryEveryMs = 5_000;
/** The newest backups of one location that the inventory names. */
const namedBackupsMax = 500;
/** The schedule, its runs and the continuous backup's settings are below this. */
const backupKeys = utf8("/keelson/backup/");

export function keepBackupInventory(context: AgentContext): RunningTask | undefined {
  const { files, settings } = context;
  if (settings.role !== "control-plane") return undefined;
  const member = new OwnMember(files, settings.address);
  const key = utf8(backupInventoriesPrefix + settings.name);
  // A listing of S3 costs money, so it is repeated only after a backup's run or a change of the settings.
  let listed: { readonly revisions: string; readonly backups: readonly BackupPlace[] } | undefined;
  const step = async (channel: RpcChannel, signal: AbortSignal): Promise<void> => {
    const lastErasure = await lastErasureOf(channel);
    for (const copy of removableCopiesOf(files, settings.name))
      if (await isRemovalAsked(channel, copy)) rmSync(copy.path, { recursive: true, force: true });
    const { kvs } = await channel.unary(
      KV.Range,
      { key: backupKeys, rangeEnd: prefixEnd(backupKeys), serializable: true },
      storeCall,
    );
    const others = kvs.filter((kv) => !text(kv.key).startsWith(backupInventoriesPrefix));
    const revisions = others.map(({ modRevision }) => modRevision).join();
    if (listed?.revisions !== revisions) listed = { revisions, backups: await configuredBackups(context, signal) };
    const own = await placeOf({ kind: "local", path: defaultBackupDirectory(files) }, settings.name, signal);
    const configured = listed.backups.filter(({ location }) => location !== own.location);
    const backups = [own, ...configured, supersededStores(files, settings.name)];
    const inventory: BackupInventory = { lastErasure, safetyCopies: safetyCopiesOf(files, settings.name), backups };
    const value = utf8(JSON.stringify(inventory));
    const isPublished = kvs.some((kv) => equalBytes(kv.key, key) && equalBytes(kv.value, value));
    if (!isPublished) await channel.unary(KV.Put, { key, value }, storeCall);
  };
  const task = repeat("list this machine's backups for keelson forget", async (signal) => {
    await member.call((channel) => step(channel, signal));
    return { againMs: inventoryEveryMs };
  });
  return {
    warnings: task.warnings,
    stop: async () => {
      await task.stop();
      member.close();
    },
  };
}

/** What a rollout and a restore leave behind. */
export function safetyCopiesOf(files: MachineFiles, machine: string): readonly SafetyCopy[] {
  const { dataDir } = files.layout;
  const below = (folder: string, pattern: RegExp): readonly string[] =>
    (existsSync(folder) ? readdirSync(folder) : [])
      .filter((name) => pattern.test(name))
      .map((name) => join(folder, name));
  const folders = below(dataDir, /^before-keelson-/);
  const paths = [join(dataDir, rolloutCopyName), ...below(defaultBackupDirectory(files), /^before-restore-.*\.enc$/)];
  return [...paths, ...folders].flatMap((path) => {
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats === undefined ? [] : { machine, path, atMs: Math.round(stats.mtimeMs) };
  });
}

/** A restore that is under way still needs its folder to roll back. */
export function removableCopiesOf(files: MachineFiles, machine: string): readonly SafetyCopy[] {
  const copies = safetyCopiesOf(files, machine);
  // Read after the listing: a restore records its operation before it moves the store.
  const checkpoint = loadSettings(files.settings).operation?.checkpoint;
  return copies.filter(({ path }) => basename(path) !== checkpoint);
}

/** The reset of a superseded control plane has saved its store, which may have writes that the cluster lacks. */
function supersededStores({ root }: MachineFiles, machine: string): BackupPlace {
  const location = join(root, "var/lib/keelson-superseded");
  const files = (existsSync(location) ? readdirSync(location) : [])
    .filter((name) => name.endsWith(".backup"))
    .map((name) => ({ name, atMs: Math.round(statSync(join(location, name)).mtimeMs) }));
  return { kind: "single", location, machine, files };
}

async function lastErasureOf(channel: RpcChannel): Promise<number> {
  const key = utf8(erasuresPrefix);
  const newestFirst = { sortTarget: etcdserverpb.SortTarget.MOD, sortOrder: etcdserverpb.SortOrder.DESCEND };
  const { kvs } = await channel.unary(
    KV.Range,
    { key, rangeEnd: prefixEnd(key), ...newestFirst, limit: 1, keysOnly: true, serializable: true },
    storeCall,
  );
  return kvs[0]?.modRevision ?? 0;
}

async function isRemovalAsked(channel: RpcChannel, copy: SafetyCopy): Promise<boolean> {
  const { key, replacement } = removalOf(copy);
  const { kvs } = await channel.unary(KV.Range, { key: utf8(erasuresPrefix + key) }, storeCall);
  return kvs.some(({ value }) => equalBytes(value, replacement));
}

async function configuredBackups(
  { files, settings }: AgentContext,
  signal: AbortSignal,
): Promise<readonly BackupPlace[]> {
  const [schedule, continuous] = await withScheduleStore(files, settings.address, (store) =>
    Promise.all([store.read().catch(unlessUnreadable), store.readContinuous().catch(unlessUnreadable)]),
  );
  return [
    ...(schedule === undefined ? [] : [await placeOf(schedule.location, settings.name, signal)]),
    ...(continuous === undefined
      ? []
      : [{ kind: "continuous" as const, ...nameOf(continuous.location, settings.name) }]),
  ];
}

/** Settings that a restore has left unreadable run no backup, and the backup's own task reports them. */
function unlessUnreadable(error: unknown): undefined {
  if (!(error instanceof AppError && error.code === "backup.schedule-unreadable")) throw error;
}

async function placeOf(location: BackupLocation, machine: string, signal: AbortSignal): Promise<BackupPlace> {
  const place = { kind: "single" as const, ...nameOf(location, machine) };
  if (location.kind === "local" && !existsSync(location.path)) return { ...place, files: [] };
  try {
    const backups = (await listBackups(openStorage(location, signal))).slice(-namedBackupsMax);
    return { ...place, files: backups.map(({ file, time }) => ({ name: file, atMs: msOfTimeTag(time) })) };
  } catch (error) {
    if (error instanceof AppError) return place;
    throw error;
  }
}

function nameOf(location: BackupLocation, machine: string): Pick<BackupPlace, "location" | "machine"> {
  return location.kind === "local"
    ? { location: location.path, machine }
    : { location: openStorage(location).locate(""), machine: "" };
}

/** Of `20260131T235959Z`. */
function msOfTimeTag(tag: string): number {
  return Date.parse(tag.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)/, "$1-$2-$3:$4:"));
}
