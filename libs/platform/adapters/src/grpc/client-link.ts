// One client connection: dials, speaks HTTP/2, sends keepalive pings, and assigns streams to calls within the server's
// limit. It is not reused: after a loss or GOAWAY its owner creates another. Used by rpc-client.ts for gRPC and by
// http/http2-origin.ts for HTTP.
import { connect, Socket } from "node:net";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { Deque } from "@keelson/base";
import type { HeaderList, Stream, StreamReceiver } from "@keelson/http2";
import type { ClientTls } from "@keelson/ports";
import { connectProblem, tcpOptions, tlsOptionsFor } from "../dial/client-options.ts";
import { ConnectionPump } from "./connection-pump.ts";
import { clientKeepaliveMs, clientKeepaliveTimeoutMs, connectTimeoutMs } from "./limits.ts";

/** One request and its response on a connection. */
export interface LinkCall extends StreamReceiver {
  readonly head: HeaderList;
  /** The call has ended or was cancelled. */
  readonly over: boolean;
  /** Sends the rest of the request. */
  begin(stream: Stream, link: CallLink): void;
}

/** The connection that a call's stream is on. */
export interface CallLink {
  /** The transport has closed, so the outcome of the call is unknown. */
  readonly lost: boolean;
  /** A stream has closed, so a queued call can start. */
  next(): void;
  /** Writes the pending output. */
  flush(): void;
}

export type LinkTarget = {
  readonly address: string;
  readonly tls: ClientTls | undefined;
  /** The name to verify the certificate against; undefined means the host of the address. */
  readonly serverName: string | undefined;
  /** Also offer HTTP/1.1 in ALPN. If the server picks it, the connection is closed and `speaksHttp1` is set. */
  readonly offersHttp1?: boolean;
};

export type LinkEvents = {
  /** The server has shown that it speaks HTTP/2. */
  readonly onReady: () => void;
  /** The server is draining: no new calls, but those in flight continue. */
  readonly onGoaway: () => void;
  /** The connection closed or was never established; calls that had a stream have been notified. */
  readonly onLost: (problem: string) => void;
};

export class ClientLink<Call extends LinkCall> implements CallLink {
  readonly #events: LinkEvents;
  readonly #pump: ConnectionPump;
  readonly #socket: Socket;
  /** Calls queued beyond the server's limit of concurrent streams. */
  readonly #waiting = new Deque<Call>();
  #ready = false;
  #closing = false;
  #problem = "connection closed";
  #receivedBytes = 0;
  readonly #isLocal: boolean;
  #speaksHttp1 = false;
  #keepalive: NodeJS.Timeout | undefined;
  #deadline: NodeJS.Timeout | undefined;

