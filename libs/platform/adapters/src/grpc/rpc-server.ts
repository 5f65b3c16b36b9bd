// The RpcServer port over @keelson/http2. Handlers get decoded messages and may answer with wire bytes, which pass
// through untouched. An RpcError ends the call with its status; anything else is logged and becomes UNKNOWN with the
// message. Plain HTTP requests on the same port, by HTTP/1 or HTTP/2, go to `plainHttp`, if given.
import type { Socket } from "node:net";
import { messageOf } from "@keelson/base";
import { errorCode, type MessageHead, type Stream } from "@keelson/http2";
import {
  type Logger,
  readRpcTimeout,
  type RpcConnection,
  RpcError,
  type RpcListener,
  type RpcListenOptions,
  type RpcMethod,
  RpcPieces,
  type RpcRegistration,
  type RpcServer,
  rpcStatus,
  type RpcTraffic,
  type StreamHandler,
  type UnaryHandler,
} from "@keelson/ports";
import { NestingError } from "@keelson/wire";
import type { ConnectionBudget } from "../node/connection-budget.ts";
import { clientCertificateOf } from "../identity/client-certificate.ts";
import { openAcceptor } from "./acceptor.ts";
import { ConnectionPump, type PumpEvents } from "./connection-pump.ts";
import { HeldConnections } from "./held-connections.ts";
import { Intake } from "./intake.ts";
import { Inbox } from "./inbox.ts";
import {
  callStepsPerRound,
  connectionBufferBytesMax,
  partialRequestBytesMax,
  receiveHeadroomBytes,
  runningCallsMax,
  serverKeepaliveMs,
  serverKeepaliveTimeoutMs,
} from "./limits.ts";
import { PartialRequests } from "./partial-requests.ts";
import { answerPlainly, createPlainHttpServer } from "./plain-http.ts";
import { refuseOversized, ServerCall, type CallHost, type Route } from "./server-call.ts";
import { statusOnly } from "./status.ts";

type Method = RpcMethod<unknown, unknown>;
type Serve = Pick<Route, "onMessage" | "onEnd"> & {
  /** For streaming calls: starts the handler before the first message. */
  readonly onStart?: (call: ServerCall) => void;
};

/** How a request is handled, as decided from its headers. */
type Reception =
  | { readonly kind: "refuse"; readonly refuse: (stream: Stream) => void }
  | { readonly kind: "plain" }
  | { readonly kind: "call"; readonly route: Route; readonly onStart: Serve["onStart"] };

/** Serves gRPC on TCP (plain, TLS, mutual TLS) and unix sockets. */
export function createGrpcServer(options: { readonly logger: Logger; readonly budget?: ConnectionBudget }): RpcServer {
  return {
    listen: async (listenOptions, registrations) => {
      const server = new GrpcServer(listenOptions, registrations, options.logger);
      await server.open(options.budget);
      return server;
    },
  };
}

class GrpcServer implements RpcListener {
  readonly #options: RpcListenOptions;
  readonly #logger: Logger;
  readonly #methods: ReadonlyMap<string, Serve>;
  readonly #pumps = new Set<ConnectionPump>();
  readonly #intake = new Intake(callStepsPerRound);
  readonly #partialRequests = new PartialRequests(partialRequestBytesMax);
  readonly #held = new HeldConnections((socket) => this.#connect(socket));
  #acceptor: Awaited<ReturnType<typeof openAcceptor>> | undefined;
  #http1: ReturnType<typeof createPlainHttpServer>;
  #http1Calls = 0;

