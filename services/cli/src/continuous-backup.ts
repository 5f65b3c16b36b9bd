// What `keelson backup continuous` and `keelson store backup` share: their flags, the checks of a location, and running
// the backup in this process.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClock } from "@keelson/adapters/node";
import {
  backupSourceFlags,
  bucketWarnings,
  ContinuousBackup,
  type ContinuousBackupOptions,
  type ContinuousSettings,
  type ContinuousStatus,
  ensureDirectory,
  keepMsMin,
  openRepository,
  parseLocation,
  probeStorage,
  processLimits,
  readPassphrase,
  requireOwnLocation,
  type StoreLog,
} from "@keelson/backup";
import { createScope, type FlagSpec, type FlagValues } from "@keelson/process";
import { usageError } from "./arguments.ts";
import type { CommandContext } from "./command.ts";

export const continuousFlags = {
  to: { kind: "string", default: undefined, help: "a directory, or s3://BUCKET/PREFIX" },
  keep: {
    kind: "duration",
    hasDays: true,
    default: 30 * 24 * 3_600_000,
    help: "how far back a restore can go, such as 7d or 36h",
  },
  "claim-location": {
    kind: "bool",
    default: false,
    help: "use a location that holds the backup of another cluster, which this one replaces",
  },
  "take-over": { kind: "bool", default: false, help: "older name of --claim-location" },
  ...backupSourceFlags,
} as const satisfies FlagSpec;

export function claimsLocation(values: FlagValues<typeof continuousFlags>): boolean {
  return values["claim-location"] || values["take-over"];
}

const idWait = { tries: 100, everyMs: 100 };

/** `ownPassphrase` is called if the user has given none. Throws AppError `cli.usage` or `backup.*`. */
export function settingsOf(
  values: FlagValues<typeof continuousFlags>,
  env: CommandContext["env"],
  ownPassphrase?: () => string | undefined,
): ContinuousSettings {
  if (values.to === undefined) throw usageError("specify the location with --to");
  if (values.keep < keepMsMin) throw usageError("--keep must be a duration of at least 1h, such as 30d");
  const location = parseLocation(values.to, values, env);
  const passphrase = readPassphrase(values["passphrase-file"], env) ?? ownPassphrase?.();
  if (passphrase === undefined)
    throw usageError("a continuous backup is always encrypted: give --passphrase-file or KEELSON_BACKUP_PASSPHRASE");
  return { location, passphrase, keepMs: values.keep };
}

/** Proves that the store can be read, and that the location works and is this store's. Resolves with warnings. */
export async function checkLocation(
  settings: ContinuousSettings,
  log: StoreLog,
  isTakeover: boolean,
): Promise<readonly string[]> {
  // A store that has just started draws its ID within moments.
  for (let left = idWait.tries; left > 0; left--) {
    const { lineage } = await log.read({ linearizable: true });
    if (lineage !== undefined) break;
    await sleep(idWait.everyMs);
  }
  ensureDirectory(settings.location);
  const repository = openRepository(settings);
  await probeStorage(repository.storage);
  await requireOwnLocation(repository, log, { isTakeover });
  return bucketWarnings(settings.location, settings.keepMs);
}

/** Seven random hexadecimal digits, which tell a shipper's files from those of others. */
export function newShipperId(): string {
  return randomBytes(4).toString("hex").slice(1);
}

export type RunOptions = Pick<
  ContinuousBackupOptions,
  "log" | "manifest" | "mayStandBy" | "isTakeover" | "expectsFiles"
> & {
  /** Called every second. */
  readonly onStatus: (status: ContinuousStatus) => void;
  /** Ends the backup, as SIGTERM does. */
  readonly ended?: Promise<unknown>;
};

/** Resolves after a signal, once the last revisions are shipped or a few seconds have passed. */
export async function runContinuousBackup(settings: ContinuousSettings, options: RunOptions): Promise<void> {
  const clock = createNodeClock();
  const end = Promise.withResolvers<unknown>();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, end.resolve);
  const scope = createScope("backup", { clock, onFailure: (_, error) => end.reject(error) });
  const backup = new ContinuousBackup({
    ...options,
    repository: openRepository(settings),
    keepMs: settings.keepMs,
    delaysHeartbeats: settings.location.kind === "s3",
    id: newShipperId(),
    checkCluster: async (manifest, entries) => {
      const { checkRestoredCluster } = await import("./restored-cluster.ts");
      return (await checkRestoredCluster(manifest, entries)).problems;
    },
    clock,
  });
  backup.start(scope);
  const reporter = setInterval(() => options.onStatus(backup.status()), processLimits.statusMs);
  try {
    await Promise.race([end.promise, options.ended ?? end.promise]);
  } finally {
    clearInterval(reporter);
    await Promise.race([scope.stop(), sleep(processLimits.stopMs, undefined, { ref: false })]);
  }
}
