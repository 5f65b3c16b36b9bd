// keelson.store.v1.History: revisions with their causes and previous values, for the API server's history API.
import { readsAtOnceMax } from "@keelson/archive";
import { AppError, emptyBytes, type Init } from "@keelson/base";
import { etcdErrors, keyRange } from "@keelson/etcd";
import { StepMeter } from "@keelson/mvcc";
import { type RpcCallContext, RpcError, RpcPieces, rpcStatus, unary, type RpcRegistration } from "@keelson/ports";
import { type mvccpb, storepb } from "@keelson/wire";
import { pastState } from "../member/archive/past-state.ts";
import { archiveStatus } from "../member/archive/status.ts";
import { bytesOf, type PagedRevision, RevisionReader } from "../member/revision-reader.ts";
import { toRpcError } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";
import { answerInPages } from "./paged-answer.ts";

const { RevisionsResponse, ScannedRevision, ScanResponse, StoredRevision } = storepb;

/** Revisions in one answer; a revision holds at most what one transaction may write. */
const revisionsMax = 64;
/** The values in one answer with several revisions, whatever the caller allows. */
const revisionsBytesMax = 16 * 1024 * 1024;
/** What an answer counts in the member's memory budget. */
const usualAnswerBytes = 2 * 1024 * 1024;
/** What one range reads, so that it delays other requests by only a few milliseconds. */
const rangeKeysMax = 512;
const rangeBytesMax = 1024 * 1024;
/** The decoded events of a whole step would outlive young collections, which then have to copy them. */
const pagesPerStep = 16;

/** `archive` is undefined when the store has none, or the caller did not ask for it. */
type Sources = Pick<StoreNode, "state" | "archive">;

/** The sources of one call. */
type Call = Sources & { readonly node: StoreNode; readonly context: RpcCallContext };

type FirstPage = { readonly opened: PagedRevision; readonly events: readonly mvccpb.Event[] };

export function historyService(node: StoreNode): RpcRegistration[] {
  const { state, archive, barrier } = node;
  const read = async <T>(context: RpcCallContext, answer: () => Promise<T>, neededRevision = Infinity): Promise<T> => {
    if (state.revision < neededRevision) await barrier.wait();
    await node.admission.awaitRoom(context, usualAnswerBytes);
    try {
      return await answer();
    } catch (error) {
      // A damaged segment, a failing disk or a snapshot. Another member or another attempt can answer.
      throw error instanceof AppError ? new RpcError(rpcStatus.unavailable, error.message) : error;
    }
  };
  const callOf = ({ archived }: { readonly archived: boolean }, context: RpcCallContext): Call => {
    return { state, archive: archived ? archive : undefined, node, context };
  };
  return [
    unary(storepb.History.Revisions, async (request, context) => {
      if (request.revisions.length > revisionsMax)
        throw new RpcError(rpcStatus.invalidArgument, `at most ${revisionsMax} revisions can be requested at once`);
      const needed = request.asOf > 0 ? Math.max(request.asOf, ...request.revisions) : Infinity;
      const call = callOf(request, context);
      const starts = request.revisions.map((revision) => revision - 1);
      return read(context, () => reading(call, starts, (reader) => storedRevisions(call, reader, request)), needed);
    }),
    unary(storepb.History.Scan, (request, context) => read(context, () => scan(callOf(request, context), request))),
    unary(storepb.History.Range, (request, context) => read(context, () => pastRange(node, request))),
    unary(storepb.History.Status, async () => ({
      ...(archive === undefined ? { archivedFrom: Math.max(state.compactedRevision, 0) } : archiveStatus(archive)),
      lineageId: state.lineage.id,
    })),
  ];
}

/** The oldest revision whose state can be read. Throws if the state at `wanted` is older and may still be fetched. */
function readableFrom({ state, archive }: Sources, wanted: number): number {
  const from = archive?.readableFrom ?? Math.max(state.compactedRevision, 0);
  if (wanted < from && archive?.isIncomplete === true)
    throw new RpcError(rpcStatus.unavailable, `this member is still fetching the history up to revision ${from}`);
  return from;
}

/** Runs `use` with a reader of the revisions after `starts`. A result in pieces goes on reading, and releases it itself. */
async function reading<T>(
  { state, archive }: Sources,
  starts: readonly number[],
  use: (reader: RevisionReader) => Promise<T>,
): Promise<T> {
  const reader = new RevisionReader(starts, state, archive?.parts.archive);
  let result: T | undefined;
  try {
    result = await use(reader);
    return result;
  } finally {
    if (!(result instanceof RpcPieces)) await reader.release();
  }
}

