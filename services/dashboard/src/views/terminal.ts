// A shell in a container, through the API server's exec subresource. Output travels as base64.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { type JsonObject, textAt } from "@keelson/api";
import { ApiError } from "@keelson/control";
import type { WebSocket } from "ws";
import { pathSegment, type Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { hangUpTimeoutMs } from "../limits.ts";
import type { Operation } from "../operation.ts";

export type TerminalInput = { readonly keys: string } | { readonly columns: number; readonly rows: number };

type Parameters = { readonly target: Target; readonly container: string };

/** The channels of v5.channel.k8s.io. */
const channel = { stdin: 0, stdout: 1, status: 3, resize: 4 } as const;

const shell = "export TERM=xterm-256color; command -v bash >/dev/null && exec bash || exec sh";

export const terminal: Operation<Parameters, string, TerminalInput> = async (context, parameters) => {
  const { user, signal, emit, warn } = context;
  // A request renews an expired token, which the handshake of a WebSocket cannot.
  await user.name();
  signal.throwIfAborted();
  const mark = `KEELSON_TERMINAL=${randomUUID()}`;
  const { socket, opened } = exec(user, parameters, { script: `export ${mark}; ${shell}`, stdin: "true", tty: "true" });
  const state = { hasExited: false };
  socket.on("message", (data: Buffer) => {
    const payload = data.subarray(1);
    if (data[0] === channel.status && payload.length > 0) {
      const status = statusIn(payload.toString());
      state.hasExited = true;
      if (textAt(status, "status") !== "Success") warn(new Error(textAt(status, "message")));
    } else if (data[0] === channel.stdout) {
      socket.pause();
      void emit(payload.toString("base64")).then(() => socket.resume());
    }
  });
  await opened;
  const closed = once(socket, "close");
  context.onInput((input) => {
    const [stream, payload] =
      "keys" in input
        ? [channel.stdin, input.keys]
        : [channel.resize, JSON.stringify({ Width: input.columns, Height: input.rows })];
    socket.send(Buffer.concat([Buffer.of(stream), Buffer.from(payload)]));
  });
  try {
    await emit("");
    if (!signal.aborted) await Promise.race([closed, once(signal, "abort")]);
  } finally {
    if (!state.hasExited) await hangUp(user, parameters, mark).finally(() => socket.terminate());
  }
};

/**
 * A runtime lets the processes of an exec run on when its stream closes. So a second exec sends SIGHUP to all that have
 * the terminal's mark in their environment, as the end of an SSH session would.
 */
async function hangUp(user: User, parameters: Parameters, mark: string): Promise<void> {
  const script = `for p in /proc/[0-9]*; do grep -qs ${mark} "$p/environ" && kill -HUP "\${p#/proc/}"; done; true`;
  const { socket, opened } = exec(user, parameters, { script });
  try {
    await Promise.all([opened, once(socket, "close", { signal: AbortSignal.timeout(hangUpTimeoutMs) })]);
  } catch (cause) {
    throw new Error("the connection to the container is lost, and the shell may still be running", { cause });
  } finally {
    socket.terminate();
  }
}

function exec(
  user: User,
  { target, container }: Parameters,
  { script, ...streams }: { readonly script: string; readonly stdin?: "true"; readonly tty?: "true" },
): { readonly socket: WebSocket; readonly opened: Promise<void> } {
  const query = new URLSearchParams([
    ...["sh", "-c", script].map((word): [string, string] => ["command", word]),
    ...Object.entries({ container, stdout: "true", ...streams }),
  ]);
  const path = `/api/v1/namespaces/${pathSegment(target.namespace)}/pods/${pathSegment(target.name)}/exec`;
  const socket = user.api.webSocket(`${path}?${query.toString()}`, "v5.channel.k8s.io");
  const opened = new Promise<void>((resolve, reject) => {
    socket.once("open", resolve).on("error", reject);
    socket.once("unexpected-response", (_, response) => void rejectionOf(response).then(reject, reject));
  });
  return { socket, opened };
}

async function rejectionOf(response: IncomingMessage): Promise<ApiError> {
  return new ApiError({ code: response.statusCode ?? 0, body: statusIn(await text(response)) });
}

function statusIn(answer: string): JsonObject {
  try {
    return JSON.parse(answer) as JsonObject;
  } catch {
    return { message: answer }; // a kubelet's errors are plain text
  }
}
