// Serves one browser tab over its WebSocket: authenticates it, then runs the operations that it starts.
import { messageOf } from "@keelson/base";
import { setTimeout as sleep } from "node:timers/promises";
import type { WebSocket } from "ws";
import { ApiError } from "@keelson/control";
import { Unavailable } from "../cluster/unavailable.ts";
import type { User } from "../cluster/user.ts";
import { hangUpTimeoutMs, helloTimeoutMs, operationsMax, unsentBytesMax } from "../limits.ts";
import type { Operation } from "../operation.ts";
import { operations } from "../operations.ts";
import { type BrowserMessage, type Failure, heartbeatMs, type ServerMessage, unauthorizedCode } from "../protocol.ts";
import { isWellFormedToken } from "./credential.ts";
import type { SignedIn, Users } from "./users.ts";

/** A view that starts again gets the last input again. */
type Running = { readonly stop: AbortController; receive?: (input: unknown) => void; lastInput?: unknown };

const policyViolation = 1008;

/** Resolves when the socket has closed and its operations have ended. */
export async function serveTab(socket: WebSocket, users: Users): Promise<void> {
  const closed = new AbortController();
  const running = new Map<number, Running>();
  const unfinished = new Set<Promise<void>>();
  let signedIn: SignedIn | undefined;
  const send = (message: ServerMessage): void => socket.send(JSON.stringify(message));
  const deadline = setTimeout(() => socket.terminate(), helloTimeoutMs);
  const heartbeat = setInterval(() => send({ type: "heartbeat" }), heartbeatMs);

  const fail = (id: number, error: unknown): void => send({ type: "failure", id, failure: failureOf(error) });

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
        if (entry.lastInput !== undefined) receive(entry.lastInput);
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

  const greet = (token: unknown): void => {
    const onRejected = (): void => socket.close(unauthorizedCode);
    signedIn = users.signIn(token, { signal: closed.signal, onExpired: () => send({ type: "expired" }), onRejected });
    if (signedIn === undefined) return onRejected();
    // Anybody can present a token. The connection is kept only if the API server accepts it.
    const checked = signedIn.credential?.renew() ?? Promise.resolve(true);
    checked.then(
      (isAccepted) => isAccepted && clearTimeout(deadline),
      (error: unknown) => fail(0, error),
    );
    send({ type: "welcome" });
  };

  const handle = (message: BrowserMessage): void => {
    if (signedIn === undefined) return greet(message.type === "hello" ? message.token : undefined);
    if (message.type === "renew" && isWellFormedToken(message.token))
      return signedIn.credential?.replace(message.token);
    const entry = "id" in message ? running.get(message.id) : undefined;
    if (message.type === "start" && entry === undefined) {
      const ended = start(signedIn.user, message).finally(() => unfinished.delete(ended));
      unfinished.add(ended);
    } else if (message.type === "cancel") entry?.stop.abort();
    else if (message.type !== "input") socket.close(policyViolation);
    else if (entry !== undefined) {
      entry.lastInput = message.input;
      entry.receive?.(message.input);
    }
  };

  socket.on("message", (data: Buffer) => {
    try {
      if (socket.readyState === socket.OPEN) handle(JSON.parse(data.toString()) as BrowserMessage);
    } catch {
      socket.close(policyViolation); // not a message of the protocol
    }
  });
  socket.on("error", () => socket.terminate());
  await new Promise((resolve) => socket.on("close", resolve));
  clearTimeout(deadline);
  clearInterval(heartbeat);
  for (const { stop } of running.values()) stop.abort();
  // A terminal still needs the user's credentials to hang up.
  await Promise.race([Promise.all(unfinished), sleep(hangUpTimeoutMs, undefined, { ref: false })]);
  closed.abort();
}

function failureOf(error: unknown): Failure {
  const failure = { status: error instanceof ApiError ? error.status : 0, message: messageOf(error) };
  return error instanceof Unavailable ? { ...failure, reason: error.reason } : failure;
}
