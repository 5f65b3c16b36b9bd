// `keelson logs`: the stored logs of a pod, a workload or a namespace, merged by time.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";
import { hasStatus, linesOf, withQuery } from "@keelson/control";
import { parseMoment } from "@keelson/history";
import { logTimeOf, tailLinesMax, toLogTime } from "@keelson/logs";
import type { Connection } from "../history/connection.ts";
import { historyCommand, namespaceFlag, onlyObject } from "../history/history-command.ts";
import { requireKnown } from "../history/known-names.ts";
import type { Output, Span } from "../history/output.ts";

type Origin = Record<"time" | "pod" | "uid" | "container", string> & { readonly restart: number };
type Logged = Origin & ({ readonly type: "line"; readonly text: string } | { readonly type: "dropped"; count: number });
type LogEvent = Logged | { readonly type: "warning" | "error"; message: string } | { readonly type: "live" | "end" };
type Parameters = Readonly<Record<string, string | undefined>>;

/** Following gives up after five minutes without a connection. */
const attemptsMax = 300;
const retryMs = 1_000;
/** Following resumes this long before the newest line, because nodes do not deliver in step. */
const overlapMs = 60_000;

const kindsByAlias: Readonly<Record<string, string>> = {
  po: "pod",
  deploy: "deployment",
  rs: "replicaset",
  sts: "statefulset",
  ds: "daemonset",
  cj: "cronjob",
  rc: "replicationcontroller",
};

export const logsCommand = historyCommand({
  name: "logs",
  summary: "read and search container logs, also of pods that are gone",
  usage: "[POD | KIND/NAME]",
  description: "Merges the logs of a pod, a workload such as deploy/web, or the whole namespace, oldest first.",
  flags: {
    ...namespaceFlag,
    selector: { kind: "string", default: undefined, help: "only pods with these labels (-l)" },
    container: { kind: "string", default: undefined, help: "only this container (-c)" },
    since: { kind: "string", default: undefined, help: "only lines from WHEN, such as 2h or 20:40:05" },
    until: { kind: "string", default: undefined, help: "only lines before WHEN" },
    grep: { kind: "string", default: undefined, help: "only lines that match this RE2 pattern" },
    tail: { kind: "int", default: -1, min: -1, max: tailLinesMax, help: "only the last lines; -1 for all" },
    follow: { kind: "bool", default: false, help: "keep printing new lines, also of new pods (-f)" },
    timestamps: { kind: "bool", default: false, help: "print the time of each line" },
  },
  args: [0, 2],
  run: async ({ values, args, connection, output }) => {
    const namespace = values.namespace ?? connection.namespace;
    const object = onlyObject(args);
    const parameters = {
      ...subjectOf(object),
      labelSelector: values.selector,
      container: values.container,
      since: await timeOf(connection, values.since),
      until: await timeOf(connection, values.until),
      grep: values.grep,
      tail: values.tail < 0 ? undefined : String(values.tail),
      follow: values.follow ? "true" : undefined,
    };
    let isEmpty = true;
    for await (const event of (values.follow ? follow : read)(connection, namespace, parameters)) {
      if (event.type === "warning") output.hint(event.message);
      if (event.type !== "line" && event.type !== "dropped") continue;
      isEmpty = false;
      print(output, event, values.timestamps);
    }
    if (!isEmpty) return 0;
    await requireKnown(connection, {
      object: object === "" || object.includes("/") ? object : `pod/${object}`,
      namespace,
    });
    output.hint(`no stored logs match in the namespace ${namespace}`);
    return 0;
  },
});

function subjectOf(object: string): Parameters {
  if (!object.includes("/")) return { pod: object };
  const [spelled = "", name = ""] = object.split(/\/(.*)/s);
  const [word = ""] = spelled.toLowerCase().split(".");
  const known = Object.entries(kindsByAlias).find(([alias, kind]) => word === alias || word === `${kind}s`);
  const kind = known?.[1] ?? (word === "jobs" ? "job" : word);
  if (name === "" || /^(svc|services?)$/.test(kind))
    throw new AppError("cli.usage", "name a pod, or the workload that owns pods, such as deploy/web; or use -l");
  return kind === "pod" ? { pod: name } : { workload: `${kind}/${name}` };
}

/** A time is not resolved by the history, because logs can be older than it. */
async function timeOf(connection: Connection, when: string | undefined): Promise<string | undefined> {
  if (when === undefined) return undefined;
  const exact = toLogTime(when);
  if (exact !== undefined) return exact;
  const timeMs =
    parseMoment(when, Date.now()) ??
    (await connection.get<{ atMs?: number }>(`revisions/${await connection.revisionOf(when)}`)).atMs;
  return logTimeOf(timeMs ?? 0);
}

function print(output: Output, event: Logged, hasTimestamps: boolean): void {
  if (output.isJson) return output.json(event);
  const time: Span[] = hasTimestamps ? [["dim", `${event.time} `]] : [];
  const body: Span =
    event.type === "line"
      ? event.text.replace(/\r$/, "").replaceAll("\t", "    ")
      : ["yellow", `[${event.count} lines were dropped: the pod exceeded its log rate limit]`];
  output.line(...time, ["cyan", `${event.pod}/${event.container}`], " ", body);
}

/** One request. An answer that is incomplete throws a retryable AppError. */
async function* read(connection: Connection, namespace: string, parameters: Parameters): AsyncGenerator<LogEvent> {
  const target = withQuery(`/apis/logs.keelson.io/v1/namespaces/${encodeURIComponent(namespace)}/lines`, parameters);
  const response = await connection.api.stream(target).catch((error: unknown) => {
    if (!hasStatus(error, 404)) throw error;
    throw new AppError("cli.logs", "this API server has no logs API: use kubectl logs");
  });
  for await (const line of linesOf(response.body)) {
    const event = JSON.parse(line) as LogEvent;
    if (event.type === "end") return;
    if (event.type === "error") throw new AppError("cli.logs", event.message, { retryable: true });
    yield event;
  }
  throw new AppError("cli.logs", "the connection ended before the log did", { retryable: true });
}

/** Reconnects without repeating a line. Ends only with an error. */
async function* follow(connection: Connection, namespace: string, first: Parameters): AsyncGenerator<LogEvent> {
  const reached = new Map<string, string>();
  // Lines that `tail` left out must not appear after a reconnection.
  let earliest = first["tail"] === undefined ? (first["since"] ?? "") : undefined;
  let parameters = first;
  let isLive = false;
  for (let failures = 0; ; await sleep(retryMs)) {
    try {
      for await (const event of read(connection, namespace, parameters)) {
        failures = 0;
        isLive ||= event.type === "live";
        if (event.type === "live") earliest ??= logTimeOf(Date.now());
        if (event.type === "line" || event.type === "dropped") {
          const run = `${event.uid}/${event.container}/${event.restart}`;
          if (event.time <= (reached.get(run) ?? "")) continue;
          reached.set(run, event.time);
          earliest ??= event.time;
        }
        yield event;
      }
    } catch (error) {
      if (!isLive || !(error instanceof AppError) || !error.retryable || ++failures >= attemptsMax) throw error;
    }
    const newest = [...reached.values()].sort().at(-1);
    const resumed = newest === undefined ? "" : logTimeOf(Date.parse(newest) - overlapMs);
    for (const [run, time] of reached) if (time < resumed) reached.delete(run);
    parameters = { ...first, tail: undefined, since: resumed > (earliest ?? "") ? resumed : earliest };
  }
}
