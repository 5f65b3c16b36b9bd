// The server side of one gRPC call on an HTTP/2 stream: requests, responses, status, deadline and cancellation. A call
// ends once, with a status in its trailers, or in its headers if nothing was sent before. Created by rpc-server.ts.
import { concatBytes, messageOf } from "@keelson/base";
import type { HeaderList, MessageHead, Stream, StreamReceiver } from "@keelson/http2";
import {
  RpcError,
  rpcStatus,
  type Logger,
  type RpcCallContext,
  type RpcConnection,
  type RpcMetadata,
  type RpcPieces,
} from "@keelson/ports";
import type { Inbox } from "./inbox.ts";
import { streamBufferBytesMax } from "./limits.ts";
import {
  MessageReader,
  messageHeadBytes,
  wholeMessage,
  writeMessageHead,
  type MessageReaderOptions,
} from "./message-reader.ts";
import type { PartialRequest, PartialRequests } from "./partial-requests.ts";
import { okTrailers, responseHead, statusOnly, statusTrailers, type CallStatus } from "./status.ts";

/** What calls of one connection have in common. */
export interface CallHost extends RpcConnection {
  readonly logger: Logger;
  readonly partialRequests: PartialRequests;
  readonly peer: string;
  readonly peerCommonName: string | undefined;
  /** Running handlers, including those of cancelled calls. */
  running: number;
}

/** How a request is served. Computed once per header block, which many calls share. */
export interface Route {
  readonly path: string;
  readonly metadata: RpcMetadata;
  readonly timeoutMs: number | undefined;
  readonly reading: MessageReaderOptions;
  /** Takes each request message. */
  readonly onMessage: (call: ServerCall, message: Uint8Array) => void;
  /** The client has half-closed. */
  readonly onEnd: (call: ServerCall) => void;
}

const scratchHead = new Uint8Array(messageHeadBytes);

export class ServerCall implements StreamReceiver, RpcCallContext, PartialRequest {
  readonly stream: Stream;
  readonly route: Route;
  readonly host: CallHost;
  /** For a unary call: the handler has been started. */
  started = false;
  /** For a streaming call: its requests. */
  inbox: Inbox<unknown> | undefined = undefined;
  #ended = false;
  #headSent = false;
  #cancelled = false;
  #reader: MessageReader | undefined = undefined;
  #timer: NodeJS.Timeout | undefined = undefined;
  #onCancel: (() => void)[] | undefined = undefined;
  #onClose: (() => void)[] | undefined = undefined;
  #onRoom: (() => void)[] | undefined = undefined;

  constructor(stream: Stream, route: Route, host: CallHost) {
    this.stream = stream;
    this.route = route;
    this.host = host;
    if (route.timeoutMs !== undefined) this.#timer = setTimeout(() => this.#expire(), route.timeoutMs);
  }

  // RpcCallContext

  get metadata(): RpcMetadata {
    return this.route.metadata;
  }

  get connection(): RpcConnection {
    return this.host;
  }

  get peer(): string {
    return this.host.peer;
  }

  get peerCommonName(): string | undefined {
    return this.host.peerCommonName;
  }

  get cancelled(): boolean {
    return this.#cancelled;
  }

