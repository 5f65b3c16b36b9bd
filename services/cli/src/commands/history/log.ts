// `keelson log`: lists changes, newest first, or follows them.
import { AppError } from "@keelson/base";
import type { Change } from "@keelson/history";
import { followChanges } from "../../history/follow.ts";
import {
  fileFlag,
  historyCommand,
  scopeFlags,
  scopeOf,
  secretsFlag,
  onlyObject,
} from "../../history/history-command.ts";
import { requireKnown, similarUser } from "../../history/known-names.ts";
import type { Output } from "../../history/output.ts";
import { printLimits } from "../../history/recording-limits.ts";
import { printChange, printChanges, type TableOptions } from "../../history/render.ts";

export const logCommand = historyCommand({
  name: "log",
  summary: "list changes: who made them, when and why",
  usage: "[KIND[/NAME]]",
  description: `Without an argument, it lists what people and their programs changed. For a kind or an object, it also lists what the cluster's
controllers did. WHEN is a revision, a time (2026-01-31T12:00:00Z), a time ago (10m, 2d) or a tag.`,
  flags: {
    ...scopeFlags,
    ...fileFlag,
    ...secretsFlag,
    since: { kind: "string", default: undefined, help: "only changes after WHEN" },
    until: { kind: "string", default: undefined, help: "only changes up to WHEN" },
    by: { kind: "string", default: undefined, help: "only changes by this user" },
    selector: { kind: "string", default: undefined, help: "only objects with these labels (-l)" },
    all: { kind: "bool", default: false, help: "also status updates, Leases, Events and all that controllers did" },
    patch: { kind: "bool", default: false, help: "show each change as a diff (-p)" },
    follow: {
      kind: "bool",
      default: false,
      help: "list oldest first, and wait for more (-f); JSON is one change per line",
    },
    limit: { kind: "int", default: 50, min: 0, help: "the most changes to list; 0 for all" },
  },
  args: [0, 2],
  run: async ({ values, args, connection, output }) => {
    if (values.follow && (values.until ?? values.file ?? values.backup) !== undefined)
      throw new AppError("cli.usage", "--follow cannot be combined with --until, --file or --backup");
    const scope = scopeOf(connection, onlyObject(args), values);
    const { all, patch, limit } = values;
    // The column WHO has the program after the user.
    const by = values.by?.replace(/ \(.*\)$/, "");
    const filter = { ...scope, by, all, patch, labelSelector: values.selector, showSecrets: values["show-secrets"] };
    const since = values.since === undefined ? undefined : await connection.revisionOf(values.since, { start: true });
    const until = await connection.revisionOf(values.until ?? "now");
    const changes: Change[] = [];
    let hasMore = false;
    for await (const change of connection.items<Change>("changes", {
      ...filter,
      since,
      until,
      limit: limit === 0 ? 500 : limit + 1,
    })) {
      hasMore = limit > 0 && changes.length === limit;
      if (hasMore) break;
      changes.push(change);
    }
    await printLimits(connection, output, {
      ...scope,
      since: hasMore ? (changes.at(-1)?.revision ?? 1) - 1 : since,
      until,
    });
    const options = { patch, hasNamespace: scope["namespace"] === undefined };
    if (!values.follow) {
      if (changes.length === 0) await requireKnown(connection, scope);
      const meant = changes.length === 0 && by !== undefined ? await similarUser(connection, by) : undefined;
      if (output.isJson) output.json({ changes, hasMore });
      else print(output, changes, options);
      if (meant !== undefined) output.hint(`no changes by ${by}; did you mean --by ${meant}?`);
      else if (changes.length === 0)
        output.hint(all ? "no changes" : "no changes; --all also lists those of controllers");
      if (hasMore)
        output.hint(`more changes precede these: use --until ${(changes.at(-1)?.revision ?? 0) - 1}, or --limit 0`);
      return 0;
    }
    if (output.isJson) for (const change of changes.toReversed()) output.json(change);
    else print(output, changes.toReversed(), options);
    for await (const change of followChanges(connection, filter, until)) {
      if (output.isJson) output.json(change);
      else if (change.type === "reset")
        output.line(
          `The cluster was restored from a backup, which may have undone changes above. Continuing after revision ${change.revision}.`,
        );
      else print(output, [change], { ...options, isContinued: true });
    }
    return 0;
  },
});

function print(output: Output, changes: readonly Change[], options: TableOptions & { readonly patch: boolean }): void {
  if (!options.patch && changes.length > 0) return printChanges(output, changes, options);
  for (const change of changes) {
    printChange(output, change);
    output.line();
  }
}
