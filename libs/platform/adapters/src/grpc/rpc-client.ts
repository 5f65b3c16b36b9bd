// The RpcClient port over @keelson/http2: one connection per channel, opened by the first call and again after each
// loss. Calls fail with RpcError; while the server cannot be reached they fail at once with UNAVAILABLE.
import { InFlightMap, ipFamily, nextBackoffMs } from "@keelson/base";
import type { Init } from "@keelson/base";
import { HeaderList } from "@keelson/http2";
import {
  RpcError,
  rpcStatus,
  type RpcCallOptions,
  type RpcChannel,
  type RpcClient,
  type RpcMethod,
  type RpcStream,
  type TlsMaterial,
} from "@keelson/ports";
import { ClientCall, openStream, type CallOptions, type CallOwner } from "./client-call.ts";
import { ClientLink } from "./client-link.ts";
import { reconnectBackoffMaxMs, reconnectBackoffMinMs } from "./limits.ts";
import { writeTimeout } from "./status.ts";

/** Connects to gRPC servers over TCP (plain, TLS, mutual TLS) and unix sockets. */
export function createGrpcClient(): RpcClient {
  return { connect: (address, tls, serverName) => new GrpcChannel(address, tls, serverName) };
}

class GrpcChannel implements RpcChannel, CallOwner {
  readonly #address: string;
  readonly #tls: Partial<TlsMaterial> | undefined;
  readonly #serverName: string | undefined;
  readonly #heads = new Map<string, HeaderList>();
  readonly #calls = new InFlightMap<ClientCall, true>();
  /** Calls that wait for a connection. */
  #pending: ClientCall[] = [];
  #link: ClientLink<ClientCall> | undefined;
  #retryAtMs = 0;
  #backoffMs = 0;
  #problem = "";
  #closed = false;

  constructor(address: string, tls: Partial<TlsMaterial> | undefined, serverName: string | undefined) {
    this.#address = address;
    this.#serverName = serverName;
    this.#tls = tls;
  }

  unary<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
    options: RpcCallOptions = {},
  ): Promise<Response> {
    if (this.#closed) return Promise.reject(channelClosed());
    return new Promise((resolve, reject) => {
      let answer: { readonly response: Response } | undefined;
      const call = this.#start(method.path, options, {
        onMessage: (message) => (answer = { response: method.decodeResponse(message) }),
        onStatus: (error) => {
          if (error !== undefined) reject(error);
          else if (answer === undefined) reject(new RpcError(rpcStatus.internal, "the call ended without a response"));
          else resolve(answer.response);
        },
      });
      call.send(method.encodeRequest(request));
      call.endRequests();
      this.submit(call);
    });
  }

  stream<Request, Response>(
    method: RpcMethod<Request, Response>,
    options: RpcCallOptions = {},
  ): RpcStream<Request, Response> {
    if (this.#closed) throw channelClosed();
    return openStream(method, (events) => {
      const call = this.#start(method.path, options, events);
      this.submit(call);
      return call;
    });
  }

  close(): void {
    this.#closed = true;
    for (const call of this.#calls.keys()) call.cancel(rpcStatus.canceled, "Cancelled on client");
    this.#link?.retire();
    this.#link = undefined;
  }

  #start(path: string, options: RpcCallOptions, events: Pick<CallOptions, "onMessage" | "onStatus">): ClientCall {
    const call = new ClientCall(this, { head: this.#head(path, options), timeoutMs: options.timeoutMs, ...events });
    this.#calls.set(call, true);
    return call;
  }

  /** The request headers: cached per method, plus those specific to the call. */
  #head(path: string, { metadata, timeoutMs }: RpcCallOptions): HeaderList {
    let head = this.#heads.get(path);
    if (head === undefined) {
      head = new HeaderList([
        [":method", "POST"],
        [":scheme", this.#tls === undefined ? "http" : "https"],
        [":path", path],
        [":authority", this.#authority()],
        ["te", "trailers"],
        ["content-type", "application/grpc"],
        ["user-agent", "keelson-grpc"],
      ]);
      this.#heads.set(path, head);
    }
    if (metadata === undefined && timeoutMs === undefined) return head;
    const passing = Object.entries(metadata ?? {}).map(([name, value]): [string, string] => [
      name.toLowerCase(),
      value,
    ]);
    if (timeoutMs !== undefined) passing.push(["grpc-timeout", writeTimeout(timeoutMs)]);
    return new HeaderList(head.lasting, passing);
  }

  /** A proxy routes by this name, so it is the endpoint's even if the channel dials one of its addresses. */
  #authority(): string {
    const address = this.#address;
    if (address.startsWith("unix:")) return "localhost";
    const name = this.#serverName;
    if (name === undefined || ipFamily(name) !== undefined) return address;
    return name + address.slice(address.lastIndexOf(":"));
  }

  // CallOwner

  submit(call: ClientCall): void {
    if (this.#link?.usable === true) this.#link.open(call);
    else {
      this.#pending.push(call);
      this.#connect();
    }
  }

  forget(call: ClientCall): void {
    this.#calls.delete(call);
  }

  /** Connects for the pending calls, or fails them. */
  #connect(): void {
    if (this.#link !== undefined) return;
    if (this.#closed || performance.now() < this.#retryAtMs) {
      this.#refusePending();
      return;
    }
    const link = new ClientLink<ClientCall>(
      { address: this.#address, tls: this.#tls, serverName: this.#serverName },
      {
        onReady: () => {
          this.#backoffMs = 0;
          for (const call of this.#pending.splice(0)) if (!call.over) link.open(call);
        },
        onGoaway: () => this.#replace(link),
        onLost: (problem) => {
          if (!link.ready) this.#backOff(problem);
          this.#replace(link);
        },
      },
    );
    this.#link = link;
  }

  /** Moves the queued calls of a connection that accepts no more to a new one. */
  #replace(link: ClientLink<ClientCall>): void {
    if (this.#link === link) this.#link = undefined;
    this.#pending.push(...link.takeWaiting());
    if (this.#pending.length > 0) this.#connect();
  }

  #backOff(problem: string): void {
    this.#problem = problem;
    this.#backoffMs = nextBackoffMs(this.#backoffMs, reconnectBackoffMinMs, reconnectBackoffMaxMs);
    this.#retryAtMs = performance.now() + this.#backoffMs;
  }

  #refusePending(): void {
    const text = `No connection established. Last error: ${this.#problem}`;
    for (const call of this.#pending.splice(0))
      call.refuse(new RpcError(rpcStatus.unavailable, text, { unsent: true }));
  }
}

function channelClosed(): RpcError {
  return new RpcError(rpcStatus.canceled, "the channel is closed");
}