  constructor(target: LinkTarget, events: LinkEvents) {
    this.#events = events;
    this.#isLocal = target.address.startsWith("unix:");
    this.#socket = dial(target);
    this.#socket.setNoDelay(true);
    this.#deadline = setTimeout(() => this.#giveUp("timed out connecting"), connectTimeoutMs);
    this.#socket.on("error", (error) => (this.#problem = connectProblem(error)));
    if (target.offersHttp1 === true) this.#socket.once("secureConnect", () => this.#requireHttp2());
    this.#pump = new ConnectionPump(this.#socket, "client", {
      onRequest: () => {},
      onSettled: () => this.#settled(),
      onGoaway: (code, text) => this.#goaway(code, text),
      onPong: () => this.#alive(),
      onClosed: (end) => this.#closed(end?.text),
    });
  }

  /** Whether the connection has closed; already true while its calls are being notified. */
  get lost(): boolean {
    return this.#pump.connection.over;
  }

  /** The server has answered in HTTP/2. */
  get ready(): boolean {
    return this.#ready;
  }

  /** Whether it accepts calls, which may be queued. */
  get usable(): boolean {
    return this.#ready && !this.lost && !this.#closing && !this.#pump.connection.goneAway;
  }

  /** Whether a call would start at once. */
  get hasRoom(): boolean {
    return this.#pump.connection.canOpen;
  }

  flush(): void {
    this.#pump.flush();
  }

  /** Whether the server picked HTTP/1.1 in ALPN; known after the handshake. */
  get speaksHttp1(): boolean {
    return this.#speaksHttp1;
  }

  /** Bytes received so far. */
  get receivedBytes(): number {
    return this.#socket.bytesRead;
  }

  open(call: Call): void {
    const { connection } = this.#pump;
    if (connection.canOpen) this.#begin(call);
    else this.#waiting.pushBack(call);
  }

  /** A stream has closed, so a queued call can start. */
  next(): void {
    const { connection } = this.#pump;
    while (connection.canOpen) {
      const call = this.#waiting.popFront();
      if (call === undefined) break;
      if (!call.over) this.#begin(call);
    }
    if (this.#closing) this.#closeWhenIdle();
  }

  /** Closes the connection as soon as no call is in flight. */
  retire(): void {
    this.#closing = true;
    if (this.#ready) this.#closeWhenIdle();
    else this.#socket.destroy();
  }

  /** Removes the queued calls, so that they can use another connection. */
  takeWaiting(): Call[] {
    const calls: Call[] = [];
    for (let call = this.#waiting.popFront(); call !== undefined; call = this.#waiting.popFront()) calls.push(call);
    return calls;
  }

  #requireHttp2(): void {
    this.#speaksHttp1 = (this.#socket as TLSSocket).alpnProtocol !== "h2";
    if (this.#speaksHttp1) this.#giveUp("the server does not speak HTTP/2");
  }

  #begin(call: Call): void {
    const { connection } = this.#pump;
    call.begin(connection.open(call.head, call), this);
    // Stream ids are exhausted. As after a GOAWAY, further calls need another connection.
    if (connection.goneAway && !this.lost && !this.#closing) this.#goaway(0, "");
  }

  #settled(): void {
    this.#ready = true;
    clearTimeout(this.#deadline);
    this.#deadline = undefined;
    // No keepalive on Unix sockets: the kernel reports a dead peer at once, and grpc-go servers close connections
    // that ping more often than every five minutes.
    if (!this.#isLocal) this.#keepalive = setInterval(() => this.#beat(), clientKeepaliveMs).unref();
    this.#events.onReady();
  }

  /** Pings if calls are in flight and nothing was received since the last check. */
  #beat(): void {
    const heard = this.#socket.bytesRead !== this.#receivedBytes;
    this.#receivedBytes = this.#socket.bytesRead;
    if (heard || this.#deadline !== undefined || this.#pump.connection.openStreams === 0) return;
    this.#pump.connection.ping();
    this.#deadline = setTimeout(
      () => this.#giveUp("the server does not answer pings"),
      clientKeepaliveTimeoutMs,
    ).unref();
  }

  #alive(): void {
    clearTimeout(this.#deadline);
    this.#deadline = undefined;
  }

  #goaway(code: number, text: string): void {
    if (code !== 0) this.#problem = `the server closed the connection: ${text === "" ? `code ${code}` : text}`;
    this.#events.onGoaway();
    this.retire();
  }

  #closeWhenIdle(): void {
    if (!this.lost && this.#pump.connection.openStreams === 0) this.#pump.end();
  }

  #giveUp(problem: string): void {
    this.#problem = problem;
    this.#socket.destroy();
  }

  #closed(text: string | undefined): void {
    clearTimeout(this.#deadline);
    clearInterval(this.#keepalive);
    if (text !== undefined && text !== "") this.#problem = text;
    this.#events.onLost(this.#problem);
  }
}

function dial({ address, tls, serverName, offersHttp1 }: LinkTarget): Socket {
  if (address.startsWith("unix:")) return connect({ path: address.replace(/^unix:(\/\/(?=\/))?/, "") });
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
  const port = Number(address.slice(colon + 1));
  if (tls === undefined) return connect({ host, port, ...tcpOptions });
  try {
    const ALPNProtocols = offersHttp1 === true ? ["h2", "http/1.1"] : ["h2"];
    return connectTls({
      host,
      port,
      ALPNProtocols,
      ...tcpOptions,
      ...tlsOptionsFor(serverName ?? tls.serverName ?? host, tls),
    });
  } catch (error) {
    // Unusable credentials fail like any other attempt to connect, and may have been replaced before the next.
    return new Socket().destroy(error as Error);
  }
}
