// Sends a watcher a revision that has several pages of events for it, at the pace of its client.
//
// A watcher gets a revision whole. One that accepts fragments gets it in those. For any other it is a single message,
// whose length comes first: so the events are measured, and then encoded and sent piece by piece.
import { concatBytes } from "@keelson/base";
import { measureEventsInSteps, type PinnedRevision, selectEventsInSteps, type WatchSelection } from "@keelson/etcd";
import type { StepSize, StoredRevision } from "@keelson/mvcc";
import { type Clock, RpcError, RpcPieces, rpcStatus } from "@keelson/ports";
import { etcdserverpb, type ExactInt64 } from "@keelson/wire";
import { taken, withReaderTimeout } from "./stalled-readers.ts";

/** Where encoded WatchResponses go. */
export interface WatchSink {
  send(response: Uint8Array): boolean;
  /** As `RpcSink.sendPieces`. */
  sendPieces?(response: RpcPieces): Promise<void>;
  drained(): Promise<void>;
  /** As `RpcSink.isCongested`. */
  isCongested?(): boolean;
  /** Ends the stream with an error. A response that has begun cannot be taken back in another way. */
  fail?(error: unknown): void;
}

export interface PagedResponse {
  readonly stored: StoredRevision;
  /** Keeps the revision readable. The caller releases it. */
  readonly pinned: PinnedRevision;
  readonly selection: WatchSelection;
  /** The fields that each message has. */
  readonly common: { readonly header: Uint8Array; readonly watchId: ExactInt64 };
  /** The size that a fragment stays below; undefined if the watcher accepts none. */
  readonly fragmentBytes: number | undefined;
  readonly sink: WatchSink;
  readonly clock: Clock;
  readonly stepSize: StepSize;
  /** Waits for the next turn. Rejects once the stream is closed. */
  readonly pause: () => Promise<void>;
}

const { WatchResponse } = etcdserverpb;

/** Resolves with the number of events. Nothing else may be sent on the stream until then. */
export function sendPagedResponse(response: PagedResponse): Promise<number> {
  const { fragmentBytes } = response;
  return fragmentBytes === undefined ? sendWhole(response) : sendFragments(response, fragmentBytes);
}

async function sendFragments(response: PagedResponse, fragmentBytes: number): Promise<number> {
  const { common, sink, clock } = response;
  const part: Uint8Array[] = [];
  let bytes = 0;
  let count = 0;
  const send = async (fragment: boolean): Promise<void> => {
    bytes = 0;
    if (!sink.send(WatchResponse.encode({ ...common, events: part.splice(0), fragment }))) await taken(sink, clock);
  };
  for await (const events of stepsOf(response)) {
    for (const event of events) {
      if (part.length > 0 && bytes + event.length >= fragmentBytes) await send(true);
      part.push(event);
      bytes += event.length;
    }
    count += events.length;
  }
  if (count > 0) await send(false);
  return count;
}

async function sendWhole(response: PagedResponse): Promise<number> {
  const { common, sink, clock, pinned } = response;
  const front = WatchResponse.encode(common);
  let byteLength = front.length;
  let count = 0;
  await response.pause();
  for (const { bytes, events } of measureEventsInSteps(response.stored, response.selection, response.stepSize)) {
    byteLength += bytes;
    count += events;
    await response.pause();
  }
  if (count === 0) return 0;
  const pieces = async function* (): AsyncGenerator<Uint8Array> {
    yield front;
    for await (const events of stepsOf(response)) if (events.length > 0) yield WatchResponse.encode({ events });
  };
  if (sink.sendPieces !== undefined)
    await sink.sendPieces(new RpcPieces(byteLength, withReaderTimeout(pieces(), clock, pinned.release)));
  else if (!sink.send(concatBytes(await Array.fromAsync(pieces())))) await taken(sink, clock);
  return count;
}

/** The watcher's encoded events, each array of them in a turn of its own. */
async function* stepsOf({ stored, selection, stepSize, pinned, pause }: PagedResponse): AsyncGenerator<Uint8Array[]> {
  const steps = selectEventsInSteps(stored, selection, stepSize);
  for (;;) {
    await pause();
    if (pinned.isReplaced) throw new RpcError(rpcStatus.unavailable, "the member has installed a snapshot");
    const step = steps.next();
    if (step.done === true) return;
    yield step.value;
  }
}