/** A revision of several pages gets a response of its own. A caller that sets no limit gets all that it asks for, or an error. */
async function storedRevisions(
  call: Call,
  reader: RevisionReader,
  request: storepb.RevisionsRequest,
): Promise<storepb.RevisionsResponse | RpcPieces> {
  const requested = request.revisions;
  const maySplit = request.bytesMax > 0 || requested.length === 1;
  const firstPage = { first: 0, bytesMax: maySplit ? call.state.stepSize.bytes : revisionsBytesMax };
  const readFirstPage = async (revision: number): Promise<FirstPage | undefined> => {
    if (revision <= readableFrom(call, revision - 1)) return undefined;
    const opened = await reader.open({ after: revision - 1, last: revision });
    return opened && { opened, events: await masked(call, await opened.page(firstPage)) };
  };
  const revisions: storepb.StoredRevision[] = [];
  let bytesLeft = Math.min(request.bytesMax > 0 ? request.bytesMax : Infinity, revisionsBytesMax);
  let remaining = requested.length;
  for (let next = 0; next < requested.length && bytesLeft > 0; next += readsAtOnceMax) {
    for (const read of await Promise.all(requested.slice(next, next + readsAtOnceMax).map(readFirstPage))) {
      if (bytesLeft <= 0) break;
      if (read !== undefined && read.events.length < read.opened.eventCount) {
        if (!maySplit) throw tooLarge();
        if (remaining < requested.length) return { revisions, remaining };
        const rest = RevisionsResponse.encode({ remaining: remaining - 1 });
        return answerInPages(call.node, call.context, { reader, fields: () => storedFields(call, read.opened), rest });
      }
      remaining--;
      if (read === undefined) continue;
      for (const event of read.events) bytesLeft -= bytesOf(event);
      revisions.push({ revision: read.opened.revision, cause: read.opened.cause, events: read.events });
    }
  }
  if (!maySplit && remaining > 0) throw tooLarge();
  return { revisions, remaining };
}

function tooLarge(): RpcError {
  return new RpcError(
    rpcStatus.resourceExhausted,
    `the revisions have more than ${revisionsBytesMax} bytes; set bytes_max`,
  );
}

async function* storedFields(sources: Sources, opened: PagedRevision): AsyncGenerator<Uint8Array> {
  yield StoredRevision.encode({ revision: opened.revision, cause: opened.cause });
  const bytesMax = sources.state.stepSize.bytes / pagesPerStep;
  for (let first = 0; first < opened.eventCount;) {
    const page = await opened.page({ first, bytesMax });
    first += page.length;
    yield StoredRevision.encode({ events: await masked(sources, page) });
  }
}

async function masked({ archive }: Sources, events: readonly mvccpb.Event[]): Promise<readonly mvccpb.Event[]> {
  if (archive?.eraser.hasErasures !== true) return events;
  const { eraser } = archive;
  const result: mvccpb.Event[] = [];
  for (const { type, kv, prevKv } of events)
    result.push({ type, kv: kv && (await eraser.masked(kv)), prevKv: prevKv && (await eraser.masked(prevKv)) });
  return result;
}

async function scan(call: Call, request: storepb.ScanRequest): Promise<Init<storepb.ScanResponse> | RpcPieces> {
  const { state, archive } = call;
  const until = request.until > 0 ? request.until : Infinity;
  // The loop repeats when a stretch of the archive has no revisions, since the sweep may have advanced meanwhile.
  for (let { after } = request; ;) {
    const archivedFrom = readableFrom(call, after);
    const positions = {
      currentRevision: state.revision,
      compactedRevision: Math.max(state.compactedRevision, 0),
      archivedFrom,
      thinnedRevision: archive?.thinnedRevision ?? 0,
      hasArchive: call.node.archive !== undefined,
      lineageId: state.lineage.id,
    };
    after = Math.max(after, archivedFrom);
    const empty = { ...positions, revisions: [] };
    if (after >= until) return empty;
    const answer = await reading(call, [after], async (reader) => {
      const range = { after, last: Math.min(until, positions.currentRevision) };
      const revisions = await reader.scan(range);
      if (revisions.length > 0) return { ...positions, revisions };
      const opened = await reader.open(range);
      if (opened !== undefined) {
        const fields = (): Iterable<Uint8Array> => scannedFields(opened, new StepMeter(state.stepSize));
        return answerInPages(call.node, call.context, { reader, fields, rest: ScanResponse.encode(positions) });
      }
      if (after >= reader.lastSwept) return empty;
      after = reader.lastSwept;
      return undefined;
    });
    if (answer !== undefined) return answer;
  }
}

function* scannedFields(opened: PagedRevision, meter: StepMeter): Generator<Uint8Array, void> {
  yield ScannedRevision.encode({ revision: opened.revision, cause: opened.cause });
  const keys: storepb.ScannedKey[] = [];
  for (const key of opened.keys()) {
    keys.push(key);
    if (meter.add(1, key.key.length)) yield ScannedRevision.encode({ keys: keys.splice(0) });
  }
  if (keys.length > 0) yield ScannedRevision.encode({ keys });
}

async function pastRange(node: StoreNode, request: storepb.PastRangeRequest): Promise<storepb.PastRangeResponse> {
  const { state, archive, admission } = node;
  const { key, rangeEnd, keysOnly } = request;
  const revision = request.revision > 0 ? request.revision : state.revision;
  if (key.length === 0) throw toRpcError(etcdErrors.emptyKey);
  if (revision > state.revision) throw toRpcError(etcdErrors.futureRevision);
  if (revision < readableFrom(node, revision)) throw toRpcError(etcdErrors.compacted);
  const limit = request.limit > 0 ? Math.min(request.limit, rangeKeysMax) : rangeKeysMax;
  const page = await pastState(
    { state, archive: archive?.parts.archive, pause: () => admission.turns.next() },
    { range: keyRange(key, rangeEnd), revision, limit, bytesMax: rangeBytesMax, keysOnly },
  );
  const kvs: mvccpb.KeyValue[] = [];
  for (const kv of page.kvs)
    kvs.push(keysOnly ? { ...kv, value: emptyBytes } : ((await archive?.eraser.masked(kv)) ?? kv));
  const thinnedKeys = kvs.filter(({ modRevision }) => modRevision > revision).map((kv) => kv.key);
  return { kvs, more: page.more, thinnedKeys };
}
