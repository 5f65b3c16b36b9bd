// A shell in a container, through the API server's exec subresource. Output travels as base64.
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { type JsonObject, textAt } from "@keelson/api";
import { ApiError } from "@keelson/control";
import { pathSegment, type Target } from "../cluster/kinds.ts";
import type { Operation } from "../operation.ts";

export type TerminalInput = { readonly keys: string } | { readonly columns: number; readonly rows: number };

type Parameters = { readonly target: Target; readonly container: string };

/** The channels of v5.channel.k8s.io. */
const channel = { stdin: 0, stdout: 1, status: 3, resize: 4 } as const;

const shell = ["sh", "-c", "export TERM=xterm-256color; command -v bash >/dev/null && exec bash || exec sh"];

export const terminal: Operation<Parameters, string, TerminalInput> = async (context, { target, container }) => {
  const { user, signal, emit, warn } = context;
  const query = new URLSearchParams([
    ...shell.map((word): [string, string] => ["command", word]),
    ...Object.entries({ container, stdin: "true", stdout: "true", tty: "true" }),
  ]);
  const path = `/api/v1/namespaces/${pathSegment(target.namespace)}/pods/${pathSegment(target.name)}/exec`;
  const socket = user.api.webSocket(`${path}?${query.toString()}`, "v5.channel.k8s.io");
  const opened = new Promise<void>((resolve, reject) => {
    socket.once("open", resolve).on("error", reject);
    socket.once("unexpected-response", (_, response) => void rejectionOf(response).then(reject, reject));
  });
  signal.addEventListener("abort", () => socket.terminate());
  socket.on("message", (data: Buffer) => {
    const payload = data.subarray(1);
    if (data[0] === channel.status && payload.length > 0) {
      const status = statusIn(payload.toString());
      if (textAt(status, "status") !== "Success") warn(new Error(textAt(status, "message")));
    } else if (data[0] === channel.stdout) {
      socket.pause();
      void emit(payload.toString("base64")).then(() => socket.resume());
    }
  });
  await opened;
  context.onInput((input) => {
    const [stream, payload] =
      "keys" in input
        ? [channel.stdin, input.keys]
        : [channel.resize, JSON.stringify({ Width: input.columns, Height: input.rows })];
    socket.send(Buffer.concat([Buffer.of(stream), Buffer.from(payload)]));
  });
  await emit("");
  await once(socket, "close");
};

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
