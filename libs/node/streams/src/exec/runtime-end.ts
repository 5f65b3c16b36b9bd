// A container runtime's end of exec and attach, over SPDY or WebSocket. The simulated runtime serves streams with it.
import { emptyBytes, utf8 } from "@keelson/base";
import { SpdyReader } from "../spdy/frame-reader.ts";
import { dataFrame, ping, SpdyWriter } from "../spdy/frame-writer.ts";
import { Outbox } from "../translator.ts";
import { closeCodes } from "../websocket/frame-writer.ts";
import { WebSocketEnd } from "../websocket/server-end.ts";
import { channels } from "./exec-translator.ts";
import type { ExecStreams } from "./stream-options.ts";

/** The subprotocols that the two ends speak, the preferred one first. */
export const execProtocols = {
  spdy: ["v4.channel.k8s.io"],
  webSocket: ["v5.channel.k8s.io", "v4.channel.k8s.io"],
} as const;

/** Receives the client's standard input; undefined marks its end. */
export type ExecInput = (bytes: Uint8Array | undefined) => void;

export interface ExecEnd {
  /** Whether the client has opened all its streams. Nothing may be written before. */
  readonly isOpen: boolean;
  /** Whether the connection can end once the result of `take` is sent. */
  readonly over: boolean;
  receive(bytes: Uint8Array): void;
  /** Output for a stream that the client did not ask for is dropped. */
  write(stream: "stdout" | "stderr", bytes: Uint8Array): void;
  /** Reports the command's exit code, and closes all streams. */
  finish(exitCode: number): void;
  /** Removes and returns the bytes for the client, oldest first. */
  take(): readonly Uint8Array[];
}

/**
 * Streams are identified by the order in which client-go and `ExecTranslator` open them. Their headers also name them,
 * but reading those needs zlib with SPDY's dictionary.
 */
export class SpdyExecEnd implements ExecEnd {
  readonly #reader = new SpdyReader();
  readonly #writer = new SpdyWriter();
  readonly #outbox = new Outbox();
  readonly #onInput: ExecInput;
  readonly #expected: string[];
  readonly #streamIds = new Map<string, number>();
  #over = false;

  constructor(streams: ExecStreams, onInput: ExecInput) {
    this.#onInput = onInput;
    const standard = (["stdin", "stdout", "stderr"] as const).filter((name) => streams[name]);
    this.#expected = ["error", ...standard, ...(streams.tty ? ["resize"] : [])];
  }

  get isOpen(): boolean {
    return this.#expected.length === 0;
  }

  get over(): boolean {
    return this.#over;
  }

  receive(bytes: Uint8Array): void {
    for (const event of this.#reader.push(bytes)) {
      if (this.#over) return;
      if (event.kind === "open") this.#accept(event.streamId);
      else if (event.kind === "ping") this.#outbox.put(ping(event.id));
      else if (event.kind === "broken" || event.kind === "goAway") this.#over = true;
      else if ("streamId" in event && event.streamId === this.#streamIds.get("stdin")) {
        if (event.kind === "data" && event.bytes.length > 0) this.#onInput(event.bytes);
        if (event.kind === "reset" || event.fin) this.#onInput(undefined);
      }
    }
  }

  write(stream: "stdout" | "stderr", bytes: Uint8Array): void {
    const streamId = this.#streamIds.get(stream);
    if (streamId !== undefined && !this.#over) this.#outbox.put(dataFrame(streamId, bytes));
  }

  finish(exitCode: number): void {
    if (this.#over) return;
    for (const [name, streamId] of this.#streamIds)
      this.#outbox.put(dataFrame(streamId, name === "error" ? exitStatus(exitCode) : emptyBytes, true));
    this.#over = true;
  }

  take(): readonly Uint8Array[] {
    return this.#outbox.take();
  }

  #accept(streamId: number): void {
    const name = this.#expected.shift();
    if (name === undefined) return;
    this.#streamIds.set(name, streamId);
    this.#outbox.put(this.#writer.synReply(streamId));
  }
}

/** Each message begins with the number of its channel. */
export class WebSocketExecEnd implements ExecEnd {
  readonly isOpen = true;
  readonly #client = new WebSocketEnd((bytes, first) => this.#fromChannel(bytes, first));
  readonly #streams: ExecStreams;
  readonly #onInput: ExecInput;
  /** The channel of the current message; undefined before its first byte. */
  #channel: number | undefined;

  constructor(streams: ExecStreams, onInput: ExecInput) {
    this.#streams = streams;
    this.#onInput = onInput;
    // As upstream does, an empty message on the first output channel tells the client that the session has begun.
    const first = (["stdout", "stderr"] as const).find((name) => streams[name]) ?? "error";
    this.#client.send(Uint8Array.of(channels[first]));
  }

  get over(): boolean {
    return this.#client.over;
  }

  receive(bytes: Uint8Array): void {
    this.#client.receive(bytes);
  }

  write(stream: "stdout" | "stderr", bytes: Uint8Array): void {
    if (this.#streams[stream]) this.#client.send(Uint8Array.of(channels[stream]), bytes);
  }

  finish(exitCode: number): void {
    this.#client.send(Uint8Array.of(channels.error), exitStatus(exitCode));
    this.#client.close(closeCodes.normal);
  }

  take(): readonly Uint8Array[] {
    return this.#client.take();
  }

  #fromChannel(bytes: Uint8Array, first: boolean): void {
    if (first) this.#channel = undefined;
    const payload = this.#channel === undefined ? bytes.subarray(1) : bytes;
    this.#channel ??= bytes[0];
    if (payload.length === 0 || !this.#streams.stdin) return;
    if (this.#channel === channels.stdin) this.#onInput(payload);
    else if (this.#channel === channels.close && payload[0] === channels.stdin) this.#onInput(undefined);
  }
}

/** The Status from which clients read the exit code. */
function exitStatus(exitCode: number): Uint8Array {
  if (exitCode === 0) return utf8(JSON.stringify({ metadata: {}, status: "Success" }));
  return utf8(
    JSON.stringify({
      metadata: {},
      status: "Failure",
      message: `command terminated with non-zero exit code: exit code ${exitCode}`,
      reason: "NonZeroExitCode",
      details: { causes: [{ reason: "ExitCode", message: String(exitCode) }] },
    }),
  );
}
