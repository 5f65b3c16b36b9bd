// Maintenance.Snapshot: streams the state at the time of the call as an etcd database, at the client's pace, while
// writes continue.
import { emptyBytes } from "@keelson/base";
import type { RpcCallContext, RpcMethod, RpcSink, Secrets } from "@keelson/ports";
import { snapshotBlobBytes, snapshotTurnBytesMax } from "../member/limits.ts";
import type { StoreNode } from "../member/store-node.ts";
import { taken } from "../member/stalled-readers.ts";
import { etcdserverpb, withLastField } from "@keelson/wire";
import { databaseVersion } from "../version.ts";

/** The number of SnapshotResponse.blob. */
const blobField = 3;

/** Maintenance.Snapshot, without a copy of each blob. */
export const snapshotMethod: RpcMethod<etcdserverpb.SnapshotRequest, etcdserverpb.SnapshotResponse> = {
  ...etcdserverpb.Maintenance.Snapshot,
  encodeResponseParts: ({ blob = emptyBytes, ...fields }) =>
    withLastField(etcdserverpb.SnapshotResponse.encode(fields), { number: blobField, bytes: blob }),
};

/** Sends the database in blobs, then its SHA-256 in one of its own. */
export async function sendSnapshot(
  node: StoreNode,
  secrets: Secrets,
  { sink, context }: { readonly sink: RpcSink<etcdserverpb.SnapshotResponse>; readonly context: RpcCallContext },
): Promise<void> {
  const { walks, turns } = node.admission;
  const ticket = await node.admission.enter(walks, context, 1);
  const header = node.headers.at();
  const sha = secrets.sha256();
  let sent = 0;
  const send = (blob: Uint8Array, remainingBytes: number): void => {
    sent += blob.length;
    sink.send({ header, blob, remainingBytes, version: databaseVersion });
  };
  try {
    const database = node.state.database(databaseVersion);
    let sentBeforeTurn = 0;
    // Leaving the loop early ends the iterator, which releases the revisions it holds.
    for (const part of database.chunks) {
      sha.update(part);
      for (let at = 0; at < part.length; at += snapshotBlobBytes) {
        const blob = part.subarray(at, at + snapshotBlobBytes);
        send(blob, (database.bytes ?? 0) - sent - blob.length);
      }
      // An empty part ends a step of the export. Its pages leave together, in few writes to the socket.
      if (part.length > 0 && sent - sentBeforeTurn < snapshotTurnBytesMax) continue;
      await taken(sink, node.options.clock);
      if (context.cancelled) return;
      sentBeforeTurn = sent;
      await turns.next();
    }
    send(sha.digest(), 0);
  } finally {
    walks.leave(ticket);
  }
}
