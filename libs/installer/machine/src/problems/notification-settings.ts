// The settings of `keelson notify`, as a key of the store outside /registry, which no Kubernetes client can read. The URLs are
// credentials, so the value is sealed with a key that only control planes have.
import { readFileSync } from "node:fs";
import { AppError, text, utf8 } from "@keelson/base";
import type { NotificationSettings } from "@keelson/components/problems";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { open, seal, sealingKey } from "../api/sealed.ts";
import type { MachineFiles } from "../files.ts";
import { natsSeedFile } from "../pki/shared-keys.ts";
import { storeAccess, storeCall, withQuorum } from "../store/store-access.ts";

const { KV } = etcdserverpb;

export const settingsKey = "/keelson/problems/notifications";
/** The key is derived from the seed of the NATS system user, as for the backup schedule: an encrypted backup carries it. */
const keyPurpose = "notifications";
/** `Compare.CompareTarget.MOD` */
const modRevisionTarget = 2;

/** Undefined if this machine lacks the key, as after a restore without the cluster's keys. */
export function openSettings(files: MachineFiles, sealed: string): NotificationSettings | undefined {
  try {
    return JSON.parse(open(sealed, sealingKey(ownSeed(files), keyPurpose))) as NotificationSettings;
  } catch {
    return undefined;
  }
}

/**
 * Replaces the settings with what `change` makes of them, and returns the result. Throws AppError `machine.no-store`, or
 * `notify.conflict` if another command was faster.
 */
export function changeNotificationSettings(
  files: MachineFiles,
  address: string,
  change: (current: NotificationSettings | undefined) => NotificationSettings | undefined,
): Promise<NotificationSettings | undefined> {
  return withQuorum(storeAccess(files, [address]), async (channel) => {
    const { current, revision } = await readSettings(files, channel);
    const next = change(current);
    if (next === current && next !== undefined) return next;
    const value = next && sealed(next, ownSeed(files));
    if (await replaceKey(channel, { key: settingsKey, value, revision })) return next;
    throw new AppError("notify.conflict", "the settings were changed concurrently; check them and try again");
  });
}

/** Throws AppError `machine.no-store`. */
export function readNotificationSettings(
  files: MachineFiles,
  address: string,
): Promise<NotificationSettings | undefined> {
  return withQuorum(storeAccess(files, [address]), async (channel) => (await readSettings(files, channel)).current);
}

/** Call before the seed is replaced. Settings that cannot be opened were sealed again by another control plane. */
export async function sealSettingsAgain(files: MachineFiles, channel: RpcChannel, newSeed: string): Promise<void> {
  const { current, revision } = await readSettings(files, channel);
  if (current === undefined) return;
  if (await replaceKey(channel, { key: settingsKey, value: sealed(current, newSeed), revision })) return;
  throw new AppError("notify.conflict", "the settings of keelson notify were changed concurrently", {
    retryable: true,
  });
}

/** Writes or deletes a key if it is still at `revision`, which is 0 for one that does not exist. Returns the store's new revision. */
export async function replaceKey(
  channel: RpcChannel,
  change: { readonly key: string; readonly value: string | undefined; readonly revision: number },
  options: { readonly timeoutMs: number } = storeCall,
): Promise<number | undefined> {
  const key = utf8(change.key);
  const compare = [{ key, target: modRevisionTarget, modRevision: change.revision }];
  const request =
    change.value === undefined ? { requestDeleteRange: { key } } : { requestPut: { key, value: utf8(change.value) } };
  const { succeeded, header } = await channel.unary(KV.Txn, { compare, success: [request] }, options);
  return succeeded ? header?.revision : undefined;
}

async function readSettings(
  files: MachineFiles,
  channel: RpcChannel,
): Promise<{ readonly current: NotificationSettings | undefined; readonly revision: number }> {
  const [entry] = (await channel.unary(KV.Range, { key: utf8(settingsKey) }, storeCall)).kvs;
  return { current: entry && openSettings(files, text(entry.value)), revision: entry?.modRevision ?? 0 };
}

function sealed(settings: NotificationSettings, seed: string): string {
  return seal(Buffer.from(JSON.stringify(settings)), sealingKey(seed, keyPurpose));
}

function ownSeed(files: MachineFiles): string {
  return readFileSync(files.pki(natsSeedFile("system")), "utf8");
}
