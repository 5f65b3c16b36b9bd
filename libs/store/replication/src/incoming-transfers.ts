// The receiving end of a Raft snapshot that outlives its connection. The sending end is outgoing-transfer.ts.
//
//   1. The first call starts the installer, which reads one stream of chunks. Each chunk is acknowledged by its offset.
//   2. The connection breaks. The installer sees only a pause, which it limits itself (snapshot-header.ts).
//   3. The sender calls again, is told the offset, and continues there. This call replaces the earlier one, whether or
//      not the break has been noticed here.
//   4. The installation ends, and the latest call reports its outcome.
import { AppError, messageOf } from "@keelson/base";
import { RpcError, type RpcSink, rpcStatus } from "@keelson/ports";
import type { raftpb } from "@keelson/wire";
import type { MemberId } from "./member.ts";

export type TransferId = { readonly from: MemberId; readonly leaderTerm: number; readonly sequence: number };

/** One connection's part of a transfer, after its first message. */
export type TransferCall = {
  readonly parts: AsyncIterator<raftpb.TransferPart>;
  readonly sink: Pick<RpcSink<raftpb.TransferAck>, "send">;
};

type Install = (chunks: AsyncIterable<Uint8Array>) => Promise<void>;

/** A member receives one snapshot at a time. */
export class IncomingTransfers {
  #current: Transfer | undefined;

  /**
   * Ends the current transfer, so that `sender` can begin one. Throws RpcError instead if the current one still arrives
   * from a former leader, because that snapshot is as valid as a new one, and further along.
   */
  async makeRoomFor(sender: MemberId): Promise<void> {
    const current = this.#current;
    if (current === undefined) return;
    if (current.call !== undefined && current.id.from !== sender) throw busy();
    current.abandon();
    await current.ended;
  }

  /** Serves the first call of a transfer. Throws RpcError if the installation fails, or a later call replaces this one. */
  async begin(id: TransferId, call: TransferCall, install: Install): Promise<void> {
    if (this.#current !== undefined) throw busy();
    this.#current = new Transfer(id, (chunks) => install(chunks).finally(() => (this.#current = undefined)));
    await this.#current.serve(call);
  }

  /** As `begin`, for a later call of the same transfer. */
  async resume({ from, leaderTerm, sequence }: TransferId, call: TransferCall): Promise<void> {
    const current = this.#current;
    if (current?.id.from !== from || current.id.leaderTerm !== leaderTerm || current.id.sequence !== sequence)
      throw new RpcError(rpcStatus.notFound, "the snapshot transfer cannot be resumed");
    await current.serve(call);
  }

  /** Ends the transfer of a sender whose process has ended, or without an argument that of any sender. */
  abandon(sender?: MemberId): void {
    if (sender === undefined || this.#current?.id.from === sender) this.#current?.abandon();
  }
}

class Transfer {
  readonly id: TransferId;
  /** Resolves when the installation has succeeded or failed. */
  readonly ended: Promise<void>;
  /** The call that brings the chunks. Undefined from a noticed break until the next call. */
  call: TransferCall | undefined;
  /** The number of bytes that the installer has got. */
  #offset = 0;
  #isAbandoned = false;
  /** What the latest call answers at its end. */
  #callOutcome: PromiseWithResolvers<void> | undefined;
  /** The part that the installer waits for. A connection that broke unnoticed never brings it. */
  #nextPart: PromiseWithResolvers<raftpb.TransferPart | undefined> | undefined;

  constructor(id: TransferId, install: Install) {
    this.id = id;
    this.ended = install(this.#chunks()).then(
      () => this.#callOutcome?.resolve(),
      (error: unknown) => this.#callOutcome?.reject(new RpcError(rpcStatus.internal, messageOf(error))),
    );
  }

  async serve(call: TransferCall): Promise<void> {
    this.#callOutcome?.reject(new RpcError(rpcStatus.unavailable, "another connection continues the snapshot"));
    this.#callOutcome = Promise.withResolvers();
    this.call = call;
    this.#nextPart?.resolve(undefined);
    call.sink.send({ offset: this.#offset });
    await this.#callOutcome.promise;
    call.sink.send({ isDone: true });
  }

  abandon(): void {
    this.#isAbandoned = true;
    this.#nextPart?.resolve(undefined);
  }

  /** The chunks of all calls, each byte once and in order. */
  async *#chunks(): AsyncGenerator<Uint8Array> {
    while (!this.#isAbandoned) {
      const { call } = this;
      const part = await this.#read(call);
      // A newer call was told the offset before this part, and so brings it again.
      if (call === undefined || call !== this.call) continue;
      if (part === undefined) {
        this.call = undefined;
        continue;
      }
      if (part.offset !== this.#offset) throw failed(`continues at ${part.offset} instead of ${this.#offset}`);
      if (part.isEnd) return;
      this.#offset += part.chunk.length;
      call.sink.send({ offset: this.#offset });
      yield part.chunk;
    }
    throw failed("was abandoned");
  }

  /** Resolves with undefined if the call ends in any way, a newer one arrives, or the transfer is abandoned. */
  #read(call: TransferCall | undefined): Promise<raftpb.TransferPart | undefined> {
    this.#nextPart = Promise.withResolvers();
    const { promise, resolve } = this.#nextPart;
    call?.parts.next().then(
      (next) => resolve(next.done === true ? undefined : next.value),
      () => resolve(undefined),
    );
    return promise;
  }
}

function busy(): RpcError {
  return new RpcError(rpcStatus.aborted, "another snapshot is being received");
}

function failed(how: string): AppError {
  return new AppError("raft.unreachable", `the snapshot transfer ${how}`, { retryable: true });
}
