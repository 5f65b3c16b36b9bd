// keelson.store.v1.History: revisions with their causes and previous values, for the API server's history API.
import { RpcError, rpcStatus, unary, type RpcRegistration } from "@keelson/ports";
import type { StoreNode } from "../member/store-node.ts";
import { mvccpb, storepb } from "@keelson/wire";

/** Revisions in one answer; a revision holds at most what one transaction may write. */
const revisionsMax = 64;
/** What one scan reads, so that it delays other requests by only a few milliseconds. */
const scanRevisionsMax = 2_048;
const scanBytesMax = 8 * 1024 * 1024;

type State = StoreNode["state"];

export function historyService({ state, barrier }: StoreNode): RpcRegistration[] {
  return [
    unary(storepb.History.Revisions, async (request) => {
      if (request.revisions.length > revisionsMax)
        throw new RpcError(rpcStatus.invalidArgument, `at most ${revisionsMax} revisions can be requested at once`);
      await barrier.wait();
      return storedRevisions(state, request);
    }),
    unary(storepb.History.Scan, async ({ after }) => {
      await barrier.wait();
      return scan(state, after);
    }),
  ];
}

function storedRevisions(state: State, request: storepb.RevisionsRequest): storepb.RevisionsResponse {
  const revisions: storepb.StoredRevision[] = [];
  let bytesLeft = request.bytesMax > 0 ? request.bytesMax : Infinity;
  let remaining = request.revisions.length;
  for (const revision of request.revisions) {
    if (bytesLeft <= 0) break;
    remaining--;
    const record = revision > state.compactedRevision ? state.readRevision(revision) : undefined;
    if (record === undefined) continue;
    const events = record.events.map(({ type, kv, kvBytes, prevKvBytes }) => {
      bytesLeft -= kvBytes.length + (prevKvBytes?.length ?? 0);
      const prevKv = prevKvBytes === undefined ? undefined : mvccpb.KeyValue.decode(prevKvBytes);
      return { type: mvccpb.EventType[type === "put" ? "PUT" : "DELETE"], kv, prevKv };
    });
    revisions.push({ revision, cause: record.cause, events });
  }
  return { revisions, remaining };
}

function scan(state: State, after: number): storepb.ScanResponse {
  const compactedRevision = Math.max(state.compactedRevision, 0);
  const records = state.scanRevisions(Math.max(after, compactedRevision) + 1, scanRevisionsMax, scanBytesMax);
  const revisions = records.map(({ revision, cause, events }) => ({
    revision,
    cause,
    keys: events.map(({ key, kv }) => ({ key, version: kv.version })),
  }));
  return { revisions, currentRevision: state.revision, compactedRevision };
}
