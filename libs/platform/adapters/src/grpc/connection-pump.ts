// Moves bytes between a socket and an HTTP/2 connection. Output is written once per event loop turn, after all
// microtasks, so a batch of responses costs one system call. When the socket is full, stream data is held back; if
// control frames pile up as well, reading pauses too.
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { Deque } from "@keelson/base";
import {
  Connection,
  errorCode,
  outputBytesSoftMax,
  type ConnectionEnd,
  type ConnectionHost,
  type Role,
} from "@keelson/http2";
import { countTraffic } from "../memory/tune-program.ts";
import type { Intake, Taken } from "./intake.ts";
import { lingerMs, prefaceTimeoutMs } from "./limits.ts";
import { asBytes } from "./raw-bytes.ts";

/** Events for the pump's owner. */
export type PumpEvents = Pick<ConnectionHost, "onRequest" | "onGoaway" | "onPong"> & {
  /** The peer's SETTINGS have arrived. */
  readonly onSettled?: () => void;
  /** The socket has closed; its streams have already been notified. */
  readonly onClosed: (end: ConnectionEnd | undefined) => void;
};

/** Options for the server side of a connection. */
export type Serving = {
  /** Shared by all connections of a server. */
  readonly intake: Intake;
  /** Streams that a client may have open at once. */
  readonly streamsMax?: number;
};

export class ConnectionPump {
  readonly socket: Socket;
  readonly connection: Connection;
  readonly #events: PumpEvents;
  #end: ConnectionEnd | undefined;
  #writable = true;
  /** What the socket has not written yet, in order. */
  readonly #unwritten = new Deque<Uint8Array>();
  /** Reading is paused while output piles up, and while the connection waits for the next intake round. */
  #held = false;
  #awaitsRound = false;
  readonly #intake: Intake | undefined;
  readonly #taken: Taken = { round: 0, steps: 0 };
  #settled = false;
  #timer: NodeJS.Timeout | undefined;
  readonly #flushLater = (): void => process.nextTick(this.#flush);
  readonly #flush = (): void => this.flush();
  /** TLS completes each write a turn later; only then can its buffer be reused. */
  readonly #written: (() => void) | undefined;

  constructor(socket: Socket, role: Role, events: PumpEvents, serving?: Serving) {
    this.#intake = serving?.intake;
    this.socket = socket;
    this.#events = events;
    this.#written = socket instanceof TLSSocket ? () => this.#recycle() : undefined;
    const host: ConnectionHost = {
      // A tick scheduled from a microtask runs after all pending microtasks. A client waits until every ready socket has
      // been read, since its calls come from the requests of many connections.
      onOutput: role === "client" ? () => void setImmediate(this.#flush) : () => queueMicrotask(this.#flushLater),
      onRequest: (stream, head, ended) => {
        events.onRequest(stream, head, ended);
        this.#countStep();
      },
      onBodyEnd: () => this.#countStep(),
      onGoaway: events.onGoaway,
      onPong: events.onPong,
      onEnd: (end) => this.#close(end),
    };
    this.connection = new Connection(role, host, serving?.streamsMax);
    this.#timer = setTimeout(() => socket.destroy(), prefaceTimeoutMs);
    socket.on("data", (chunk: Buffer) => {
      this.#receive(asBytes(chunk));
      countTraffic(chunk.length);
    });
    socket.on("drain", () => this.#drained());
    socket.once("close", () => this.#closed());
    this.connection.start();
  }

  /** Writes the pending output. */
  flush(): void {
    const { connection, socket } = this;
    while (this.#writable && connection.outputBytes > 0) {
      const output = connection.takeOutput();
      if (socket.destroyed) return;
      countTraffic(output.length);
      const more = this.#written === undefined ? socket.write(output) : socket.write(output, this.#written);
      if (this.#written === undefined && socket.writableLength === 0) connection.recycle(output);
      else if (!more || this.#written !== undefined) this.#unwritten.pushBack(output);
      if (!more) {
        this.#writable = false;
        connection.setWritable(false);
      }
      connection.pump();
    }
    if (this.#end !== undefined && connection.outputBytes === 0 && !socket.writableEnded) socket.end();
  }

  /** Sends GOAWAY and closes. */
  end(): void {
    this.connection.end(errorCode.noError, "");
  }

  #receive(chunk: Uint8Array): void {
    const { connection } = this;
    const taken = connection.receive(chunk, performance.now());
    if (this.#awaitsRound) {
      this.socket.pause();
      this.#intake?.wait(() => this.#goOn(chunk.subarray(taken)));
    }
    if (!this.#settled && connection.settled) {
      this.#settled = true;
      if (this.#end === undefined) clearTimeout(this.#timer);
      this.#events.onSettled?.();
    }
    if (!this.#writable && !this.#held && connection.outputBytes > outputBytesSoftMax) {
      this.#held = true;
      this.socket.pause();
    }
  }

  #countStep(): void {
    if (this.#intake?.step(this.#taken) !== false) return;
    this.#awaitsRound = true;
    this.connection.interrupt();
  }

  #goOn(rest: Uint8Array): void {
    this.#awaitsRound = false;
    this.#receive(rest);
    this.#resume();
  }

  #resume(): void {
    if (!this.#held && !this.#awaitsRound) this.socket.resume();
  }

  #recycle(): void {
    const output = this.#unwritten.popFront();
    if (output !== undefined) this.connection.recycle(output);
  }

  #drained(): void {
    if (this.#writable) return;
    this.#writable = true;
    if (this.#written === undefined) this.#recycle();
    if (this.#held) {
      this.#held = false;
      this.#resume();
    }
    this.connection.setWritable(true);
    this.flush();
  }

  /** Flushes the last output, then closes. A peer that does not close its side in time is disconnected. */
  #close(end: ConnectionEnd): void {
    this.#end = end;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.socket.destroy(), lingerMs).unref();
    queueMicrotask(this.#flushLater);
  }

  #closed(): void {
    clearTimeout(this.#timer);
    this.connection.lost();
    this.#events.onClosed(this.#end);
  }
}