  onCancel(callback: () => void): void {
    if (this.#cancelled) callback();
    else (this.#onCancel ??= []).push(callback);
  }

  onClose(callback: () => void): void {
    if (this.stream.closed) callback();
    else (this.#onClose ??= []).push(callback);
  }

  // StreamReceiver

  onData(bytes: Uint8Array, start: number, end: number, ended: boolean): void {
    if (this.#ended) return;
    try {
      this.#read(bytes, start, end);
    } catch (error) {
      this.fail(error);
      this.#cancel(); // further output of the handler is dropped
      return;
    }
    if (ended) this.route.onEnd(this);
  }

  onTrailers(_head: MessageHead): void {
    if (!this.#ended) this.route.onEnd(this);
  }

  onReset(_code: number): void {
    if (!this.#ended) {
      this.#ended = true;
      this.#release();
      this.#cancel();
    }
    this.#notifyDrained();
  }

  onDrain(): void {
    this.#notifyDrained();
  }

  onClosed(): void {
    const callbacks = this.#onClose;
    if (callbacks === undefined) return;
    this.#onClose = undefined;
    for (const callback of callbacks) callback();
  }

  // PartialRequest

  evict(): void {
    this.end({ code: rpcStatus.resourceExhausted, details: "grpc: too many partly received requests" });
    this.#cancel();
  }

  // Called by the server.

  /** The status was sent or the client has gone, so nothing more can be sent. */
  get ended(): boolean {
    return this.#ended;
  }

  sendHead(): void {
    if (this.#ended || this.#headSent) return;
    this.#headSent = true;
    this.stream.headers(responseHead);
  }

  /** Queues a message, which may be given in two parts. False when the caller should wait for `drained`. */
  send(message: Uint8Array, tail?: Uint8Array): boolean {
    if (this.#ended) return true;
    this.sendHead();
    const { stream } = this;
    const head = writeMessageHead(scratchHead, message.length + (tail?.length ?? 0));
    if (tail === undefined) stream.data(head, message);
    else stream.data(concatBytes([head, message]), tail);
    return stream.queuedBytes < streamBufferBytesMax;
  }

  /** Resolves when another message can be queued, or the call has ended. */
  drained(): Promise<void> {
    if (this.#ended || this.stream.queuedBytes < streamBufferBytesMax) return Promise.resolve();
    this.stream.wantsDrain = true;
    return new Promise((resolve) => (this.#onRoom ??= []).push(resolve));
  }

  /** Sends the response of a unary call. */
  answer(message: Uint8Array): void {
    if (this.#ended) return;
    this.send(message);
    this.end();
  }

  /** Sends the response of a unary call in chunks, as fast as the client reads them. */
  async answerInPieces(response: RpcPieces): Promise<void> {
    await this.sendPieces(response);
    this.end();
  }

  /** Sends one message in chunks, as fast as the client reads them. */
  async sendPieces({ byteLength, pieces }: RpcPieces): Promise<void> {
    if (this.#ended) return;
    this.sendHead();
    this.stream.data(writeMessageHead(new Uint8Array(messageHeadBytes), byteLength));
    let left = byteLength;
    for await (const piece of pieces) {
      left -= piece.length;
      if (this.#ended || left < 0) break;
      this.stream.data(piece);
      await this.drained();
    }
    if (left !== 0) this.fail(new RpcError(rpcStatus.internal, "the response does not have its declared size"));
  }

  /** Ends the call with a status; undefined: OK. */
  end(status?: CallStatus): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#release();
    this.stream.end(this.#trailers(status));
    this.#notifyDrained();
  }

  /** Ends the call with the status of what a handler threw. */
  fail(error: unknown): void {
    if (this.#ended) return;
    if (error instanceof RpcError) {
      this.end({ code: error.status, details: error.message });
      return;
    }
    this.host.logger.log("error", "rpc handler failed", { method: this.route.path, cause: error });
    this.end({ code: rpcStatus.unknown, details: messageOf(error) });
  }

  #trailers(status: CallStatus | undefined): HeaderList {
    if (!this.#headSent) return statusOnly(status);
    return status === undefined ? okTrailers : statusTrailers(status);
  }

  #read(bytes: Uint8Array, start: number, end: number): void {
    if (this.#reader === undefined) {
      const { reading, onMessage } = this.route;
      const message = wholeMessage(bytes, start, end, reading);
      if (message !== undefined && end - start === messageHeadBytes + message.length) {
        onMessage(this, message);
        return;
      }
      this.#reader = new MessageReader(reading, (whole) => {
        if (!this.#ended) onMessage(this, whole);
      });
    }
    this.#reader.push(bytes, start, end);
    if (!this.#ended) this.host.partialRequests.update(this, this.#reader.bufferBytes);
  }

  #release(): void {
    if (this.#timer !== undefined) clearTimeout(this.#timer);
    if (this.#reader === undefined) return;
    this.#reader.discard();
    this.host.partialRequests.remove(this);
  }

  #expire(): void {
    this.end({ code: rpcStatus.deadlineExceeded, details: "context deadline exceeded" });
    this.#cancel();
  }

  #cancel(): void {
    this.#cancelled = true;
    const callbacks = this.#onCancel ?? [];
    this.#onCancel = undefined;
    for (const callback of callbacks) callback();
  }

  #notifyDrained(): void {
    const waiting = this.#onRoom;
    if (waiting === undefined) return;
    this.#onRoom = undefined;
    for (const resolve of waiting) resolve();
  }
}

/** Rejects a call whose headers exceed the limits. */
export function refuseOversized(stream: Stream): void {
  stream.end(statusOnly({ code: rpcStatus.resourceExhausted, details: "received metadata size exceeds limit" }));
}
