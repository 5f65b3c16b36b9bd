// The HTTP/2 connections of one listener, on @keelson/http2, because Node's implementation costs more than most
// requests do. Each connection has limits on its streams and running handlers, including those of cancelled requests.
import { randomUUID } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { errorCode, type MessageHead, type Stream } from "@keelson/http2";
import type { HttpHandler } from "@keelson/ports";
import { ConnectionPump } from "../grpc/connection-pump.ts";
import { Intake } from "../grpc/intake.ts";
import { type Client, Http2Exchange } from "./http2-exchange.ts";
import { goawayAckTimeoutMs, handlersPerSessionMax, requestStepsPerRound, streamsPerSessionMax } from "./limits.ts";
import { peerCertificate } from "./request.ts";

export class Http2Connections {
  readonly #handler: HttpHandler;
  readonly #pumps = new Set<ConnectionPump>();
  readonly #intake = new Intake(requestStepsPerRound);

  constructor(handler: HttpHandler) {
    this.#handler = handler;
  }

  accept(socket: TLSSocket): void {
    socket.on("error", () => socket.destroy());
    let closing: NodeJS.Timeout | undefined;
    const client: Client = {
      remoteAddress: socket.remoteAddress ?? "",
      connectionId: randomUUID(),
      get clientCertificate() {
        return peerCertificate(socket, socket);
      },
      closeConnection: () => {
        pump.connection.drain();
        closing ??= setTimeout(() => pump.connection.refuseNewStreams(), goawayAckTimeoutMs).unref();
      },
    };
    let running = 0;
    const leave = (): void => void running--;
    const onRequest = (stream: Stream, head: MessageHead): void => {
      if (running >= handlersPerSessionMax) {
        stream.reset(errorCode.refusedStream);
        return;
      }
      const exchange = new Http2Exchange(stream, head, client);
      stream.receiver = exchange;
      running++;
      void this.#serve(exchange).then(leave);
    };
    const pump = new ConnectionPump(
      socket,
      "server",
      {
        onRequest,
        onGoaway: () => undefined, // the client ends its streams, then the connection
        onPong: () => undefined,
        onClosed: () => this.#pumps.delete(pump),
      },
      { intake: this.#intake, streamsMax: streamsPerSessionMax },
    );
    this.#pumps.add(pump);
  }

  /** Clients open their next request elsewhere, while those in progress finish. */
  drain(): void {
    for (const { connection } of this.#pumps) connection.drain();
  }

  async #serve(exchange: Http2Exchange): Promise<void> {
    if (exchange.isTooLarge) {
      exchange.head(431, {});
      exchange.end();
      return;
    }
    try {
      await this.#handler(exchange, exchange);
    } catch {
      // The handler reports its own failures; one that escapes must not leave the client waiting.
      exchange.head(500, {});
      exchange.end();
    }
  }
}
