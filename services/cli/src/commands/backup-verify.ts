// `keelson backup verify`: reads every byte of a backup, restores it into a scratch directory, and says what can be
// restored. It needs no cluster, and changes nothing at the location.
import { backupSourceFlags, findContinuous, type Verification, verifyFiles } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import type { Command } from "../command.ts";
import { printable } from "../history/output.ts";
import { asText, timelineLines } from "../render-timelines.ts";
import { withScratchMember } from "../scratch-member.ts";
import { type BackupRequest, momentFlags, sourceRequestOf, withBackup } from "../with-backup.ts";
import { skipHashCheckFlag, usage } from "./snapshot.ts";

const flags = {
  ...backupSourceFlags,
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

type Report = Partial<Verification> & Pick<Verification, "problems"> & { readonly restored: TestRestore | undefined };

export const backupVerifyCommand: Command = {
  name: "backup verify",
  summary: "prove that a backup can be restored, and show to when",
  help: `keelson backup verify BACKUP: read and check a whole backup, restore it into a temporary directory, and print what can be restored.
BACKUP is a file, an S3 object, or a directory or S3 prefix: of single backups the newest is checked, of a continuous backup every
file. The exit code is 1 if a file is missing, truncated, damaged or foreign, or the restore fails.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw usage(parsed.problems);
    const [location, ...more] = parsed.positional;
    if (location === undefined || more.length > 0) throw usage(["specify one backup"]);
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
  const continuous = await findContinuous(sourceRequestOf(request));
  if (continuous === undefined) return { problems: [], restored: await tryRestore(request) };
  const verification = await verifyFiles(continuous.repository, continuous.files, request.values.timeline);
  try {
    return { ...verification, restored: await tryRestore(request) };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return {
      ...verification,
      problems: [...verification.problems, `the restore failed: ${error.message}`],
      restored: undefined,
    };
  }
}

function tryRestore(request: BackupRequest): Promise<TestRestore> {
  return withBackup(request, (backup) =>
    withScratchMember(backup, request, async (state) => ({
      backup: backup.name,
      revision: state.revision,
      keys: state.sizes().keys,
      hasClusterKeys: backup.manifest !== undefined,
    })),
  );
}

function linesOf({ files, timelines = [], restored }: Report): readonly string[] {
  const lines = timelines.flatMap((timeline) => [
    ...timelineLines(timeline),
    ...timeline.gaps.map((gap) => `  gap: ${gap}`),
    ...Object.entries(timeline.tags).map(([name, revision]) => `  tag ${name}: revision ${revision}`),
  ]);
  if (files !== undefined) lines.unshift(`${files} files are intact`);
  if (restored === undefined) return lines;
  const { backup, revision, keys, hasClusterKeys } = restored;
  const carries = `${hasClusterKeys ? "with" : "without"} the cluster's CAs`;
  return [...lines, `a test restore of ${backup} worked: revision ${revision}, ${keys} keys, ${carries}`];
}
