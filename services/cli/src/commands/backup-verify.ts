// `keelson backup verify`: reads every byte of a backup, restores each of its ranges into a scratch directory, and offers only
// what has worked. It needs no cluster, and changes nothing at the location.
import {
  backupSourceFlags,
  fetchContinuous,
  type FetchedSource,
  findContinuous,
  type Moment,
  type Verification,
  verifyFiles,
} from "@keelson/backup";
import { AppError } from "@keelson/base";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { usageError } from "../arguments.ts";
import type { Command } from "../command.ts";
import { printable } from "../history/output.ts";
import { asText, timelineLines } from "../render-timelines.ts";
import { checkRestoredCluster, type ClusterCheck, entriesOf } from "../restored-cluster.ts";
import { withScratchMember } from "../scratch-member.ts";
import {
  type BackupRequest,
  exitOnSignal,
  momentFlags,
  passphraseOfFlag,
  scratchDirectoryOf,
  sourceRequestOf,
  withBackup,
} from "../with-backup.ts";
import { skipHashCheckFlag } from "./snapshot.ts";

const flags = {
  ...backupSourceFlags,
  ...passphraseOfFlag,
  ...momentFlags,
  ...skipHashCheckFlag,
  json: { kind: "bool", default: false, help: "print one JSON object" },
} as const satisfies FlagSpec;

type TestRestore = {
  readonly backup: string;
  readonly revision: number;
  readonly keys: number;
  /** Whether it carries the CAs and the other keys, which a restore on new machines needs. */
  readonly hasClusterKeys: boolean;
};

/** A restore into a temporary directory, and whether a cluster could start from it. */
type Outcome = ClusterCheck & { readonly restored: TestRestore | undefined };

type Report = Partial<Verification> & Outcome;

const notProved = "not proved: ";

export const backupVerifyCommand: Command = {
  name: "backup verify",
  summary: "prove that a backup can be restored, and show to when",
  help: `keelson backup verify BACKUP: read and check a whole backup, restore it into a temporary directory, and print what can be restored.
BACKUP is a file, an S3 object, or a directory or S3 prefix: of single backups the newest is checked, of a continuous backup every
file and every range. The exit code is 1 if a file is missing, truncated, damaged or foreign, if a restore fails, or if the restored
cluster could not start or read its Secrets.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const [location, ...more] = parsed.positional;
    if (location === undefined || more.length > 0) throw usageError("specify one backup");
    const report = await verify({ location, values: parsed.values, env: context.env });
    const isOk = report.problems.length === 0;
    context.out(
      parsed.values.json ? `${JSON.stringify({ ok: isOk, ...report })}\n` : asText(linesOf(report).map(printable)),
    );
    for (const problem of report.problems) context.problem(printable(problem));
    return isOk ? 0 : 1;
  },
};

async function verify(request: BackupRequest): Promise<Report> {
  const source = sourceRequestOf(request);
  const continuous = await findContinuous(source);
  if (continuous === undefined) return withBackup(request, (backup) => tryRestore(backup, request));
  exitOnSignal();
  const outcomes = new Map<string, Outcome>();
  const { repository, files } = continuous;
  const restore = async (moment: Moment, timeline: string | undefined, listing = files): Promise<Outcome> => {
    const backup = await fetchContinuous(
      { repository, files: listing },
      { moment, timeline, skipHistory: true },
      scratchDirectoryOf(request),
    );
    try {
      const key = `${backup.point?.baseFile} ${backup.point?.revision}`;
      const tried = (moment.kind === "latest" ? outcomes.get(key) : undefined) ?? (await tryRestore(backup, request));
      outcomes.set(key, tried);
      return { ...tried, unknown: [...tried.unknown, ...backup.warnings.filter(isAboutProof)] };
    } finally {
      backup.dispose();
    }
  };
  const unknown = new Set<string>();
  const verification = await verifyFiles(repository, files, source.timeline, async (timeline, revision, listing) => {
    const tried = await restore({ kind: "revision", revision }, timeline, listing);
    for (const text of tried.unknown) unknown.add(text);
    if (tried.problems.length > 0) throw new AppError("backup.incomplete", tried.problems.join("; "));
  });
  const last = await restore(source.moment ?? { kind: "latest" }, source.timeline).catch((error: unknown) => {
    if (!(error instanceof AppError)) throw error;
    return { restored: undefined, proved: [], unknown: [], problems: [`the restore failed: ${error.message}`] };
  });
  // The latest revision ends a range, so its failure has been reported with that range already.
  const isNew = (problem: string): boolean =>
    !verification.problems.some((reported) => reported.includes(problem.replace(/^the restore failed: /, "")));
  return {
    ...verification,
    ...last,
    problems: [...verification.problems, ...last.problems.filter(isNew)],
    unknown: [...new Set([...unknown, ...last.unknown])],
  };
}

/** A restore's other warnings name files, which are among the problems. */
function isAboutProof(warning: string): boolean {
  return warning.startsWith(notProved);
}

function tryRestore(backup: FetchedSource, request: BackupRequest): Promise<Outcome> {
  return withScratchMember(backup, request, async (state) => ({
    restored: {
      backup: backup.name,
      revision: state.revision,
      keys: state.sizes().keys,
      hasClusterKeys: backup.manifest !== undefined && backup.manifest.isLocal !== true,
    },
    ...(await checkRestoredCluster(backup.manifest, entriesOf(state))),
  }));
}

function linesOf({ files, timelines = [], restored, proved, unknown, problems }: Report): readonly string[] {
  const lines = timelines.flatMap((timeline) => [
    ...timelineLines(timeline),
    ...timeline.gaps.map((gap) => `  gap: ${gap}`),
    ...Object.entries(timeline.tags).map(([name, revision]) => `  tag ${name}: revision ${revision}`),
  ]);
  if (files !== undefined) lines.unshift(`${files} files are intact`);
  if (restored !== undefined) {
    const { backup, revision, keys, hasClusterKeys } = restored;
    const carries = `${hasClusterKeys ? "with" : "without"} the cluster's CAs`;
    const outcome = problems.length === 0 ? "worked" : "gave";
    lines.push(`a test restore of ${backup} ${outcome}: revision ${revision}, ${keys} keys, ${carries}`);
  }
  return [...lines, ...proved, ...unknown.map((text) => (isAboutProof(text) ? text : notProved + text))];
}
