// The streaming server of the simulated runtime. As with a real runtime, the kubelet asks for a URL over CRI and then
// proxies the client's connection to it. The server listens on loopback, and a URL's random token admits one connection.
import { AppError, toHex, utf8 } from "@keelson/base";
import type {
  ByteStream,
  Clock,
  Entropy,
  HttpListener,
  HttpRequest,
  HttpResponse,
  HttpServer,
  Scope,
} from "@keelson/ports";
import { RpcError, rpcStatus } from "@keelson/ports";
import { type ExecEnd, execProtocols, type ExecStreams, SpdyExecEnd, WebSocketExecEnd } from "@keelson/streams";
import { pendingStreamsMax, streamUrlLifeMs } from "../limits.ts";
import type { ProcessClient, ProcessConnection } from "../runtime/process.ts";
import { forTerminal, Terminal } from "./terminal.ts";

export type StreamRequest = ExecStreams & {
  /** Connects the client to a process, once the client's streams are open. */
  readonly connect: (client: ProcessClient) => ProcessConnection;
};

export type StreamServerWorld = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: Scope;
  /** Called at the first request, so that a runtime without streams opens no port. */
  readonly httpServer: () => Promise<HttpServer>;
};

export class StreamServer {
  readonly #world: StreamServerWorld;
  readonly #pending = new Map<string, { readonly request: StreamRequest; readonly endsMs: number }>();
  #listener: Promise<HttpListener> | undefined;

  constructor(world: StreamServerWorld) {
    this.#world = world;
  }

  /** Returns the URL at which the request is served. */
  async offer(request: StreamRequest): Promise<string> {
    const { clock, entropy, httpServer } = this.#world;
    this.#listener ??= httpServer().then((server) =>
      server.listen({ address: "127.0.0.1:0", tls: undefined }, (...exchange) => this.#serve(...exchange)),
    );
    const { address } = await this.#listener;
    for (const [path, { endsMs }] of this.#pending) if (endsMs <= clock.monoMs()) this.#pending.delete(path);
    if (this.#pending.size >= pendingStreamsMax)
      throw new RpcError(rpcStatus.resourceExhausted, "maximum number of in-flight requests exceeded");
    const path = `/streams/${toHex(entropy.bytes(16))}`;
    this.#pending.set(path, { request, endsMs: clock.monoMs() + streamUrlLifeMs });
    return `http://${address}${path}`;
  }

  async close(): Promise<void> {
    await (await this.#listener)?.close(0);
  }

  async #serve({ path, headers }: HttpRequest, response: HttpResponse): Promise<void> {
    const pending = this.#pending.get(path);
    this.#pending.delete(path);
    if (pending === undefined || pending.endsMs <= this.#world.clock.monoMs())
      return refuse(response, 404, "this streaming URL is unknown or has expired");
    const isWebSocket = headers["upgrade"]?.toLowerCase() === "websocket";
    const header = isWebSocket ? "sec-websocket-protocol" : "x-stream-protocol-version";
    const known: readonly string[] = isWebSocket ? execProtocols.webSocket : execProtocols.spdy;
    const protocol = known.find((name) => headers[header]?.split(/\s*,\s*/).includes(name));
    if (protocol === undefined || response.switchProtocols === undefined)
      return refuse(response, 400, `a simulated container needs the stream protocol ${known.join(" or ")}`);
    const stream = response.switchProtocols({ [header]: protocol });
    const session = new Session(pending.request, isWebSocket, stream);
    const forget = this.#world.scope.onStop(() => stream.cut());
    try {
      session.flush();
      for await (const chunk of stream.incoming) await session.receive(chunk);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
    } finally {
      forget();
      session.close();
    }
  }
}

/** Joins one client's connection to one process. */
class Session {
  readonly #request: StreamRequest;
  readonly #stream: ByteStream;
  readonly #end: ExecEnd;
  readonly #terminal: Terminal | undefined;
  #process: ProcessConnection | undefined;
  #isBackedUp = false;

  constructor(request: StreamRequest, isWebSocket: boolean, stream: ByteStream) {
    this.#request = request;
    this.#stream = stream;
    this.#terminal = request.tty ? new Terminal() : undefined;
    this.#end = new (isWebSocket ? WebSocketExecEnd : SpdyExecEnd)(request, (bytes) => this.#onInput(bytes));
  }

  /** Resolves when the client may send more. */
  async receive(chunk: Uint8Array): Promise<void> {
    this.#end.receive(chunk);
    this.flush();
    if (this.#isBackedUp) await this.#stream.drained();
  }

  flush(): void {
    if (this.#end.isOpen) this.#connect();
    this.#send();
  }

  close(): void {
    this.#process?.disconnect();
    this.#stream.end();
  }

  #connect(): ProcessConnection {
    this.#process ??= this.#request.connect({
      hasInput: this.#request.stdin,
      write: (stream, bytes) => {
        if (this.#terminal === undefined) this.#end.write(stream, bytes);
        else this.#end.write("stdout", forTerminal(bytes));
        this.#send();
      },
      isBackedUp: () => this.#isBackedUp,
      exit: (code) => {
        this.#end.finish(code);
        this.#send();
      },
    });
    return this.#process;
  }

  #onInput(bytes: Uint8Array | undefined): void {
    if (!this.#end.isOpen) return;
    const process = this.#connect();
    if (bytes === undefined || this.#terminal === undefined) return process.input(bytes);
    for (const event of this.#terminal.type(bytes)) {
      if (event.kind === "echo") this.#end.write("stdout", event.bytes);
      else if (event.kind === "interrupt") process.interrupt();
      else process.input(event.kind === "line" ? event.bytes : undefined);
    }
  }

  #send(): void {
    for (const bytes of this.#end.take()) {
      if (this.#stream.write(bytes) || this.#isBackedUp) continue;
      this.#isBackedUp = true;
      void this.#stream.drained().then(() => (this.#isBackedUp = false));
    }
    if (this.#end.over) this.#stream.end();
  }
}

function refuse(response: HttpResponse, code: number, message: string): void {
  response.head(code, { "content-type": "text/plain; charset=utf-8" });
  response.end(utf8(message));
}
