// The sending end of a Raft snapshot that outlives its connection. The sender keeps the bytes that the receiver has not
// acknowledged. After a cut it connects again, learns how many bytes the receiver has, and continues there. The other
// end is incoming-transfers.ts.
import { AppError, emptyBytes, type Init, must } from "@keelson/base";
import { type RpcChannel, RpcError, type RpcMethod, rpcStatus, type RpcStream, type Scope } from "@keelson/ports";
import { raftpb, withLastField } from "@keelson/wire";
import {
  snapshotMessageBytes,
  snapshotSendStallMs,
  transferMessageBytesMax,
  transferReconnectMs,
  transferResumeMs,
  transferTickMs,
  transferWindowBytes,
} from "./limits.ts";

type TransferOptions = {
  readonly head: Init<raftpb.ImageHead>;
  /** Together with the sender's id and term, it identifies the transfer. */
  readonly sequence: number;
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly scope: Scope;
  /** Opens a new connection. Throws when the receiver is no longer a peer. */
  readonly connect: () => RpcChannel;
  readonly onResumed: (offset: number) => void;
};

/** One connection's part of a transfer. */
type Call = {
  readonly stream: RpcStream<raftpb.TransferPart, raftpb.TransferAck>;
  /** The receiver has said where to continue. */
  isAccepted: boolean;
  isOver: boolean;
};

/** The number of TransferPart.chunk. */
const chunkField = 5;

/** With a second copy of each chunk, collections would be so frequent that the unacknowledged ones reach the old generation. */
const transferWithoutCopies: RpcMethod<raftpb.TransferPart, raftpb.TransferAck> = {
  ...raftpb.Transport.Transfer,
  encodeRequestParts: ({ chunk = emptyBytes, ...fields }) =>
    withLastField(raftpb.TransferPart.encode(fields), { number: chunkField, bytes: chunk }),
};

export class OutgoingTransfer {
  readonly #options: TransferOptions;
  readonly #source: AsyncIterator<Uint8Array>;
  /** The bytes from `#ackedBytes` to `#readBytes`. */
  readonly #unacked: Uint8Array[] = [];
  #ackedBytes = 0;
  #readBytes = 0;
  #messageBytes = snapshotMessageBytes;
  #hasBegun = false;
  /** For how long nothing was read or acknowledged, and for how long no call was accepted. */
  #stalledMs = 0;
  #cutMs = 0;
  #call: Call | undefined;
  #wake: () => void = () => undefined;

  constructor(options: TransferOptions) {
    this.#options = options;
    this.#source = options.chunks[Symbol.asyncIterator]();
  }

  /** Resolves when the peer has installed or declined the snapshot. The caller closes `chunks`. */
  async run(): Promise<void> {
    const { scope, connect } = this.#options;
    const watchdog = scope.child("transfer");
    watchdog.run("progress", (watch) => this.#watch(watch));
    try {
      for (;;) {
        const channel = connect();
        try {
          return await this.#sendOn(channel);
        } catch (error) {
          const status = error instanceof RpcError ? error.status : undefined;
          const isCut = status === rpcStatus.unavailable && this.#hasBegun;
          if (!isCut || this.#isOverdue || scope.stopped) throw error;
        } finally {
          channel.close();
        }
        await scope.sleep(transferReconnectMs);
      }
    } finally {
      await watchdog.stop();
    }
  }

  get #isOverdue(): boolean {
    return this.#stalledMs >= snapshotSendStallMs || this.#cutMs >= transferResumeMs;
  }

  /** Ends a transfer that is overdue, and sizes the messages so that each takes at most about one tick. */
  async #watch(scope: Scope): Promise<void> {
    do {
      const ackedBefore = this.#ackedBytes;
      await scope.sleep(transferTickMs);
      const bytes = this.#ackedBytes - ackedBefore;
      this.#messageBytes = Math.min(Math.max(bytes, snapshotMessageBytes), transferMessageBytesMax);
      this.#stalledMs += transferTickMs;
      if (this.#call?.isAccepted !== true) this.#cutMs += transferTickMs;
      if (this.#isOverdue || scope.stopped) this.#call?.stream.cancel();
    } while (!scope.stopped);
  }

  async #sendOn(channel: RpcChannel): Promise<void> {
    const { head, sequence, scope } = this.#options;
    if (scope.stopped) throw new AppError("raft.stopped", "the member has stopped");
    const call: Call = { stream: channel.stream(transferWithoutCopies), isAccepted: false, isOver: false };
    this.#call = call;
    call.stream.send({ head, sequence, resumes: this.#hasBegun });
    const confirmed = this.#readAcks(call).finally(() => {
      call.isOver = true;
      this.#call = undefined;
      this.#wake();
    });
    confirmed.catch(() => undefined); // awaited below
    await this.#sendChunks(call);
    await confirmed;
  }

  async #sendChunks(call: Call): Promise<void> {
    await this.#until(() => call.isAccepted || call.isOver);
    let offset = this.#ackedBytes;
    for (const chunk of this.#unacked.slice()) offset = await this.#send(call, chunk, offset);
    for (;;) {
      await this.#until(() => this.#readBytes - this.#ackedBytes < transferWindowBytes || call.isOver);
      if (call.isOver) return;
      const next = await this.#source.next();
      if (next.done === true) break;
      this.#stalledMs = 0;
      this.#readBytes += next.value.length;
      if (next.value.length > 0) this.#unacked.push(next.value);
      offset = await this.#send(call, next.value, offset);
    }
    call.stream.send({ offset, isEnd: true });
  }

  /** Returns the offset after the chunk. An empty chunk is sent too: it shows the receiver that the sender is at work. */
  async #send({ stream }: Call, chunk: Uint8Array, offset: number): Promise<number> {
    let at = 0;
    do {
      const piece = chunk.subarray(at, at + this.#messageBytes);
      if (!stream.send({ offset: offset + at, chunk: piece })) await stream.drained();
      at += piece.length;
    } while (at < chunk.length);
    return offset + at;
  }

  async #readAcks(call: Call): Promise<void> {
    for await (const { offset, isDone } of call.stream.responses) {
      if (isDone) return;
      this.#acknowledge(offset);
      if (this.#hasBegun && !call.isAccepted) this.#options.onResumed(offset);
      call.isAccepted = true;
      this.#hasBegun = true;
      this.#cutMs = 0;
      this.#wake();
    }
    throw new AppError("raft.unreachable", "the peer did not confirm the snapshot", { retryable: true });
  }

  #acknowledge(offset: number): void {
    if (offset < this.#ackedBytes || offset > this.#readBytes)
      throw new RpcError(rpcStatus.outOfRange, `the peer asks for offset ${offset} of the snapshot`);
    while (this.#ackedBytes < offset) {
      const chunk = must(this.#unacked.shift(), "unacknowledged bytes are kept");
      const taken = Math.min(chunk.length, offset - this.#ackedBytes);
      if (taken < chunk.length) this.#unacked.unshift(chunk.subarray(taken));
      this.#ackedBytes += taken;
      this.#stalledMs = 0;
    }
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => (this.#wake = resolve));
  }
}
