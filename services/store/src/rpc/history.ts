// keelson.store.v1.History: revisions with their causes and previous values, for the API server's history API. What the
// sweep has left is read from the database, and everything older from the archive.
import { readsAtOnceMax } from "@keelson/archive";
import { AppError, emptyBytes, type Init } from "@keelson/base";
import { etcdErrors, keyRange } from "@keelson/etcd";
import { type LoggedEvent, type StoredRevision, versionOf, wholeBytesOf } from "@keelson/mvcc";
import { type RpcCallContext, RpcError, type RpcPieces, rpcStatus, unary, type RpcRegistration } from "@keelson/ports";
import { type mvccpb, storepb } from "@keelson/wire";
import type { MemberArchive } from "../member/archive/member-archive.ts";
import { pastState } from "../member/archive/past-state.ts";
import { archiveStatus } from "../member/archive/status.ts";
import { eventOf, eventsOf } from "../member/revision-events.ts";
import { toRpcError } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";
import { answerWithLarge } from "./large-history.ts";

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

/** The sources of one call. */
type Call = Sources & { readonly node: StoreNode; readonly context: RpcCallContext };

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
  const callOf = ({ archived }: { readonly archived: boolean }, context: RpcCallContext): Call => {
    return { state, archive: archived ? archive : undefined, node, context };
  };
  return [
    unary(storepb.History.Revisions, async (request, context) => {
      if (request.revisions.length > revisionsMax)
        throw new RpcError(rpcStatus.invalidArgument, `at most ${revisionsMax} revisions can be requested at once`);
      return read(() => storedRevisions(callOf(request, context), request));
    }),
    unary(storepb.History.Scan, (request, context) => read(() => scan(callOf(request, context), request))),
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

/** A large revision gets a response of its own, unless the caller has asked for several at once and set no limit. */
async function storedRevisions(
  call: Call,
  request: storepb.RevisionsRequest,
): Promise<storepb.RevisionsResponse | RpcPieces> {
  const maySplit = request.bytesMax > 0 || request.revisions.length === 1;
  const largeOf = (revision = 0): StoredRevision | undefined =>
    maySplit ? largeInDatabase(call, revision) : undefined;
  const large = largeOf(request.revisions[0]);
  if (large !== undefined) return largeRevision(call, large, request.revisions.length - 1);
  const largeAt = request.revisions.findIndex((revision) => largeOf(revision) !== undefined);
  const small = largeAt < 0 ? request.revisions : request.revisions.slice(0, largeAt);
  const revisions: storepb.StoredRevision[] = [];
  let bytesLeft = request.bytesMax > 0 ? request.bytesMax : Infinity;
  let remaining = request.revisions.length;
  for (let next = 0; next < small.length && bytesLeft > 0; next += readsAtOnceMax) {
    const wanted = small.slice(next, next + readsAtOnceMax);
    for (const stored of await Promise.all(wanted.map((revision) => storedRevision(call, revision)))) {
      if (bytesLeft <= 0) break;
      remaining--;
      if (stored === undefined) continue;
      for (const { kv, prevKv } of stored.events) bytesLeft -= sizeOf(kv) + sizeOf(prevKv);
      revisions.push(stored);
    }
  }
  return { revisions, remaining };
}

function largeInDatabase(sources: Sources, revision: number): StoredRevision | undefined {
  const { state, archive } = sources;
  const isInDatabase = revision > (archive === undefined ? state.compactedRevision : state.retainedRevision);
  const stored = isInDatabase ? state.openRevision(revision) : undefined;
  return stored?.isLarge === true && revision > readableFrom(sources, revision - 1) ? stored : undefined;
}

function largeRevision(
  { node, context, archive }: Call,
  stored: StoredRevision,
  remaining: number,
): Promise<RpcPieces> {
  const { StoredRevision: message, RevisionsResponse } = storepb;
  const encode = async (logged: readonly LoggedEvent[]): Promise<Uint8Array> => {
    const events = logged.map((event) => eventOf(stored.decode(event)));
    return message.encode({ events: await maskedEvents(archive, events) });
  };
  const head = message.encode({ revision: stored.revision, cause: stored.readTrailer().cause });
  const rest = RevisionsResponse.encode({ remaining });
  return answerWithLarge(node, context, { stored, head, encode, bytesOf: wholeBytesOf, rest });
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
    };
    const range = { after: Math.max(after, archivedFrom), last: Math.min(until, state.retainedRevision) };
    if (range.after >= until) return { ...positions, revisions: [] };
    if (archive === undefined || range.after >= range.last) {
      const first = state.openRevisionFrom(range.after + 1);
      if (first === undefined || first.revision > until) return { ...positions, revisions: [] };
      if (first.isLarge) return scanLarge(call, first, positions);
      return { ...positions, revisions: scanDatabase(state, range.after).filter(({ revision }) => revision <= until) };
    }
    const revisions = await archive.parts.archive.read((reader) => reader.scan(range, archiveScanSize));
    if (revisions.length > 0) return { ...positions, revisions };
    after = range.last;
  }
}

function scanLarge(
  { node, context }: Call,
  stored: StoredRevision,
  positions: Init<storepb.ScanResponse>,
): Promise<RpcPieces> {
  const { ScannedRevision, ScanResponse } = storepb;
  return answerWithLarge(node, context, {
    stored,
    head: ScannedRevision.encode({ revision: stored.revision, cause: stored.readTrailer().cause }),
    encode: (events) =>
      ScannedRevision.encode({ keys: events.map(({ key, kv }) => ({ key, version: versionOf(kv) })) }),
    bytesOf: ({ key }) => key.length,
    rest: ScanResponse.encode(positions),
  });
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
