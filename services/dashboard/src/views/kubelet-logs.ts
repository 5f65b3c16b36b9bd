// Logs as `kubectl logs` gets them, for a cluster without a log store: one stream for each container, merged by time.
import { setTimeout as sleep } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { controllerReference, fieldAt, type JsonObject, objectAt, objectsAt, textAt } from "@keelson/api";
import { messageOf } from "@keelson/base";
import { ApiError, hasStatus, type Query, withQuery } from "@keelson/control";
import { pathSegment, type Target } from "../cluster/kinds.ts";
import { invalidInput } from "../cluster/unavailable.ts";
import type { User } from "../cluster/user.ts";
import { selectorText } from "../describe/detail.ts";
import { detailObjectsMax, logPageLines, logStreamsMax } from "../limits.ts";
import type { Context } from "../operation.ts";
import type { LogBatch, LogLine, LogParameters } from "./logs.ts";

/** One run of a container. */
type Source = Record<"namespace" | "pod" | "container" | "id", string> & { readonly isRunning: boolean };

type Reading = { readonly user: User; readonly signal: AbortSignal; readonly parameters: LogParameters };

const relistMs = 3_000;

/** Starts from the beginning whenever a container starts or goes, or the stream of a running one ends. */
export async function fromKubelets(
  { user, signal, emit }: Context<LogBatch>,
  parameters: LogParameters,
): Promise<void> {
  while (!signal.aborted) {
    const round = new AbortController();
    const reading = { user, parameters, signal: AbortSignal.any([signal, round.signal]) };
    const all = await sourcesOf(reading);
    const sources = all.slice(0, logStreamsMax);
    const pages = await Promise.all(sources.map((source) => lastPageOf(reading, source)));
    const lines = pages.flatMap((page) => page.lines).sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0));
    const notes = pages.flatMap((page) => page.notes);
    if (all.length > sources.length)
      notes.push(noteOf(`only ${sources.length} of ${all.length} containers are shown: choose a workload or a pod`));
    await emit({ lines: [...lines.slice(-logPageLines), ...notes], isFirst: true, source: "kubelets" });
    if (parameters.before !== "") return;
    const follow = async (source: Source, after: string): Promise<void> => {
      for await (const batch of linesOf(reading, source, { follow: true, sinceTime: after.replace(/\.\d+/, "") })) {
        const fresh = batch.filter((line) => line.time > after && matches(line, parameters));
        if (fresh.length > 0) await emit({ lines: fresh, isFirst: false, source: "kubelets" });
      }
      await sleep(relistMs);
    };
    const streams = pages.flatMap(({ source, lastTime, notes: own }) =>
      source.isRunning && own.length === 0 ? [follow(source, lastTime)] : [],
    );
    const retries = notes.some(({ pod }) => pod !== "") ? [sleep(3 * relistMs)] : [];
    await Promise.race([...streams, ...retries, untilChanged(reading, all)]).finally(() => round.abort());
  }
}

async function untilChanged(reading: Reading, sources: readonly Source[]): Promise<void> {
  do await sleep(relistMs, undefined, { signal: reading.signal });
  while (JSON.stringify(await sourcesOf(reading)) === JSON.stringify(sources));
}

type LastPage = { source: Source; lines: LogLine[]; notes: LogLine[]; lastTime: string };

/** A kubelet can neither search nor end at a time, so for those the whole log is read. One that fails leaves a note. */
async function lastPageOf(reading: Reading, source: Source): Promise<LastPage> {
  const { search, before } = reading.parameters;
  const page: LastPage = { source, lines: [], notes: [], lastTime: "" };
  try {
    for await (const batch of linesOf(reading, source, search + before === "" ? { tailLines: logPageLines } : {})) {
      page.lines = [...page.lines, ...batch.filter((line) => matches(line, reading.parameters))].slice(-logPageLines);
      page.lastTime = batch.at(-1)?.time ?? page.lastTime;
    }
  } catch (error) {
    if (!(error instanceof ApiError) || hasStatus(error, 401, 403)) throw error;
    page.notes.push({
      ...noteOf(`its log cannot be read: ${messageOf(error)}`),
      pod: source.pod,
      container: source.container,
    });
  }
  return page;
}

async function* linesOf(
  { user, signal }: Reading,
  source: Source,
  query: Query,
): AsyncGenerator<readonly LogLine[], void> {
  const { namespace, pod, container } = source;
  const path = `/api/v1/namespaces/${pathSegment(namespace)}/pods/${pathSegment(pod)}/log`;
  const accept = "application/json, */*";
  for await (const batch of user.api.lines(withQuery(path, { ...query, container, timestamps: true }), signal, {
    accept,
  }))
    yield batch.flatMap((line): readonly LogLine[] => {
      const [, time, text = ""] = /^(\d{4}-\S+) (.*)$/s.exec(line) ?? [];
      return time === undefined
        ? []
        : [{ time, pod, container, stream: "stdout", text: stripVTControlCharacters(text) }];
    });
}

function matches({ time, text }: LogLine, { search, before }: LogParameters): boolean {
  return (before === "" || time < before) && text.toLowerCase().includes(search.toLowerCase());
}

function noteOf(text: string): LogLine {
  return { time: "", pod: "", container: "", stream: "note", text };
}

/** The containers that have started at least once. */
async function sourcesOf({ user, parameters: { target, namespace, container } }: Reading): Promise<readonly Source[]> {
  return (await podsOf(user, target, namespace)).flatMap((pod) =>
    ["containerStatuses", "initContainerStatuses"]
      .flatMap((list) => objectsAt(pod, "status", list))
      .map((status) => ({
        namespace: textAt(pod, "metadata", "namespace"),
        pod: textAt(pod, "metadata", "name"),
        container: textAt(status, "name"),
        id: textAt(status, "containerID"),
        isRunning: fieldAt(status, "state", "running") !== undefined,
      }))
      .filter((source) => source.id !== "" && (container === "" || source.container === container)),
  );
}

async function podsOf(user: User, target: Target | undefined, within: string): Promise<readonly JsonObject[]> {
  const list = async (labelSelector: string): Promise<readonly JsonObject[]> => {
    const path = `/api/v1/namespaces/${pathSegment(target?.namespace ?? within)}/pods`;
    return objectsAt(await user.api.get(path, { labelSelector, limit: detailObjectsMax }), "items");
  };
  if (target === undefined) return list("");
  const object = await user.object(target, undefined);
  if (object === undefined)
    throw new ApiError({ code: 404, body: { message: "it has been deleted, and this cluster has no log store" } });
  if (target.resource === "pods") return [object];
  if (target.resource === "cronjobs.batch")
    return (await list("job-name")).filter(
      (pod) => textAt(controllerReference(pod), "name").replace(/-\d+$/, "") === target.name,
    );
  const selector = objectAt(object, "spec", "selector");
  const text = selectorText(target.resource === "replicationcontrollers" ? { matchLabels: selector } : selector);
  if (text === "") throw invalidInput("it has no selector by which to find its pods");
  return list(text);
}
