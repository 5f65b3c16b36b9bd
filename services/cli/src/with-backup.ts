// A verified backup as temporary files, for the length of one command, and the flags that choose a moment in it.
import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { fetchSource, type FetchedSource, type Moment, type SourceRequest } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { parseWhen, whenForms } from "@keelson/history";
import type { FlagSpec, FlagValues } from "@keelson/process";
import type { CommandContext } from "./command.ts";
import { type ClusterFlags, findPassphraseFile } from "./own-passphrase.ts";

/** /tmp is often in memory, and a snapshot may have gigabytes. */
const onDisk = "/var/tmp";

export const momentFlags = {
  to: {
    kind: "string",
    default: undefined,
    help: "of a continuous backup: a revision, a time (UTC unless it has a zone), a time ago or a tag (default: the latest)",
  },
  timeline: {
    kind: "string",
    default: undefined,
    help: "of a continuous backup: the timeline, as keelson backup list shows it (default: the one that --to falls in)",
  },
} as const satisfies FlagSpec;

export const skipHistoryFlag = {
  "skip-history": {
    kind: "bool",
    default: false,
    help: "of a continuous backup: restore the state without the history before it, which is faster",
  },
} as const satisfies FlagSpec;

/** For commands that need no cluster. */
export const passphraseOfFlag = {
  "data-dir": {
    kind: "string",
    default: undefined,
    help: "data directory of the cluster whose passphrase is used if none is given (default: that of this host's cluster)",
  },
} as const satisfies FlagSpec;

export type BackupRequest = {
  readonly location: string;
  readonly values: SourceRequest["values"] &
    ClusterFlags &
    Partial<FlagValues<typeof momentFlags & typeof skipHistoryFlag>>;
  readonly env: CommandContext["env"];
  /** Where the files are written; a temporary directory by default. */
  readonly directory?: string;
};

export async function withBackup<T>(request: BackupRequest, use: (backup: FetchedSource) => Promise<T>): Promise<T> {
  exitOnSignal();
  const backup = await fetchSource(sourceRequestOf(request), scratchDirectoryOf(request));
  try {
    return await use(backup);
  } finally {
    backup.dispose();
  }
}

/** Exiting runs the cleanup that removes the plaintext; being killed by the signal would not. */
export function exitOnSignal(): void {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => process.exit(1));
}

export function sourceRequestOf({ location, values, env }: BackupRequest): SourceRequest {
  const moment = values.to === undefined ? undefined : momentOf(values.to);
  const own = env["KEELSON_BACKUP_PASSPHRASE"] === undefined ? findPassphraseFile(values) : undefined;
  const withPassphrase = { ...values, "passphrase-file": values["passphrase-file"] ?? own };
  return {
    location,
    values: withPassphrase,
    env,
    moment,
    timeline: values.timeline,
    skipHistory: values["skip-history"],
  };
}

export function scratchDirectoryOf({ directory, env }: BackupRequest): string {
  return directory ?? (env["TMPDIR"] === undefined && existsSync(onDisk) ? onDisk : tmpdir());
}

/** For a command's output: which state a continuous backup gives, and how far back its history goes. */
export function describePoint({
  revision,
  timeMs,
  timeline,
  historyAfter,
}: NonNullable<FetchedSource["point"]>): string {
  const history = historyAfter < revision ? `with the history from revision ${historyAfter + 1}` : "without history";
  return `revision ${revision} of timeline ${timeline}, from ${new Date(timeMs).toISOString()}, ${history}`;
}

function momentOf(text: string): Moment {
  const when = parseWhen(text, Date.now());
  if (when === undefined) throw new AppError("cli.usage", `--to ${JSON.stringify(text)} is not ${whenForms}`);
  return when.kind === "time" ? { kind: "time", timeMs: when.lastMs } : when;
}