  constructor(options: RpcListenOptions, registrations: readonly RpcRegistration[], logger: Logger) {
    this.#options = options;
    this.#logger = logger;
    this.#methods = new Map(registrations.map((entry) => [entry.method.path, serverOf(entry)]));
    this.#http1 = createPlainHttpServer(options, logger);
    this.#http1.on("request", (_request, response) => {
      this.#http1Calls++;
      response.once("close", () => this.#http1Calls--);
    });
  }

  async open(budget: ConnectionBudget | undefined): Promise<void> {
    this.#acceptor = await openAcceptor({
      address: this.#options.address,
      tls: this.#options.tls,
      alsoPlain: this.#options.alsoPlain ?? false,
      budget,
      onHttp2: (socket) => this.#held.accept(socket),
      onHttp1: (socket) => void this.#http1.emit("connection", socket),
    });
    this.#http1.emit("listening"); // it has no socket of its own; this starts Node's request timeout checks
  }

  get address(): string {
    return this.#acceptor?.address ?? this.#options.address;
  }

  traffic(): RpcTraffic {
    return this.#acceptor?.traffic() ?? { receivedBytes: 0, sentBytes: 0 };
  }

  async close(graceMs: number): Promise<void> {
    this.#acceptor?.stop();
    this.#held.releaseAll();
    for (const { connection } of this.#pumps) connection.drain();
    await this.#until(() => this.#openCalls() === 0, graceMs);
    for (const { connection } of this.#pumps) {
      for (const { receiver } of connection.streams()) {
        if (receiver instanceof ServerCall) receiver.end({ code: rpcStatus.unavailable, details: "server stopped" });
      }
      connection.end(errorCode.noError, "");
    }
    await this.#until(() => this.#pumps.size === 0, flushGraceMs);
    this.#http1.close(); // stops those checks
    this.#http1.closeAllConnections();
    this.#acceptor?.destroy();
  }

  async #until(done: () => boolean, limitMs: number): Promise<void> {
    for (let waited = 0; !done() && waited < limitMs; waited += pollMs) {
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
  }

  #openCalls(): number {
    let open = this.#http1Calls;
    for (const { connection } of this.#pumps) open += connection.openStreams;
    return open;
  }

  /** Returns a function that sends GOAWAY. */
  #connect(socket: Socket): () => void {
    const drain = (): void => pump.connection.drain();
    const host = new ServerConnection(socket, {
      logger: this.#logger,
      partialRequests: this.#partialRequests,
      sendAway: (holdMs, isWanted) => {
        this.#held.expect(socket, holdMs, isWanted);
        drain();
      },
    });
    const events: PumpEvents = {
      onRequest: (stream, head) => this.#onRequest(stream, head, host),
      onGoaway: () => {}, // the client ends its streams, then the connection
      onPong: () => host.pong(),
      onClosed: () => {
        this.#pumps.delete(pump);
        host.closed();
      },
    };
    const pump = new ConnectionPump(socket, "server", events, { intake: this.#intake });
    this.#pumps.add(pump);
    host.keepAlive(pump);
    return drain;
  }

  #onRequest(stream: Stream, head: MessageHead, host: CallHost): void {
    const reception = (head.memo ??= this.#receive(head)) as Reception;
    if (reception.kind === "refuse") reception.refuse(stream);
    else if (reception.kind === "plain") answerPlainly(stream, head, { options: this.#options, logger: this.#logger });
    else if (host.running >= runningCallsMax) stream.reset(errorCode.refusedStream);
    else {
      const call = new ServerCall(stream, reception.route, host);
      stream.receiver = call;
      reception.onStart?.(call);
      if (stream.remoteEnded) reception.route.onEnd(call);
    }
  }

  #receive(head: MessageHead): Reception {
    if (head.oversized) return { kind: "refuse", refuse: refuseOversized };
    const contentType = head.headers["content-type"];
    if (contentType?.startsWith("application/grpc") !== true) return { kind: "plain" };
    const path = head.pseudo[":path"] ?? "";
    const serve = this.#methods.get(path);
    if (serve === undefined) {
      const status = statusOnly({ code: rpcStatus.unimplemented, details: this.#unknown(path) });
      return { kind: "refuse", refuse: (stream: Stream) => stream.end(status) };
    }
    const route: Route = {
      path,
      metadata: head.headers,
      timeoutMs: readRpcTimeout(head.headers["grpc-timeout"]),
      reading: {
        maxBytes: this.#options.maxRequestBytes + receiveHeadroomBytes,
        encoding: head.headers["grpc-encoding"],
        shared: serve.onStart === undefined,
      },
      onMessage: serve.onMessage,
      onEnd: serve.onEnd,
    };
    return { kind: "call", route, onStart: serve.onStart };
  }

  #unknown(path: string): string {
    const [, service = "", method = ""] = path.split("/");
    const known = this.#methods.keys().some((other) => other.startsWith(`/${service}/`));
    return known ? `unknown method ${method} for service ${service}` : `unknown service ${service}`;
  }
}

/** Time for the last statuses to be written before the sockets are destroyed. */
const flushGraceMs = 100;
const pollMs = 2;

/** One client connection on the server: the peer's identity, and keepalive. */
class ServerConnection implements CallHost {
  readonly logger: Logger;
  readonly partialRequests: PartialRequests;
  readonly sendAway: RpcConnection["sendAway"];
  readonly #socket: Socket;
  running = 0;
  #peer: string | undefined;
  #peerCommonName: { readonly name: string | undefined } | undefined;
  #pump: ConnectionPump | undefined;
  /** For each unanswered ping, in order. */
  readonly #onPongs: (() => void)[] = [];
  #interval: NodeJS.Timeout | undefined;
  #deadline: NodeJS.Timeout | undefined;

  constructor(
    socket: Socket,
    { logger, partialRequests, sendAway }: Pick<CallHost, "logger" | "partialRequests" | "sendAway">,
  ) {
    this.#socket = socket;
    this.logger = logger;
    this.partialRequests = partialRequests;
    this.sendAway = sendAway;
  }

  get peer(): string {
    const { remoteAddress, remotePort } = this.#socket;
    return (this.#peer ??= remoteAddress === undefined ? "unknown" : `${remoteAddress}:${remotePort}`);
  }

  get peerCommonName(): string | undefined {
    return (this.#peerCommonName ??= { name: clientCertificateOf(this.#socket)?.commonName }).name;
  }

  keepAlive(pump: ConnectionPump): void {
    this.#pump = pump;
    this.#interval = setInterval(() => {
      this.ping(() => clearTimeout(this.#deadline));
      this.#deadline = setTimeout(() => this.#socket.destroy(), serverKeepaliveTimeoutMs).unref();
    }, serverKeepaliveMs).unref();
  }

  ping(onPong: () => void): void {
    this.#onPongs.push(onPong);
    this.#pump?.connection.ping();
  }

  pong(): void {
    this.#onPongs.shift()?.();
  }

  closed(): void {
    clearInterval(this.#interval);
    clearTimeout(this.#deadline);
  }
}

function serverOf(registration: RpcRegistration): Serve {
  const method = registration.method as unknown as Method;
  return registration.kind === "unary"
    ? serveUnary(method, registration.handler as unknown as UnaryHandler<unknown, unknown>)
    : serveStream(method, registration.handler as unknown as StreamHandler<unknown, unknown>);
}

function serveUnary(method: Method, handler: UnaryHandler<unknown, unknown>): Serve {
  const finish = (call: ServerCall, response: unknown): void => {
    if (response instanceof RpcPieces) {
      call.answerInPieces(response).then(
        () => call.host.running--,
        (error: unknown) => fail(call, error),
      );
      return;
    }
    call.host.running--;
    if (call.ended) return;
    try {
      call.answer(response instanceof Uint8Array ? response : method.encodeResponse(response as never));
    } catch (error) {
      call.fail(error);
    }
  };
  const fail = (call: ServerCall, error: unknown): void => {
    call.host.running--;
    call.fail(error);
  };
  return {
    onMessage: (call, message) => {
      if (call.started) return;
      call.started = true;
      const request = decode(method, message);
      call.host.running++;
      try {
        const response = handler(request, call);
        if (response instanceof Promise) {
          response.then(
            (value) => finish(call, value),
            (error: unknown) => fail(call, error),
          );
        } else finish(call, response);
      } catch (error) {
        fail(call, error);
      }
    },
    onEnd: (call) => {
      if (!call.started) call.fail(new RpcError(rpcStatus.internal, "no request message"));
    },
  };
}

function serveStream(method: Method, handler: StreamHandler<unknown, unknown>): Serve {
  const send = (call: ServerCall, message: unknown): boolean => {
    if (message instanceof Uint8Array) return call.send(message);
    const parts = method.encodeResponseParts?.(message as never);
    return parts === undefined ? call.send(method.encodeResponse(message as never)) : call.send(...parts);
  };
  return {
    onStart: (call) => void runStream(call, handler, send),
    onMessage: (call, message) => {
      const inbox = call.inbox as Inbox<unknown>;
      try {
        inbox.push(decode(method, message));
      } catch (error) {
        inbox.finish(error as Error);
      }
    },
    onEnd: (call) => call.inbox?.finish(),
  };
}

async function runStream(
  call: ServerCall,
  handler: StreamHandler<unknown, unknown>,
  send: (call: ServerCall, message: unknown) => boolean,
): Promise<void> {
  const inbox = new Inbox<unknown>(call.stream);
  call.inbox = inbox;
  call.onCancel(() => inbox.abort(new RpcError(rpcStatus.canceled, "context canceled")));
  call.host.running++;
  try {
    const sink = {
      // Messages sent after the client has gone are dropped. Returning true keeps the handler from waiting, so it sees
      // the cancellation in its context.
      send: (message: unknown) => send(call, message),
      sendPieces: (message: RpcPieces) => call.sendPieces(message),
      drained: () => call.drained(),
      isCongested: () => call.stream.connectionQueuedBytes > connectionBufferBytesMax,
      flushHeaders: () => call.sendHead(),
    };
    await handler(inbox, sink, call);
    call.end();
  } catch (error) {
    call.fail(error);
  }
  call.host.running--;
  inbox.abort(new RpcError(rpcStatus.unavailable, "the call has ended"));
}

function decode(method: Method, bytes: Uint8Array): unknown {
  try {
    return method.decodeRequest(bytes);
  } catch (error) {
    if (error instanceof NestingError) throw new RpcError(rpcStatus.invalidArgument, `the request is ${error.problem}`);
    // grpc-go's messages, which differ for streaming calls.
    const streams = method.requestStream || method.responseStream;
    const what = streams ? "failed to unmarshal the received message" : "error unmarshalling request";
    throw new RpcError(rpcStatus.internal, `grpc: ${what}: ${messageOf(error)}`);
  }
}
