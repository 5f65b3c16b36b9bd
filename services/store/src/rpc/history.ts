// keelson.store.v1.History: revisions with their causes and previous values, for tools that explain a cluster's
// history.
import { RpcError, rpcStatus, unary, type RpcRegistration } from "@keelson/ports";
import type { StoreNode } from "../member/store-node.ts";
import { mvccpb, storepb } from "@keelson/wire";

/** Revisions in one answer; a revision holds at most what one transaction may write. */
const revisionsMax = 64;

export function historyService({ state, barrier }: StoreNode): RpcRegistration[] {
  return [
    unary(storepb.History.Revisions, async ({ revisions }) => {
      if (revisions.length > revisionsMax)
        throw new RpcError(rpcStatus.invalidArgument, `at most ${revisionsMax} revisions can be requested at once`);
      await barrier.wait();
      return { revisions: revisions.flatMap((revision) => storedRevision(state, revision) ?? []) };
    }),
  ];
}

function storedRevision(state: StoreNode["state"], revision: number) {
  const record = revision > state.compactedRevision ? state.readRevision(revision) : undefined;
  if (record === undefined) return undefined;
  const events = record.events.map(({ type, kv, prevKvBytes }) => ({
    type: mvccpb.EventType[type === "put" ? "PUT" : "DELETE"],
    kv,
    ...(prevKvBytes === undefined ? {} : { prevKv: mvccpb.KeyValue.decode(prevKvBytes) }),
  }));
  return { revision, cause: record.cause, events };
}
