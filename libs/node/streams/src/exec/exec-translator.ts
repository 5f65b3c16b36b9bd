// Translates exec and attach between WebSocket clients using `v5.channel.k8s.io` (kubectl 1.30 and later) and kubelets
// or runtimes using SPDY/3.1. Each WebSocket message begins with its channel number. A message on channel 255 closes
// the channel that it names, which is how `cat file | kubectl exec -i` signals EOF.
import { assert, emptyBytes, utf8 } from "@keelson/base";
import { type SpdyEvent, SpdyReader } from "../spdy/frame-reader.ts";
import { dataFrame, ping, SpdyWriter } from "../spdy/frame-writer.ts";
import { Outbox, type Translator } from "../translator.ts";
import { closeCodes } from "../websocket/frame-writer.ts";
import { WebSocketEnd } from "../websocket/server-end.ts";
import type { ExecStreams } from "./stream-options.ts";

export const channels = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4, close: 255 } as const;

type Stream = { readonly channel: number; replied: boolean; ended: boolean };

/** Reported if the connection ends before the exit status arrives on the error stream. */
const lostStatus = "the connection to the container ended before its command did";

export class ExecTranslator implements Translator {
  readonly #client: WebSocketEnd;
  readonly #reader = new SpdyReader();
  readonly #toServer = new Outbox();
  readonly #streams = new Map<number, Stream>();
  /** Channel of the current message; undefined before its first byte. */
  #channel: number | undefined;
  #hasStatus = false;
  #over = false;

  constructor(streams: ExecStreams) {
    this.#client = new WebSocketEnd((bytes, first) => this.#fromChannel(bytes, first));
    const writer = new SpdyWriter();
    const wanted = [
      ["error", true],
      ["stdin", streams.stdin],
      ["stdout", streams.stdout],
      ["stderr", streams.stderr],
      ["resize", streams.tty],
    ] as const;
    for (const [name, is] of wanted) {
      if (!is) continue;
      const streamId = this.#streams.size * 2 + 1;
      this.#streams.set(streamId, { channel: channels[name], replied: false, ended: false });
      this.#toServer.put(writer.synStream(streamId, { streamType: name }));
    }
  }

  /** Data before a stream's reply would be dropped by the other side. */
  get takesClient(): boolean {
    return this.#streams.values().every((stream) => stream.replied);
  }

  get over(): boolean {
    return this.#over || this.#client.over;
  }

  fromClient(bytes: Uint8Array): void {
    assert(this.takesClient, "client data is read only once all streams are open");
    this.#client.receive(bytes);
  }

  fromServer(bytes: Uint8Array): void {
    for (const event of this.#reader.push(bytes)) this.#onEvent(event);
  }

  serverEnded(): void {
    if (this.over) return;
    if (!this.#hasStatus) this.#sendFailure(lostStatus);
    this.#finish(closeCodes.normal);
  }

  stop(reason: string): void {
    if (this.over) return;
    this.#sendFailure(reason);
    this.#finish(closeCodes.goingAway);
  }

  takeForClient(): readonly Uint8Array[] {
    return this.#client.take();
  }

  takeForServer(): readonly Uint8Array[] {
    return this.#toServer.take();
  }

  #fromChannel(bytes: Uint8Array, first: boolean): void {
    if (first) this.#channel = undefined;
    let rest = bytes;
    if (this.#channel === undefined) {
      if (bytes.length === 0) return;
      this.#channel = bytes[0];
      rest = bytes.subarray(1);
    }
    if (rest.length === 0) return;
    if (this.#channel === channels.close) return this.#send(rest[0] ?? 0, emptyBytes, true);
    this.#send(this.#channel ?? 0, rest, false);
  }

  #send(channel: number, bytes: Uint8Array, fin: boolean): void {
    if (channel !== channels.stdin && channel !== channels.resize) return;
    for (const [streamId, stream] of this.#streams)
      if (stream.channel === channel && !stream.ended) this.#toServer.put(dataFrame(streamId, bytes, fin));
  }

  #onEvent(event: SpdyEvent): void {
    if (event.kind === "ping") {
      if (event.id % 2 === 0) this.#toServer.put(ping(event.id));
    } else if (event.kind === "broken") {
      this.stop(`protocol error from the container runtime: ${event.problem}`);
    } else if ("streamId" in event) {
      const stream = this.#streams.get(event.streamId);
      if (stream !== undefined) this.#onStream(event, stream);
    }
  }

  #onStream(event: SpdyEvent & { readonly streamId: number }, stream: Stream): void {
    if (event.kind === "data" && event.bytes.length > 0) {
      if (stream.channel === channels.error) this.#hasStatus = true;
      this.#client.send(new Uint8Array([stream.channel]), event.bytes);
    }
    stream.replied = true;
    if (event.kind === "reset" || ("fin" in event && event.fin)) stream.ended = true;
    const said = [...this.#streams.values()].filter(({ channel }) => channel !== channels.stdin);
    const open = said.some(({ channel, ended }) => channel !== channels.resize && !ended);
    if (!open) this.#finishWithStatus();
  }

  /** A successful command may send nothing on its error stream. */
  #finishWithStatus(): void {
    if (this.over) return;
    if (!this.#hasStatus) this.#client.send(new Uint8Array([channels.error]), success);
    this.#finish(closeCodes.normal);
  }

  #sendFailure(message: string): void {
    const status = { kind: "Status", apiVersion: "v1", metadata: {}, status: "Failure" };
    const failure = { ...status, message, reason: "InternalError", details: { causes: [{ message }] }, code: 500 };
    this.#client.send(new Uint8Array([channels.error]), utf8(JSON.stringify(failure)));
  }

  #finish(code: number): void {
    this.#over = true;
    this.#client.close(code);
  }
}

const success = utf8(JSON.stringify({ metadata: {}, status: "Success" }));
