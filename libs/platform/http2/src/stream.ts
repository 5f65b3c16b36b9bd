// One stream (RFC 9113 §5.1): its state, its windows and its API. The state is two flags, whether each side has ended,
// and `closed` once nothing more can be sent or received. Only the connection and the sender modify the fields; users
// call the methods.
import type { ReceiveWindow } from "./flow-window.ts";
import type { HeaderList } from "./hpack-encoder.ts";
import type { MessageHead } from "./message-head.ts";
import type { SendQueue } from "./send-queue.ts";

/** Receives a stream's events. Every stream ends with `ended`, with trailers, or with `onReset`. */
export interface StreamReceiver {
  /** The response, on the client's side. */
  onHead?(head: MessageHead, ended: boolean): void;
  /** The payload `bytes[start..end)`, valid only during the call. */
  onData(bytes: Uint8Array, start: number, end: number, ended: boolean): void;
  /** The last thing to arrive. */
  onTrailers(head: MessageHead): void;
  /** The stream or its connection was reset, by the peer or because of a protocol error. */
  onReset(code: number): void;
  /** After `stream.wantsDrain` was set: less than `drainBytes` waits to be sent. */
  onDrain(): void;
  /** Called once, however the stream ended, when its buffers have been released. */
  onClosed?(): void;
}

/** What a stream asks of its connection. */
export interface StreamHost {
  /** Bytes of all its streams that are not in a frame yet. */
  readonly queuedBytes: number;
  sendHeaders(stream: Stream, list: HeaderList): void;
  sendData(stream: Stream, first: Uint8Array, second: Uint8Array | undefined): void;
  sendLast(stream: Stream, data: Uint8Array): void;
  sendEnd(stream: Stream, trailers: HeaderList | undefined): void;
  sendReset(stream: Stream, code: number): void;
  giveCredit(stream: Stream): void;
}

export class Stream {
  readonly id: number;
  readonly #host: StreamHost;
  receiver: StreamReceiver | undefined;
  /** What this side may send. */
  sendWindow: number;
  sentBytes = 0;
  /** Made by the first DATA frame that is not the last. */
  receiveWindow: ReceiveWindow | undefined = undefined;
  /** Bytes received while paused, for which the peer has not been given credit yet. */
  unread = 0;
  paused = false;
  /** The rest of the declared content-length; negative if none was declared. */
  expectedBytes = -1;
  /** The head has been received; on a server always. */
  headReceived = true;
  remoteEnded = false;
  localEnded = false;
  closed = false;
  queue: SendQueue | undefined = undefined;
  /** To be sent behind the queue, to end the stream. */
  ending: { readonly trailers: HeaderList | undefined } | undefined = undefined;
  /** Whether it is in one of the sender's queues. */
  scheduled = false;
  /** The user waits for `onDrain`. */
  wantsDrain = false;

  constructor(id: number, sendWindow: number, host: StreamHost) {
    this.id = id;
    this.sendWindow = sendWindow;
    this.#host = host;
    this.receiver = undefined;
  }

  /** Bytes handed over that are not in a frame yet. */
  get queuedBytes(): number {
    return this.queue === undefined ? 0 : this.queue.bytes;
  }

  /** The same for all streams of its connection. */
  get connectionQueuedBytes(): number {
    return this.#host.queuedBytes;
  }

  /** Sends a header list that does not end the stream. */
  headers(list: HeaderList): void {
    if (!this.closed && !this.localEnded) this.#host.sendHeaders(this, list);
  }

  /**
   * Sends data as the windows allow. The bytes must not be modified afterwards, except that with two parts the first
   * may be reused after the call.
   */
  data(first: Uint8Array, second?: Uint8Array): void {
    if (!this.closed && !this.localEnded && this.ending === undefined) this.#host.sendData(this, first, second);
  }

  /** Sends the last data, which ends this side. */
  last(data: Uint8Array): void {
    if (!this.closed && !this.localEnded && this.ending === undefined) this.#host.sendLast(this, data);
  }

  /** Ends this side behind all data, with trailers or without. */
  end(trailers?: HeaderList): void {
    if (!this.closed && !this.localEnded && this.ending === undefined) this.#host.sendEnd(this, trailers);
  }

  /** Ends both sides now; the receiver hears nothing more. */
  reset(code: number): void {
    if (!this.closed) this.#host.sendReset(this, code);
  }

  /** Withholds flow-control credit until `resume`; data within the current window still arrives. */
  pause(): void {
    this.paused = true;
  }

  resume(): void {
    if (!this.paused) return;
    this.paused = false;
    if (!this.closed) this.#host.giveCredit(this);
  }
}
