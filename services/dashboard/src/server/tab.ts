// Serves one browser tab over its WebSocket: authenticates it, then runs the operations that it starts.
import { messageOf } from "@keelson/base";
import { setTimeout as sleep } from "node:timers/promises";
import type { WebSocket } from "ws";
import { ApiError, hasStatus } from "@keelson/control";
import type { User } from "../cluster/user.ts";
import { helloTimeoutMs, operationsMax, unsentBytesMax } from "../limits.ts";
import type { Operation } from "../operation.ts";
import { operations } from "../operations.ts";
import { type BrowserMessage, heartbeatMs, type ServerMessage, unauthorizedCode } from "../protocol.ts";
import type { Users } from "./users.ts";

type Running = { readonly stop: AbortController; receive?: (input: unknown) => void; early?: unknown };

const policyViolation = 1008;

export function serveTab(socket: WebSocket, users: Users): void {
  const closed = new AbortController();
  const running = new Map<number, Running>();
  let user: User | undefined;
  const send = (message: ServerMessage): void => socket.send(JSON.stringify(message));
  const deadline = setTimeout(() => socket.terminate(), helloTimeoutMs);
  const heartbeat = setInterval(() => send({ type: "heartbeat" }), heartbeatMs);

  const fail = (id: number, error: unknown): void => {
    if (hasStatus(error, 401) && users.hasOwnCredentials) return socket.close(unauthorizedCode);
    send({
      type: "failure",
      id,
      failure: { status: error instanceof ApiError ? error.status : 0, message: messageOf(error) },
    });
  };

  const start = async (as: User, { id, operation, parameters }: BrowserMessage & { type: "start" }): Promise<void> => {
    const entry: Running = { stop: new AbortController() };
    const { signal } = entry.stop;
    try {
      if (!Object.hasOwn(operations, operation)) throw new Error(`unknown operation ${operation}; reload the page`);
      if (running.size >= operationsMax) throw new Error(`a page may run at most ${operationsMax} operations at once`);
      running.set(id, entry);
      const run = operations[operation as keyof typeof operations] as Operation<object, unknown, unknown>;
      const emit = async (result: unknown): Promise<void> => {
        if (!signal.aborted) send({ type: "result", id, result });
        while (socket.bufferedAmount > unsentBytesMax && !signal.aborted) await sleep(50);
      };
      const onInput = (receive: (input: unknown) => void): void => {
        entry.receive = receive;
        if (entry.early !== undefined) receive(entry.early);
      };
      await run({ user: as, signal, emit, onInput, warn: (error) => fail(id, error) }, parameters);
    } catch (error) {
      if (!signal.aborted) fail(id, error);
    } finally {
      if (!signal.aborted) send({ type: "end", id });
      entry.stop.abort();
      running.delete(id);
    }
  };

  const handle = (message: BrowserMessage): void => {
    if (user === undefined) {
      user =
        message.type === "hello" && typeof message.token === "string"
          ? users.signIn(message.token, closed.signal)
          : undefined;
      if (user === undefined) return socket.close(unauthorizedCode);
      // Anybody can present a token. The connection is kept only if the API server accepts it.
      if (users.hasOwnCredentials)
        user.name().then(
          () => clearTimeout(deadline),
          (error: unknown) => fail(0, error),
        );
      else clearTimeout(deadline);
      return send({ type: "welcome" });
    }
    const entry = message.type === "hello" ? undefined : running.get(message.id);
    if (message.type === "start" && entry === undefined) void start(user, message);
    else if (message.type === "cancel") entry?.stop.abort();
    else if (message.type !== "input") socket.close(policyViolation);
    else if (entry?.receive !== undefined) entry.receive(message.input);
    else if (entry !== undefined) entry.early = message.input;
  };

  socket.on("message", (data: Buffer) => {
    try {
      if (socket.readyState === socket.OPEN) handle(JSON.parse(data.toString()) as BrowserMessage);
    } catch {
      socket.close(policyViolation); // not a message of the protocol
    }
  });
  socket.on("error", () => socket.terminate());
  socket.on("close", () => {
    clearTimeout(deadline);
    clearInterval(heartbeat);
    for (const { stop } of running.values()) stop.abort();
    closed.abort();
  });
}
