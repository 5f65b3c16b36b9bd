// keelson.store.v1.History: revisions with their causes and previous values, for the API server's history API. What the
// sweep has left is read from the database, and everything older from the archive.
import { type OpenedRevision, readsAtOnceMax, type RevisionRange } from "@keelson/archive";
import { AppError, emptyBytes, type Init, must } from "@keelson/base";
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
import { answerWithLarge, type LargeAnswer } from "./large-history.ts";
import { readArchivedEvents, sizeOf } from "./large-revision.ts";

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
  const read = async <T>(answer: () => Promise<T>, neededRevision = Infinity): Promise<T> => {
    if (state.revision < neededRevision) await barrier.wait();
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
      return read(() => storedRevisions(callOf(request, context), request), needed);
    }),
    unary(storepb.History.Scan, (request, context) => read(() => scan(callOf(request, context), request))),
    unary(storepb.History.Range, (request) => read(() => pastRange(node, request))),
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
    for (const stored of await Promise.all(wanted.map((revision) => storedRevision(call, revision, maySplit)))) {
      if (bytesLeft <= 0) break;
      if (stored === "large") {
        if (remaining < request.revisions.length) return { revisions, remaining };
        return largeArchivedRevision(call, request.revisions[0] ?? 0, remaining - 1);
      }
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
  const head = message.encode({ revision: stored.revision, cause: stored.cause });
  const rest = RevisionsResponse.encode({ remaining });
  const pinned = node.state.pinRetained(stored.revision);
  return answerWithLarge(node, context, {
    pinned,
    head,
    events: () => stored.events(),
    encode,
    bytesOf: wholeBytesOf,
    rest,
  });
}

async function largeArchivedRevision(call: Call, revision: number, remaining: number): Promise<RpcPieces> {
  const { StoredRevision: message, RevisionsResponse } = storepb;
  const { opened, pinned } = await holdArchived(call, { after: revision - 1, last: revision });
  if (opened === undefined) throw new AppError("state.replaced", "the revision left the archive while it was read");
  return answerWithLarge(call.node, call.context, {
    pinned,
    head: message.encode({ revision, cause: opened.cause }),
    events: () => opened.events(),
    encode: async (events) => message.encode({ events: await maskedEvents(call.archive, events) }),
    bytesOf: ({ kv, prevKv }) => sizeOf(kv) + sizeOf(prevKv),
    rest: RevisionsResponse.encode({ remaining }),
  });
}

/** The archive's first revision within the range. If there is one, the caller must release it. */
async function holdArchived(
  { node, archive }: Call,
  range: RevisionRange,
): Promise<{ readonly opened: OpenedRevision | undefined; readonly pinned: LargeAnswer<unknown>["pinned"] }> {
  const { reader, release } = must(archive, "the caller reads the archive").parts.archive.hold();
  let opened: OpenedRevision | undefined;
  try {
    opened = await reader.open(range);
  } finally {
    if (opened === undefined) await release();
  }
  return { opened, pinned: { isReplaced: false, release: () => node.options.scope.run("release", release) } };
}

/** With `maySplit`, an archived revision that does not fit a step is only reported as large. */
async function storedRevision(
  sources: Sources,
  revision: number,
  maySplit: boolean,
): Promise<storepb.StoredRevision | "large" | undefined> {
  const { state, archive } = sources;
  if (revision <= readableFrom(sources, revision - 1)) return undefined;
  if (archive === undefined || revision > state.retainedRevision) {
    const [record] = state.scanRevisions(revision, 1);
    if (record?.revision !== revision) return undefined;
    return { revision, cause: record.cause, events: await maskedEvents(archive, eventsOf(record)) };
  }
  const archived = await archive.parts.archive.read(async (reader) => {
    if (!maySplit) return reader.revision(revision);
    const opened = await reader.open({ after: revision - 1, last: revision });
    if (opened === undefined) return undefined;
    const events = await readArchivedEvents(opened, 0);
    return events.length < opened.eventCount ? "large" : { cause: opened.cause, events };
  });
  if (archived === undefined || archived === "large") return archived;
  return { revision, cause: archived.cause, events: await maskedEvents(archive, archived.events) };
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
    const range = { after: Math.max(after, archivedFrom), last: Math.min(until, state.retainedRevision) };
    if (range.after >= until) return { ...positions, revisions: [] };
    if (archive === undefined || range.after >= range.last) {
      const first = state.openRevisionFrom(range.after + 1);
      if (first === undefined || first.revision > until) return { ...positions, revisions: [] };
      if (first.isLarge) {
        const keys = (): Keys => first.events().map(({ key, kv }) => ({ key, version: versionOf(kv) }));
        const row = { revision: first.revision, cause: first.cause, keys };
        return scanLarge(call, { row, pinned: state.pinRetained(first.revision) }, positions);
      }
      return { ...positions, revisions: scanDatabase(state, range.after).filter(({ revision }) => revision <= until) };
    }
    const revisions = await archive.parts.archive.read((reader) =>
      reader.scan(range, { ...archiveScanSize, keysMax: state.stepSize.rows }),
    );
    if (revisions.length > 0) return { ...positions, revisions };
    const { opened, pinned } = await holdArchived(call, range);
    if (opened !== undefined) return scanLarge(call, { row: opened, pinned }, positions);
    after = range.last;
  }
}

type Keys = ReturnType<OpenedRevision["keys"]>;

function scanLarge(
  { node, context }: Call,
  {
    row,
    pinned,
  }: Pick<LargeAnswer<unknown>, "pinned"> & { readonly row: Pick<OpenedRevision, "revision" | "cause" | "keys"> },
  positions: Init<storepb.ScanResponse>,
): Promise<RpcPieces> {
  const { ScannedRevision, ScanResponse } = storepb;
  return answerWithLarge(node, context, {
    pinned,
    head: ScannedRevision.encode({ revision: row.revision, cause: row.cause }),
    events: () => row.keys(),
    encode: (keys) => ScannedRevision.encode({ keys }),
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
