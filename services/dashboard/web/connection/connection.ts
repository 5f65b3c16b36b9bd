// The tab's one WebSocket. It reconnects by itself, and then starts again the operations that only read.
import type { Operation } from "../../src/operation.ts";
import type { Operations } from "../../src/operations.ts";
import {
  type BrowserMessage,
  type Failure,
  heartbeatMs,
  isRefusal,
  type ServerMessage,
  unauthorizedCode,
} from "../../src/protocol.ts";
import { onSignOut, refreshTokens, storedTokens, storeTokens } from "./credentials.ts";

export type OperationName = keyof Operations;

type Signature<Name extends OperationName> =
  Operations[Name] extends Operation<infer Parameters, infer Result, infer Input> ? [Parameters, Result, Input] : never;
export type ParametersOf<Name extends OperationName> = Signature<Name>[0];
export type ResultOf<Name extends OperationName> = Signature<Name>[1];
export type InputOf<Name extends OperationName> = Signature<Name>[2];

export type Listener<Result> = {
  readonly onResult: (result: Result) => void;
  readonly onFailure: (failure: Failure) => void;
  readonly onEnd?: () => void;
};

export type Handle<Input> = { readonly send: (input: Input) => void; readonly cancel: () => void };

/** `rejected`: the stored token was not accepted. */
export type Status = "connecting" | "connected" | "lost" | "signed-out" | "rejected";

type Started = Listener<never> & {
  readonly message: BrowserMessage & { type: "start" };
  input?: unknown;
  /** It has failed since its last result. */
  isBehind?: boolean;
};

/** These have effects, so they are never started twice. */
const notRepeatable: ReadonlySet<string> = new Set<OperationName>(["perform", "terminal"]);
const disconnected: Failure = { status: 0, message: "the connection to the dashboard is lost", reason: "disconnected" };
const reconnectMs = 1_000;
const silenceMs = 4 * heartbeatMs;

class Connection {
  status: Status = "connecting";
  readonly #started = new Map<number, Started>();
  readonly #observers = new Set<() => void>();
  #socket: WebSocket | undefined;
  #silence: number | undefined;
  #nextId = 1;
  #isRenewing = false;

  constructor() {
    onSignOut(() => this.#end("signed-out"));
  }

  /** True while every view on the page is current. */
  get isCurrent(): boolean {
    return this.status === "connected" && !this.#started.values().some(({ isBehind }) => isBehind === true);
  }

  readonly observe = (observer: () => void): (() => void) => {
    this.#observers.add(observer);
    return () => this.#observers.delete(observer);
  };

  open(): void {
    const token = storedTokens()?.token;
    if (token === undefined) return this.#setStatus("signed-out");
    const socket = new WebSocket(`${location.origin.replace(/^http/, "ws")}/stream`);
    this.#socket = socket;
    this.#expectMessage();
    socket.onopen = () => socket.send(JSON.stringify({ type: "hello", token } satisfies BrowserMessage));
    socket.onmessage = ({ data }: MessageEvent<string>) => this.#receive(JSON.parse(data) as ServerMessage);
    socket.onclose = ({ code }) => (code === unauthorizedCode ? this.#end("rejected") : this.#reconnect());
  }

  start<Name extends OperationName>(
    operation: Name,
    parameters: ParametersOf<Name>,
    listener: Listener<ResultOf<Name>>,
  ): Handle<InputOf<Name>> {
    const id = this.#nextId++;
    const started: Started = {
      ...listener,
      message: { type: "start", id, operation, parameters: parameters as object },
    };
    if (this.status !== "connected" && notRepeatable.has(operation)) {
      listener.onFailure({ status: 0, message: "the dashboard is not connected, so nothing was started" });
      listener.onEnd?.();
    } else {
      this.#started.set(id, started);
      this.#send(started.message);
      if (this.status === "lost") listener.onFailure(disconnected);
    }
    return {
      send: (input) => {
        started.input = input;
        this.#send({ type: "input", id, input });
      },
      cancel: () => {
        if (this.#started.delete(id)) this.#send({ type: "cancel", id });
        this.#notify();
      },
    };
  }

  /** For an operation with one result. */
  call<Name extends OperationName>(operation: Name, parameters: ParametersOf<Name>): Promise<ResultOf<Name>> {
    return new Promise((onResult, reject) => {
      this.start(operation, parameters, { onResult, onFailure: ({ message }) => reject(new Error(message)) });
    });
  }

  #send(message: BrowserMessage): void {
    if (this.status === "connected") this.#socket?.send(JSON.stringify(message));
  }

  #receive(message: ServerMessage): void {
    this.#expectMessage();
    if (message.type === "heartbeat") return;
    if (message.type === "welcome") return this.#resume();
    if (message.type === "expired") return void this.#renew();
    const started = this.#started.get(message.id);
    if (started === undefined) return;
    started.isBehind = message.type === "failure" && !isRefusal(message.failure);
    if (message.type === "result") started.onResult(message.result as never);
    else if (message.type === "failure") started.onFailure(message.failure);
    else if (this.#started.delete(message.id)) started.onEnd?.();
    this.#notify();
  }

  /** If the provider does not answer, the server asks again. */
  async #renew(): Promise<void> {
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    const tokens = await refreshTokens().finally(() => (this.#isRenewing = false));
    if (tokens === "refused") this.#end("rejected");
    else if (tokens !== "unavailable") this.#send({ type: "renew", token: tokens.token });
  }

  #resume(): void {
    const waiting = [...this.#started];
    this.#setStatus("connected");
    for (const [id, { message, input }] of waiting) {
      this.#send(message);
      if (input !== undefined) this.#send({ type: "input", id, input });
    }
  }

  #expectMessage(): void {
    clearTimeout(this.#silence);
    this.#silence = window.setTimeout(() => this.#reconnect(), silenceMs);
  }

  #reconnect(): void {
    this.#disconnect();
    this.#setStatus("lost");
    this.#silence = window.setTimeout(() => this.open(), reconnectMs);
  }

  #end(status: "signed-out" | "rejected"): void {
    this.#disconnect();
    storeTokens(undefined);
    this.#setStatus(status);
  }

  /** The server ends every operation of a socket that has closed. */
  #disconnect(): void {
    clearTimeout(this.#silence);
    if (this.#socket !== undefined) Object.assign(this.#socket, { onclose: null, onmessage: null }).close();
    for (const [id, started] of this.#started) {
      started.isBehind = true;
      started.onFailure(disconnected);
      if (notRepeatable.has(started.message.operation) && this.#started.delete(id)) started.onEnd?.();
    }
  }

  #setStatus(status: Status): void {
    this.status = status;
    this.#notify();
  }

  #notify(): void {
    for (const observer of this.#observers) observer();
  }
}

export const connection = new Connection();
