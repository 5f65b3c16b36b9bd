// `keelson export`: writes a piece of the history to a file that the other commands open with --file.
import { type ChangeRecord, isResource, type Retention, type StoredObject } from "@keelson/history";
import { withoutPrivateKeys } from "@keelson/history/redaction";
import { writeExport } from "../../history/export-file.ts";
import { backupFlags, historyCommand, namespaceFlag, recordingFlags } from "../../history/history-command.ts";
import { printLimits } from "../../history/recording-limits.ts";

export const exportCommand = historyCommand({
  name: "export",
  summary: "save a piece of the history as a file that opens without a cluster",
  usage: "[--since WHEN] [--until WHEN] [-o FILE]",
  description: `The file holds the objects at --since and every change after it, except renewals of Leases. The values of Secrets, and private keys, are left out.
Open it with --file in log, show, diff, blame, why, events, replay, at, fork and dashboard.`,
  flags: {
    ...namespaceFlag,
    ...backupFlags,
    ...recordingFlags,
    since: { kind: "string", default: "1h", help: "the revision, time, time ago or tag at which it starts" },
    until: { kind: "string", default: "now", help: "where it ends" },
    output: { kind: "string", default: "history.jsonl.gz", help: "the file to write (-o)" },
  },
  args: [0, 0],
  run: async ({ values, connection, output }) => {
    const { namespace } = values;
    const since = await connection.revisionOf(values.since, { start: true });
    const until = Math.max(since, await connection.revisionOf(values.until));
    await printLimits(connection, output, { since, until });
    const counts = { objects: 0, changes: 0 };
    const isWanted = ({ ref }: Pick<StoredObject, "ref">): boolean =>
      namespace === undefined ||
      ref.namespace === namespace ||
      (isResource(ref, "namespaces") && ref.name === namespace) ||
      isResource(ref, "customresourcedefinitions.apiextensions.k8s.io");
    async function* entries(): AsyncIterable<StoredObject | ChangeRecord> {
      for (const [resource, count, range] of [
        ["states", "objects", { until: since }],
        ["records", "changes", { since, until }],
      ] as const) {
        for await (const entry of connection.items<StoredObject | ChangeRecord>(resource, { ...range, limit: 500 })) {
          if (!isWanted(entry)) continue;
          counts[count]++;
          // An API server of release 0.8 or earlier leaves private keys in.
          yield entry.object === undefined ? entry : { ...entry, object: withoutPrivateKeys(entry.object) };
        }
      }
    }
    const status =
      values.recording === undefined ? undefined : (await connection.get<Retention>("retention")).recording;
    await writeExport(values.output, since, entries(), status);
    if (output.isJson) output.json({ file: values.output, since, until, ...counts });
    else
      output.line(
        `${values.output}: ${counts.objects} objects at revision ${since}, and ${counts.changes} changes up to revision ${until}`,
      );
    return 0;
  },
});
