// The read-only resources of the history API. docs/reference/history-api.md describes their parameters.
import { parseSelector, type Selector } from "@keelson/api";
import {
  blame,
  diff,
  log,
  type LogQuery,
  type Range,
  records,
  searchEvents,
  show,
  state,
  withContents,
  withheldWarning,
} from "@keelson/history";
import { planUndoCommand, planUndoTo, requireCurrent } from "@keelson/undo";
import { problemsOf, why } from "@keelson/why";
import { badParameter, type HistoryRequest } from "./history-request.ts";

export type Query = (request: HistoryRequest) => Promise<object>;

/** By verb and resource. */
export const queries: ReadonlyMap<string, Query> = new Map<string, Query>([
  ["list changes", warned(listChanges)],
  ["get changes", warned(showChange)],
  ["get revisions", getRevision],
  ["list diffs", listDiffs],
  ["list blames", warned(getBlame)],
  ["list explanations", warned(explain)],
  ["list diagnoses", warned(diagnose)],
  ["list undoplans", planUndo],
  ["list events", warned(listEvents)],
  ["list states", listState],
  ["list records", listRecords],
]);

/** These queries answer with what the caller may read. The others are refused if a part is withheld. */
function warned(query: Query): Query {
  return async (request) => {
    const answer = await query(request);
    if (request.reader.lastWithheld === 0) return answer;
    request.context.warnings.push(withheldWarning);
    return { ...answer, warning: withheldWarning };
  };
}

/** `revision` is the end of the range. Pass it as `until` with the continue token, or as `since` to a watch. */
function listBody(items: readonly object[], revision: number, token: number | string | undefined): object {
  return { metadata: { resourceVersion: String(revision), continue: token === undefined ? "" : String(token) }, items };
}

/** The part of the range that is left after the page that returned the continue token. */
function rest(request: HistoryRequest, range: Range, isOldestFirst: boolean): Range {
  const last = request.number("continue");
  if (last === undefined) return range;
  return isOldestFirst ? { ...range, after: last } : { ...range, until: last - 1 };
}

export async function logQueryOf(request: HistoryRequest, range?: Range): Promise<LogQuery> {
  return {
    ...(await request.scope()),
    ...(range ?? (await request.range())),
    by: request.text("by"),
    selector: selectorOf(request.text("labelSelector")),
    isAll: request.flag("all"),
    hasPatch: request.flag("patch"),
    isOldestFirst: request.flag("reverse"),
    limit: request.limit,
  };
}

function selectorOf(text: string): Selector | undefined {
  const parsed = text === "" ? undefined : parseSelector(text);
  if (parsed?.ok === false) throw badParameter(parsed.message);
  return parsed?.selector;
}

async function listChanges(request: HistoryRequest): Promise<object> {
  const query = await logQueryOf(request);
  const { items, last } = await log(request.reader, { ...query, ...rest(request, query, query.isOldestFirst) });
  return listBody(items, query.until, last);
}

async function showChange(request: HistoryRequest): Promise<object> {
  return show(await request.readerUntil(), await request.revision(request.context.info.name));
}

async function getBlame(request: HistoryRequest): Promise<object> {
  return blame(await request.readerUntil(), await request.object(), { hasStatus: request.flag("all") });
}

async function explain(request: HistoryRequest): Promise<object> {
  return why(await request.readerUntil(), await request.object(), request.text("field"));
}

async function diagnose(request: HistoryRequest): Promise<object> {
  return problemsOf(await request.readerUntil(), await request.object(), request.text("said"));
}

async function getRevision(request: HistoryRequest): Promise<object> {
  const { index } = request.reader;
  const named = await request.revision(request.context.info.name, { isStart: request.flag("start") });
  const revision = Math.max(named, request.flag("all") ? await firstWholeRevision(request) : 0);
  const { recording } = request;
  // The history of a recording begins with a state, which may not have changed yet.
  const oldest = { revision: index.compacted + (recording && index.isWhole ? 0 : 1), atMs: index.oldestTimeMs };
  const atMs = index.backward(revision).next().value?.timeMs;
  return { revision, atMs, oldest, latest: index.revision, gaps: recording?.gaps };
}

/** The revision from which on nothing of the request's kind or object is withheld; 0 if none is known. */
async function firstWholeRevision(request: HistoryRequest): Promise<number> {
  const { object } = await request.scope();
  if (object === undefined) throw badParameter("all needs an object");
  const since = await request.reader.readableSince(object);
  return since === Infinity ? 0 : Math.min(since, request.reader.index.revision);
}

async function listDiffs(request: HistoryRequest): Promise<object> {
  if (request.text("since") === "") throw badParameter("since is required");
  const { after: from, until: to } = await request.range();
  const { items, next } = await diff(request.reader, {
    ...withContents(await request.scope()),
    after: Math.min(from, to),
    until: Math.max(from, to),
    isReversed: from > to,
    isAll: request.flag("all"),
    start: request.number("continue") ?? 0,
    limit: request.limit,
  });
  return listBody(items, to, next);
}

async function planUndo(request: HistoryRequest): Promise<object> {
  const [revision, to] = [request.number("revision"), request.text("to")];
  if ((revision === undefined) === (to === "")) throw badParameter("specify either revision, or object and to");
  const options = { mayDeleteData: request.flag("deleteData") };
  const plan =
    revision === undefined
      ? await planUndoTo(request.reader, await request.object(), await request.revision(to), options)
      : await planUndoCommand(request.reader, revision, options);
  if (request.recording !== undefined) requireCurrent(request.recording, plan);
  return plan;
}

async function listEvents(request: HistoryRequest): Promise<object> {
  const range = await request.range();
  const query = { ...(await request.scope()), ...rest(request, range, false) };
  const { items, last } = await searchEvents(request.reader, {
    ...query,
    text: request.text("text"),
    limit: request.limit,
  });
  return listBody(items, range.until, last);
}

async function listState(request: HistoryRequest): Promise<object> {
  const { object: resource, namespace } = await request.scope();
  if (resource !== undefined && resource.name !== "") throw badParameter("object must be a kind, without a name");
  const { until: revision } = await request.range();
  const { items, last } = await state(request.reader, {
    revision,
    resource,
    namespace,
    after: request.text("continue"),
    limit: request.limit,
  });
  return listBody(items, revision, last);
}

async function listRecords(request: HistoryRequest): Promise<object> {
  const range = await request.range();
  const query = { ...(await request.scope()), ...rest(request, range, true), limit: request.limit };
  const { items, last } = await records(request.reader, query);
  return listBody(items, range.until, last);
}
