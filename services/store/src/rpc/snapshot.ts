// Maintenance.Snapshot: streams the state at the time of the call as an etcd database, at the client's pace, while
// writes continue.
import type { RpcCallContext, RpcSink, Secrets } from "@keelson/ports";
import { snapshotBlobBytes } from "../member/limits.ts";
import type { StoreNode } from "../member/store-node.ts";
import { taken } from "../member/stalled-readers.ts";
import type { etcdserverpb } from "@keelson/wire";
import { databaseVersion } from "../version.ts";

/** A part is read into a buffer, encoded into another that grows, and framed in one more. */
const buffersPerPart = 4;

/** Sends the database in blobs, then its SHA-256 in one of its own. */
export async function sendSnapshot(
  node: StoreNode,
  secrets: Secrets,
  { sink, context }: { readonly sink: RpcSink<etcdserverpb.SnapshotResponse>; readonly context: RpcCallContext },
): Promise<void> {
  const { walks, turns, passing } = node.admission;
  const ticket = await node.admission.enter(walks, context, 1);
  const header = node.headers.at();
  const sha = secrets.sha256();
  let sent = 0;
  const send = async (blob: Uint8Array, remainingBytes: number): Promise<void> => {
    sent += blob.length;
    if (!sink.send({ header, blob, remainingBytes, version: databaseVersion })) await taken(sink, node.options.clock);
  };
  try {
    const database = node.state.database(databaseVersion);
    // Leaving the loop early ends the iterator, which releases the revisions it holds.
    for (const part of database.chunks) {
      sha.update(part);
      for (let at = 0; at < part.length && !context.cancelled; at += snapshotBlobBytes) {
        const blob = part.subarray(at, at + snapshotBlobBytes);
        await send(blob, (database.bytes ?? 0) - sent - blob.length);
      }
      if (context.cancelled) return;
      passing.add(buffersPerPart * part.length);
      await turns.next();
    }
    await send(sha.digest(), 0);
  } finally {
    walks.leave(ticket);
  }
}
