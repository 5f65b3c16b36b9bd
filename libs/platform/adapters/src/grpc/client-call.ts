// The client side of one gRPC call on an HTTP/2 stream: sends request messages, receives response messages and one
// status. Messages are buffered while it waits for a connection. A call that the server provably did not process
// (REFUSED_STREAM, or above the last stream id of a GOAWAY) is retried once. Created by rpc-client.ts.
import { concatBytes, type Init } from "@keelson/base";
import { errorCode, type HeaderList, type MessageHead, type Stream } from "@keelson/http2";
import { RpcError, type RpcMethod, rpcStatus, type RpcStatusCode, type RpcStream, timerMsMax } from "@keelson/ports";
import type { CallLink, LinkCall } from "./client-link.ts";
import { Inbox } from "./inbox.ts";
import { receiveBytesMax, streamBufferBytesMax } from "./limits.ts";
import { MessageReader, messageHeadBytes, writeMessageHead } from "./message-reader.ts";
import { decodeStatusText } from "./status.ts";

/** The channel that makes the call. */
export interface CallOwner {
  /** Requests a stream; the call's `begin` or `refuse` follows, now or later. */
  submit(call: ClientCall): void;
  /** Releases a finished call. */
  forget(call: ClientCall): void;
}

export type CallOptions = {
  readonly head: HeaderList;
  readonly timeoutMs: number | undefined;
  /** Takes a response message. If it throws, the call ends with INTERNAL. */
  readonly onMessage: (message: Uint8Array) => void;
  /** The call has ended; undefined means OK. */
  readonly onStatus: (error: RpcError | undefined) => void;
};

const scratchHead = new Uint8Array(messageHeadBytes);

export class ClientCall implements LinkCall {
  readonly head: HeaderList;
  readonly #options: CallOptions;
  readonly #owner: CallOwner;
  #link: CallLink | undefined;
  #stream: Stream | undefined;
  /** Buffered requests: all until there is a stream, and a single one until a response arrives, for a retry. */
  #kept: Uint8Array[] = [];
  #keptBytes = 0;
  #sent = 0;
  #requestsEnded = false;
  #paused = false;
  #reader: MessageReader | undefined;
  #timer: NodeJS.Timeout | undefined;
  #over = false;
  #answered = false;
  #tries = 0;
  #onRoom: (() => void)[] | undefined;

  constructor(owner: CallOwner, options: CallOptions) {
    this.#owner = owner;
    this.#options = options;
    this.head = options.head;
    if (options.timeoutMs !== undefined)
      this.#timer = setTimeout(() => this.#expire(), Math.min(options.timeoutMs, timerMsMax));
  }

  get over(): boolean {
    return this.#over;
  }

  // Called by the user.

