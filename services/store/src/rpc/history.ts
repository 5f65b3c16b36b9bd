// keelson.store.v1.History: revisions with their causes and previous values, for the API server's history API. What the
// sweep has left is read from the database, and everything older from the archive.
import { readsAtOnceMax } from "@keelson/archive";
import { AppError, emptyBytes, type Init } from "@keelson/base";
import { etcdErrors, keyRange } from "@keelson/etcd";
import { RpcError, rpcStatus, unary, type RpcRegistration } from "@keelson/ports";
import { type mvccpb, storepb } from "@keelson/wire";
import type { MemberArchive } from "../member/archive/member-archive.ts";
import { pastState } from "../member/archive/past-state.ts";
import { archiveStatus } from "../member/archive/status.ts";
import { eventsOf } from "../member/revision-events.ts";
import { toRpcError } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";

/** Revisions in one answer; a revision holds at most what one transaction may write. */
const revisionsMax = 64;
/** What one scan or range reads, so that it delays other requests by only a few milliseconds. */
const scanRevisionsMax = 2_048;
const scanBytesMax = 8 * 1024 * 1024;
const archiveScanSize = { limit: 4_096, bytesMax: 2 * 1024 * 1024 };
const rangeKeysMax = 512;
const rangeBytesMax = 1024 * 1024;

/** `archive` is undefined when the store has none, or the caller did not ask for it. */
type Sources = Pick<StoreNode, "state" | "archive">;

export function historyService(node: StoreNode): RpcRegistration[] {
  const { state, archive, barrier } = node;
  const read = async <T>(answer: () => Promise<T>): Promise<T> => {
    await barrier.wait();
    try {
      return await answer();
    } catch (error) {
      // A damaged segment, a failing disk or a snapshot. Another member or another attempt can answer.
      throw error instanceof AppError ? new RpcError(rpcStatus.unavailable, error.message) : error;
    }
  };
  return [
    unary(storepb.History.Revisions, async (request) => {
      if (request.revisions.length > revisionsMax)
        throw new RpcError(rpcStatus.invalidArgument, `at most ${revisionsMax} revisions can be requested at once`);
      return read(() => storedRevisions({ state, archive: request.archived ? archive : undefined }, request));
    }),
    unary(storepb.History.Scan, async (request) => {
      const page = await read(() => scan({ state, archive: request.archived ? archive : undefined }, request));
      return { ...page, hasArchive: archive !== undefined };
    }),
    unary(storepb.History.Range, (request) => read(() => pastRange(node, request))),
    unary(storepb.History.Status, async () =>
      archive === undefined ? { archivedFrom: Math.max(state.compactedRevision, 0) } : archiveStatus(archive),
    ),
  ];
}

/** The oldest revision whose state can be read. Throws if the state at `wanted` is older and may still be fetched. */
function readableFrom({ state, archive }: Sources, wanted: number): number {
  const from = archive?.readableFrom ?? Math.max(state.compactedRevision, 0);
  if (wanted < from && archive?.isIncomplete === true)
    throw new RpcError(rpcStatus.unavailable, `this member is still fetching the history up to revision ${from}`);
  return from;
}

async function storedRevisions(
  sources: Sources,
  request: storepb.RevisionsRequest,
): Promise<storepb.RevisionsResponse> {
  const revisions: storepb.StoredRevision[] = [];
  let bytesLeft = request.bytesMax > 0 ? request.bytesMax : Infinity;
  let remaining = request.revisions.length;
  for (let next = 0; next < request.revisions.length && bytesLeft > 0; next += readsAtOnceMax) {
    const wanted = request.revisions.slice(next, next + readsAtOnceMax);
    for (const stored of await Promise.all(wanted.map((revision) => storedRevision(sources, revision)))) {
      if (bytesLeft <= 0) break;
      remaining--;
      if (stored === undefined) continue;
      for (const { kv, prevKv } of stored.events) bytesLeft -= sizeOf(kv) + sizeOf(prevKv);
      revisions.push(stored);
    }
  }
  return { revisions, remaining };
}

async function storedRevision(sources: Sources, revision: number): Promise<storepb.StoredRevision | undefined> {
  const { state, archive } = sources;
  if (revision <= readableFrom(sources, revision - 1)) return undefined;
  if (archive === undefined || revision > state.retainedRevision) {
    const [record] = state.scanRevisions(revision, 1);
    if (record?.revision !== revision) return undefined;
    return { revision, cause: record.cause, events: await maskedEvents(archive, eventsOf(record)) };
  }
  const archived = await archive.parts.archive.read((reader) => reader.revision(revision));
  return archived && { revision, cause: archived.cause, events: await maskedEvents(archive, archived.events) };
}

async function maskedEvents(
  archive: MemberArchive | undefined,
  events: readonly mvccpb.Event[],
): Promise<readonly mvccpb.Event[]> {
  if (archive === undefined) return events;
  const { eraser } = archive;
  const masked: mvccpb.Event[] = [];
  for (const { type, kv, prevKv } of events)
    masked.push({ type, kv: kv && (await eraser.masked(kv)), prevKv: prevKv && (await eraser.masked(prevKv)) });
  return masked;
}

function sizeOf(kv: mvccpb.KeyValue | undefined): number {
  return kv === undefined ? 0 : kv.key.length + kv.value.length;
}

async function scan(sources: Sources, request: storepb.ScanRequest): Promise<Init<storepb.ScanResponse>> {
  const { state, archive } = sources;
  const until = request.until > 0 ? request.until : Infinity;
  // The loop repeats when a stretch of the archive has no revisions, since the sweep may have advanced meanwhile.
  for (let { after } = request; ;) {
    const archivedFrom = readableFrom(sources, after);
    const positions = {
      currentRevision: state.revision,
      compactedRevision: Math.max(state.compactedRevision, 0),
      archivedFrom,
      thinnedRevision: archive?.thinnedRevision ?? 0,
    };
    const range = { after: Math.max(after, archivedFrom), last: Math.min(until, state.retainedRevision) };
    if (range.after >= until) return { ...positions, revisions: [] };
    if (archive === undefined || range.after >= range.last)
      return { ...positions, revisions: scanDatabase(state, range.after).filter(({ revision }) => revision <= until) };
    const revisions = await archive.parts.archive.read((reader) => reader.scan(range, archiveScanSize));
    if (revisions.length > 0) return { ...positions, revisions };
    after = range.last;
  }
}

function scanDatabase(state: Sources["state"], after: number): storepb.ScannedRevision[] {
  return state.scanRevisions(after + 1, scanRevisionsMax, scanBytesMax).map(({ revision, cause, events }) => ({
    revision,
    cause,
    keys: events.map(({ key, kv }) => ({ key, version: kv.version })),
  }));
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
