// `keelson incidents`: what has failed in the cluster, what that did to the workloads, and what is left to do.
import { ApiError, hasStatus } from "@keelson/control";
import { AppError } from "@keelson/base";
import { parseWhen } from "@keelson/history";
import { usageError } from "../../arguments.ts";
import type { Connection } from "../../history/connection.ts";
import { historyCommand } from "../../history/history-command.ts";
import { formatTime } from "../../history/render.ts";

export const incidentsCommand = historyCommand({
  name: "incidents",
  summary: "list what has failed, which workloads were down, and what is left to do",
  usage: "[--since WHEN]",
  description: `The problems that have one cause are one incident. Each has its start and end, the workloads that were down and for how long,
what the cluster did by itself, and what is left to do. The newest comes first, and times are in UTC. It needs permission to list Nodes.`,
  flags: { since: { kind: "string", default: "24h", help: "only incidents that had not ended by WHEN" } },
  args: [0, 0],
  isReport: true,
  run: async ({ values, connection, output }) => {
    const [{ readIncidents }, { incidentLines }] = await Promise.all([
      import("@keelson/why/incidents"),
      import("../../why/render-incidents.ts"),
    ]);
    const nowMs = Date.now();
    const sinceMs = await timeOf(connection, values.since, nowMs);
    const { incidents, knownSinceMs } = await readIncidents(connection, { sinceMs, nowMs }).catch(explainAbsence);
    if (output.isJson) {
      output.json({ sinceMs, knownSinceMs, incidents });
      return 0;
    }
    for (const incident of incidents) {
      for (const line of incidentLines(incident, nowMs)) output.line(...line);
      output.line();
    }
    const count = incidents.length === 1 ? "1 incident" : `${incidents.length || "No"} incidents`;
    const limit = knownSinceMs > sinceMs ? "; the log of problems goes back no further" : "";
    output.line(["bold", `${count} since ${formatTime(Math.max(sinceMs, knownSinceMs))} UTC${limit}.`]);
    output.nameCluster("out");
    return 0;
  },
});

/** A time needs no history, which cannot be read without a quorum. */
async function timeOf(connection: Connection, text: string, nowMs: number): Promise<number> {
  const when = parseWhen(text, nowMs);
  if (when === undefined)
    throw usageError(`--since: ${JSON.stringify(text)} is not a time, a time ago (12h), a revision or a tag`);
  if (when.kind === "time") return when.timeMs;
  return (await connection.get<{ atMs?: number }>(`revisions/${encodeURIComponent(text)}`)).atMs ?? 0;
}

function explainAbsence(error: unknown): never {
  if (!(error instanceof ApiError) || !hasStatus(error, 404)) throw error;
  throw new AppError(
    "cli.history",
    "this cluster keeps no incidents: only one of keelson init or keelson up does, after release 0.8",
  );
}
