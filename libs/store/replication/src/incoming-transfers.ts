// The receiving end of a Raft snapshot that outlives its connection (outgoing-transfer.ts). The installer reads one
// stream of chunks, and a cut is only a pause in it. The installer also limits that pause (snapshot-header.ts).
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
   * Ends the current transfer if it is cut off, or if its sender is about to begin another. One that still arrives from
   * a former leader is as valid as a new one and further along, so this then throws RpcError.
   */
  async makeRoomFor(sender: MemberId): Promise<void> {
    const current = this.#current;
    if (current === undefined) return;
    if (current.isConnected && current.id.from !== sender) throw busy();
    current.abandon();
    await current.outcome;
  }

  /** Resolves when the call is over. Throws RpcError if the installation has failed. */
  async begin(id: TransferId, call: TransferCall, install: Install): Promise<void> {
    if (this.#current !== undefined) throw busy();
    const transfer = new Transfer(id, (chunks) => install(chunks).finally(() => (this.#current = undefined)));
    this.#current = transfer;
    await transfer.serve(call);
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
  /** Resolves at the end of the installation, with its failure if there was one. */
  readonly outcome: Promise<RpcError | undefined>;
  /** The bytes that were handed to the installer. */
  #offset = 0;
  #call: TransferCall | undefined;
  #isAbandoned = false;
  /** Ends the wait for a part, which a connection that broke unnoticed would never end. */
  #interrupt: () => void = () => undefined;
  /** Ends `serve` for the latest call. */
  #endCall: (failure: RpcError | undefined) => void = () => undefined;

  constructor(id: TransferId, install: Install) {
    this.id = id;
    this.outcome = install(this.#chunks()).then(
      () => undefined,
      (error: unknown) => new RpcError(rpcStatus.internal, messageOf(error)),
    );
    void this.outcome.then((failure) => this.#endCall(failure));
  }

  get isConnected(): boolean {
    return this.#call !== undefined;
  }

  async serve(call: TransferCall): Promise<void> {
    this.#endCall(new RpcError(rpcStatus.unavailable, "another connection continues the snapshot"));
    this.#call = call;
    this.#interrupt();
    call.sink.send({ offset: this.#offset });
    const failure = await new Promise<RpcError | undefined>((resolve) => (this.#endCall = resolve));
    if (failure !== undefined) throw failure;
    call.sink.send({ isDone: true });
  }

  abandon(): void {
    this.#isAbandoned = true;
    this.#interrupt();
  }

  async *#chunks(): AsyncGenerator<Uint8Array> {
    while (!this.#isAbandoned) {
      const call = this.#call;
      const part = await this.#nextPart(call);
      // A newer call was told the offset before this part, and so brings it again.
      if (call === undefined || call !== this.#call) continue;
      if (part === undefined) {
        this.#call = undefined;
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

  /** Resolves with undefined when the call ends in any way, or at an interruption. */
  #nextPart(call: TransferCall | undefined): Promise<raftpb.TransferPart | undefined> {
    return new Promise((resolve) => {
      this.#interrupt = () => resolve(undefined);
      call?.parts.next().then((next) => resolve(next.done === true ? undefined : next.value), this.#interrupt);
    });
  }
}

function busy(): RpcError {
  return new RpcError(rpcStatus.aborted, "another snapshot is being received");
}

function failed(how: string): AppError {
  return new AppError("raft.unreachable", `the snapshot transfer ${how}`, { retryable: true });
}
