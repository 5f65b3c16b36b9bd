// Sends a Raft snapshot with the call `Install`, which is all that a member of a release up to 0.6 has. Such a transfer
// cannot resume, so one that makes progress must never time out, however slow the link is.
import { AppError } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { raftpb } from "@keelson/wire";
import { snapshotMessageBytes, snapshotProbeBytes, snapshotSendStallMs } from "./limits.ts";
import type { TransferOptions } from "./outgoing-transfer.ts";

type Snapshot = Pick<TransferOptions, "head" | "chunks" | "scope">;

/** Resolves when the peer has installed or declined the snapshot. The caller closes the channel. */
export async function sendInstall(channel: RpcChannel, { head, chunks, scope }: Snapshot): Promise<void> {
  const stream = channel.stream(raftpb.Transport.Install);
  stream.send({ head });
  let isOver = false;
  const confirmed = isConfirmed(stream.responses).finally(() => (isOver = true));
  confirmed.catch(() => undefined); // awaited below
  let hasProgressed = true;
  const watchdog = scope.child("snapshot");
  watchdog.run("deadline", async (watch) => {
    while (hasProgressed && !watch.stopped) {
      hasProgressed = false;
      await watch.sleep(snapshotSendStallMs);
    }
    if (!isOver) stream.cancel();
  });
  try {
    let unprobedBytes = 0;
    for await (const chunk of messagesOf(chunks)) {
      if (isOver) break; // a finished call has no backpressure, so the whole snapshot would be read for nothing
      if (!stream.send({ chunk })) await stream.drained();
      hasProgressed = true;
      unprobedBytes += chunk.length;
      if (unprobedBytes < snapshotProbeBytes) continue;
      unprobedBytes = 0;
      probe(channel);
    }
    stream.end();
    if (!(await confirmed))
      throw new AppError("raft.unreachable", "the peer did not confirm the snapshot", { retryable: true });
  } finally {
    await watchdog.stop();
  }
}

/** An empty chunk is sent too. It shows the receiver that the sender is at work. */
async function* messagesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    if (chunk.length === 0) yield chunk;
    for (let at = 0; at < chunk.length; at += snapshotMessageBytes) yield chunk.subarray(at, at + snapshotMessageBytes);
  }
}

/**
 * Makes the peer send something when it has received the bytes so far. A connection that hears nothing sends a keepalive
 * ping, which on a slow link waits behind megabytes of the snapshot, and ends the connection by its timeout. Every release
 * answers this call without any work. Its failure is the connection's, which the snapshot's stream reports.
 */
function probe(channel: RpcChannel): void {
  channel.unary(raftpb.Transport.StateHash, {}, { timeoutMs: snapshotSendStallMs }).catch(() => undefined);
}

async function isConfirmed(receipts: AsyncIterable<raftpb.ImageReceipt>): Promise<boolean> {
  for await (const _receipt of receipts) return true;
  return false;
}
