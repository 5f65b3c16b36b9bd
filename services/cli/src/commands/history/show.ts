// `keelson show REVISION`: one change with its diff, its causes and its effects.
import { type Change, resourceName, type Shown } from "@keelson/history";
import type { Connection } from "../../history/connection.ts";
import { fileFlag, historyCommand, secretsFlag } from "../../history/history-command.ts";
import type { Output } from "../../history/output.ts";
import { printLimits } from "../../history/recording-limits.ts";
import { printChange, printChanges } from "../../history/render.ts";

const allFlag = {
  all: { kind: "bool", default: false, help: "also show changes that only update counts and conditions" },
} as const;

export const showCommand = historyCommand({
  name: "show",
  summary: "show one change: its diff, its causes and all that followed",
  usage: "REVISION | TIME",
  description: "keelson log prints both. With a time, it shows the last change that log lists up to then.",
  flags: { ...fileFlag, ...secretsFlag, ...allFlag },
  args: [1, 1],
  run: async ({ values, args: [when = ""], connection, output }) => {
    await showRevision(connection, output, { when, isAll: values.all, showSecrets: values["show-secrets"] });
    return 0;
  },
});

export async function showRevision(
  connection: Connection,
  output: Output,
  { when, isAll, showSecrets }: { readonly when: string; readonly isAll: boolean; readonly showSecrets: boolean },
): Promise<void> {
  const shown = await connection.get<Shown>(`changes/${await changeAt(connection, when)}`, { showSecrets });
  const effects = shown.effects.filter(({ isReport }) => isAll || !isReport);
  const involved = [...shown.causes, shown.change, ...shown.effects];
  const revisions = involved.map(({ revision }) => revision);
  await printLimits(connection, output, {
    resources: involved.map(({ ref }) => resourceName(ref)),
    since: Math.min(...revisions) - 1,
    until: Math.max(...revisions) - 1,
  });
  if (output.isJson) return output.json({ ...shown, effects });
  printChange(output, shown.change);
  const section = (title: string, changes: readonly Change[]): void => {
    if (changes.length === 0) return;
    output.line();
    output.line(["bold", title]);
    printChanges(output, changes, { hasMs: true });
  };
  section("Caused by:", shown.causes);
  section("The same command also made:", shown.sameCommand);
  section("What followed:", effects);
  if (shown.isTruncated) output.hint("later effects are left out: run keelson show on one of the last");
}

/** The last revision up to a time is nearly always a Lease or a status, which is not what `log` printed with that time. */
async function changeAt(connection: Connection, when: string): Promise<number> {
  const until = await connection.revisionOf(when);
  if (!when.includes(":")) return until;
  for await (const { revision } of connection.items<Change>("changes", { until, limit: 1 })) return revision;
  return until;
}
