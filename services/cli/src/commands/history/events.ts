// `keelson events`: searches the Events of the whole history.
import type { PastEvent } from "@keelson/history";
import { fileFlag, historyCommand, scopeFlags, scopeOf, onlyObject } from "../../history/history-command.ts";
import { requireKnown } from "../../history/known-names.ts";
import type { Span } from "../../history/output.ts";
import { printLimits } from "../../history/recording-limits.ts";
import { formatTime } from "../../history/render.ts";

export const eventsCommand = historyCommand({
  name: "events",
  summary: "search Events, also those that have expired",
  usage: "[KIND[/NAME]]",
  description: "kubectl shows Events for an hour. This lists them, newest first, for as long as the history is kept.",
  flags: {
    ...scopeFlags,
    ...fileFlag,
    since: { kind: "string", default: undefined, help: "only Events after WHEN" },
    until: { kind: "string", default: undefined, help: "only Events up to WHEN" },
    grep: {
      kind: "string",
      default: undefined,
      help: "only Events with this text in their type, reason, object or message, in any case",
    },
    limit: { kind: "int", default: 50, min: 0, help: "the most Events to list; 0 for all" },
  },
  args: [0, 2],
  run: async ({ values, args, connection, output }) => {
    const parameters = {
      ...scopeOf(connection, onlyObject(args), values),
      since: values.since === undefined ? undefined : await connection.revisionOf(values.since, { start: true }),
      until: await connection.revisionOf(values.until ?? "now"),
      text: values.grep,
      limit: values.limit === 0 ? 500 : values.limit + 1,
    };
    const events: PastEvent[] = [];
    let hasMore = false;
    for await (const event of connection.items<PastEvent>("events", parameters)) {
      hasMore = values.limit > 0 && events.length === values.limit;
      if (hasMore) break;
      events.push(event);
    }
    if (events.length === 0) await requireKnown(connection, parameters);
    await printLimits(connection, output, { ...parameters, resources: ["events"] });
    const rows = events.map(({ atMs, type, reason, namespace, object, message, count }): Span[] => [
      ["dim", formatTime(atMs)],
      type === "Warning" ? ["red", type] : type,
      reason,
      namespace,
      ["cyan", object],
      count > 1 ? `${message} (x${count})` : message,
    ]);
    if (output.isJson) output.json({ events, hasMore });
    else if (rows.length === 0) output.hint("no Events");
    else output.table([["TIME", "TYPE", "REASON", "NAMESPACE", "OBJECT", "MESSAGE"], ...rows]);
    if (hasMore) output.hint("more Events precede these: use --limit 0");
    return 0;
  },
});