  /** False when the caller should wait for `drained`. */
  send(message: Uint8Array): boolean {
    if (this.#over || this.#requestsEnded) return true;
    this.#sent++;
    const stream = this.#stream;
    if (stream === undefined) {
      this.#kept.push(message);
      this.#keptBytes += message.length;
      return this.#keptBytes < streamBufferBytesMax;
    }
    this.#kept = [];
    stream.data(writeMessageHead(scratchHead, message.length), message);
    return stream.queuedBytes < streamBufferBytesMax;
  }

  /** `send` for a message in two parts, of which only the first is copied. */
  sendParts(front: Uint8Array, tail: Uint8Array): boolean {
    const stream = this.#stream;
    if (stream === undefined || this.#over || this.#requestsEnded) return this.send(concatBytes([front, tail]));
    this.#sent++;
    this.#kept = [];
    stream.data(concatBytes([writeMessageHead(scratchHead, front.length + tail.length), front]), tail);
    return stream.queuedBytes < streamBufferBytesMax;
  }

  flush(): void {
    this.#link?.flush();
  }

  drained(): Promise<void> {
    const stream = this.#stream;
    const waiting = stream === undefined ? this.#keptBytes : stream.queuedBytes;
    if (this.#over || waiting < streamBufferBytesMax) return Promise.resolve();
    if (stream !== undefined) stream.wantsDrain = true;
    return new Promise((resolve) => (this.#onRoom ??= []).push(resolve));
  }

  endRequests(): void {
    if (this.#requestsEnded) return;
    this.#requestsEnded = true;
    this.#stream?.end();
  }

  cancel(status: RpcStatusCode, text: string): void {
    this.#stream?.reset(errorCode.cancel);
    this.#finish(new RpcError(status, text));
  }

  /** Withholds flow-control credit from the server until `resume`. */
  pause(): void {
    this.#paused = true;
    this.#stream?.pause();
  }

  resume(): void {
    this.#paused = false;
    this.#stream?.resume();
  }

  // Called by the connection.

  /** Sends the buffered requests on the stream. */
  begin(stream: Stream, link: CallLink): void {
    this.#stream = stream;
    this.#link = link;
    this.#tries++;
    if (this.#paused) stream.pause();
    for (const message of this.#kept) stream.data(writeMessageHead(scratchHead, message.length), message);
    if (!this.#repeatable) this.#kept = [];
    if (this.#requestsEnded) stream.end();
    if (stream.queuedBytes >= streamBufferBytesMax) stream.wantsDrain = true;
    else this.#notifyDrained();
  }

  /** Fails the call because there is no connection. */
  refuse(error: RpcError): void {
    this.#finish(error);
  }

  // StreamReceiver

  onHead(head: MessageHead, ended: boolean): void {
    this.#answered = true;
    const status = Number(head.pseudo[":status"]);
    if (head.headers["content-type"]?.startsWith("application/grpc") !== true && status !== 200) {
      const interrupted = status >= 500;
      this.#break(new RpcError(httpStatus(status), `Received HTTP status code ${status}`, { interrupted }));
    } else if (ended) this.onTrailers(head);
    else {
      const options = { maxBytes: receiveBytesMax, encoding: head.headers["grpc-encoding"], shared: false };
      this.#reader = new MessageReader(options, (message) => {
        if (!this.#over) this.#options.onMessage(message);
      });
    }
  }

  onData(bytes: Uint8Array, start: number, end: number, ended: boolean): void {
    if (this.#over) return;
    try {
      this.#reader?.push(bytes, start, end);
    } catch (error) {
      if (error instanceof RpcError) this.#break(error);
      else this.#break(new RpcError(rpcStatus.internal, `the response cannot be read: ${String(error)}`));
      return;
    }
    if (ended) this.#finish(endedWithoutStatus());
  }

  onTrailers({ headers }: MessageHead): void {
    const code = Number(headers["grpc-status"] ?? Number.NaN);
    if (code === rpcStatus.ok) this.#finish(undefined);
    else if (Number.isInteger(code)) {
      this.#finish(new RpcError(code as RpcStatusCode, decodeStatusText(headers["grpc-message"] ?? "")));
    } else this.#finish(endedWithoutStatus());
  }

  onReset(code: number): void {
    if (this.#over) return;
    if (code === errorCode.refusedStream && this.#repeatable && this.#tries < 2) {
      this.#stream = undefined;
      this.#owner.submit(this);
    } else if (this.#link?.lost === true) this.#finish(new RpcError(rpcStatus.unavailable, "connection lost"));
    else {
      const status = resetStatus(code);
      const interrupted = status === rpcStatus.internal;
      this.#finish(new RpcError(status, `stream reset with code ${code}`, { interrupted }));
    }
  }

  onDrain(): void {
    this.#notifyDrained();
  }

  onClosed(): void {
    this.#link?.next();
  }

  /** Whether the call can be retried: it had no effect, and all of its requests are still buffered. */
  get #repeatable(): boolean {
    return !this.#answered && this.#requestsEnded && this.#sent === this.#kept.length && this.#sent <= 1;
  }

  #expire(): void {
    this.cancel(rpcStatus.deadlineExceeded, "Deadline exceeded");
  }

  /** Ends the call because of what the server sent. */
  #break(error: RpcError): void {
    this.#stream?.reset(errorCode.cancel);
    this.#finish(error);
  }

  #finish(error: RpcError | undefined): void {
    if (this.#over) return;
    this.#over = true;
    clearTimeout(this.#timer);
    this.#kept = [];
    // A server may finish the call before the client has sent all requests.
    if (this.#stream?.closed === false && !this.#stream.localEnded) this.#stream.reset(errorCode.noError);
    this.#owner.forget(this);
    this.#options.onStatus(error);
    this.#notifyDrained();
  }

  #notifyDrained(): void {
    const waiting = this.#onRoom;
    if (waiting === undefined) return;
    this.#onRoom = undefined;
    for (const resolve of waiting) resolve();
  }
}

/** The client's end of a call with streams, over a call that `start` makes. */
export function openStream<Request, Response>(
  method: RpcMethod<Request, Response>,
  start: (options: Pick<CallOptions, "onMessage" | "onStatus">) => ClientCall,
): RpcStream<Request, Response> {
  const inbox = new Inbox<Response>({ pause: () => call.pause(), resume: () => call.resume() });
  const call = start({
    onMessage: (message) => inbox.push(method.decodeResponse(message)),
    onStatus: (error) => inbox.finish(error),
  });
  return {
    send: (message: Init<Request>) => {
      if (call.over) return true;
      const parts = method.encodeRequestParts?.(message);
      return parts === undefined ? call.send(method.encodeRequest(message)) : call.sendParts(...parts);
    },
    flush: () => call.flush(),
    drained: () => call.drained(),
    end: () => call.endRequests(),
    responses: inbox,
    cancel: () => {
      inbox.abort(new RpcError(rpcStatus.canceled, "Cancelled on client"));
      call.cancel(rpcStatus.canceled, "Cancelled on client");
    },
  };
}

function endedWithoutStatus(): RpcError {
  return new RpcError(rpcStatus.unknown, "the call ended without a status", { interrupted: true });
}

/** gRPC's mapping of HTTP/2 error codes to status codes. */
function resetStatus(code: number): RpcStatusCode {
  switch (code) {
    case errorCode.refusedStream:
      return rpcStatus.unavailable;
    case errorCode.cancel:
      return rpcStatus.canceled;
    case errorCode.enhanceYourCalm:
      return rpcStatus.resourceExhausted;
    case errorCode.inadequateSecurity:
      return rpcStatus.permissionDenied;
    default:
      return rpcStatus.internal;
  }
}

/** gRPC's mapping of HTTP statuses to status codes, for servers that do not speak gRPC. */
function httpStatus(status: number): RpcStatusCode {
  switch (status) {
    case 400:
      return rpcStatus.internal;
    case 401:
      return rpcStatus.unauthenticated;
    case 403:
      return rpcStatus.permissionDenied;
    case 404:
      return rpcStatus.unimplemented;
    case 429:
    case 502:
    case 503:
    case 504:
      return rpcStatus.unavailable;
    default:
      return rpcStatus.unknown;
  }
}
