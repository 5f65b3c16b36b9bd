// A small API client: JSON over HTTPS with a kubeconfig's certificate. The official client takes seconds to load, so
// only its types are used.
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";
import { parse } from "yaml";

export type Api = {
  /**
   * Returns the response object; rejects with `ApiError` for a status of 400 or above. An array patch is a JSON patch;
   * a string is sent as it is.
   */
  call<T>(method: Method, path: string, body?: object | string, headers?: Headers): Promise<T>;
  /** The answer's text: logs, proxied pages. */
  text(path: string): Promise<string>;
  /** An answer as it came; rejects as `call` does. Redirects are not followed. */
  answer(method: string, path: string): Promise<HttpAnswer>;
  /** Streams a response line by line, until the reader stops. */
  lines(path: string): Promise<AsyncGenerator<string, void>>;
  /** The messages received on a WebSocket with this subprotocol, until the server closes it. */
  socket(path: string, protocol: string): Promise<readonly Buffer[]>;
  readonly close: () => void;
};

export type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
export type Headers = Readonly<Record<string, string>>;
export type HttpAnswer = { readonly status: number; readonly text: string };

/** Headers for patch types other than the defaults of `call`. */
export const mergePatch: Headers = { "content-type": "application/merge-patch+json" };
export const applyPatch: Headers = { "content-type": "application/apply-patch+yaml" };

export class ApiError extends Error {
  readonly status: number;
  /** The answer's body. */
  readonly text: string;

  constructor(status: number, message: string, text: string) {
    super(message);
    this.status = status;
    this.text = text;
  }
}

type Asked = [method: string, path: string, body?: object | string, headers?: Headers];

const TIMEOUT_MS = 60_000;
const TRIES_MAX = 120;

type Kubeconfig = {
  readonly "current-context": string;
  readonly contexts: readonly { readonly name: string; readonly context: { cluster: string; user: string } }[];
  readonly clusters: readonly { readonly name: string; readonly cluster: Readonly<Record<string, string>> }[];
  readonly users: readonly { readonly name: string; readonly user: Readonly<Record<string, string>> }[];
};

export function connectApi(kubeconfigPath: string): Api {
  const { server, ...credentials } = readKubeconfig(kubeconfigPath);
  const { token, ...tls } = credentials;
  const bearer = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const agent = new Agent({ keepAlive: true, ...tls });

  /** Retries while no API server accepts connections: on a busy machine, or while another test has stopped one. */
  const send = async (...asked: Asked): Promise<HttpAnswer> => {
    for (let tries = 1; ; tries++) {
      try {
        return await sendOnce(...asked);
      } catch (error) {
        if (tries === TRIES_MAX || !isNoConnection(error)) throw error;
        await sleep(500);
      }
    }
  };

  const sendOnce = async (...asked: Asked): Promise<HttpAnswer> => {
    const response = await begin(...asked);
    const chunks: Buffer[] = [];
    for await (const chunk of response) chunks.push(chunk as Buffer);
    const text = Buffer.concat(chunks).toString();
    const status = response.statusCode ?? 0;
    if (status < 400) return { status, text };
    throw new ApiError(status, `${asked[0]} ${asked[1]}: ${status} ${messageIn(text)}`, text);
  };

  /** An answer whose body is still to come. */
  const begin = (...[method, path, body, more]: Asked): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const patchType = Array.isArray(body) ? "application/json-patch+json" : "application/strategic-merge-patch+json";
      const text = typeof body === "object" ? JSON.stringify(body) : (body ?? "");
      const headers = {
        "content-type": method === "PATCH" ? patchType : "application/json",
        // Node does not set Content-Length for a DELETE with a body.
        ...(text !== "" && { "content-length": Buffer.byteLength(text) }),
        ...bearer,
        ...more,
      };
      const sent = request(new URL(path, server), { method, agent, headers, timeout: TIMEOUT_MS }, resolve);
      sent.on("timeout", () => sent.destroy(new Error(`${method} ${path}: no answer in ${TIMEOUT_MS / 1000} s`)));
      sent.on("error", reject);
      sent.end(text);
    });

  return {
    call: async <T>(...asked: Asked) => JSON.parse((await send(...asked)).text) as T,
    text: async (path) => (await send("GET", path)).text,
    answer: (method, path) => send(method, path),
    lines: async (path) => {
      const response = await begin("GET", path);
      if (response.statusCode !== 200) throw new Error(`GET ${path}: ${response.statusCode}`);
      return linesOf(response);
    },
    socket: (path, protocol) =>
      new Promise((resolve, reject) => {
        const messages: Buffer[] = [];
        const socket = new WebSocket(new URL(path, server), [protocol], {
          ...tls,
          headers: bearer,
          handshakeTimeout: TIMEOUT_MS,
        });
        socket.on("message", (data: Buffer) => messages.push(data));
        socket.on("error", reject);
        socket.on("close", () => resolve(messages));
      }),
    close: () => agent.destroy(),
  };
}

async function* linesOf(response: IncomingMessage): AsyncGenerator<string, void> {
  let rest = "";
  for await (const chunk of response.setEncoding("utf8")) {
    const lines = (rest + (chunk as string)).split("\n");
    rest = lines.pop() as string;
    yield* lines;
  }
}

function isNoConnection(error: unknown): boolean {
  return ["ECONNREFUSED", "ECONNRESET"].includes((error as NodeJS.ErrnoException).code ?? "");
}

function messageIn(text: string): string {
  try {
    return (JSON.parse(text) as { readonly message?: string }).message ?? text;
  } catch {
    return text;
  }
}

function readKubeconfig(path: string) {
  const config = parse(readFileSync(path, "utf8")) as Kubeconfig;
  const context = config.contexts.find(({ name }) => name === config["current-context"])?.context;
  const cluster = config.clusters.find(({ name }) => name === context?.cluster)?.cluster;
  const user = config.users.find(({ name }) => name === context?.user)?.user;
  if (cluster === undefined || user === undefined) throw new Error(`${path}: its current context is not complete`);
  const read = (source: Readonly<Record<string, string>>, key: string): Buffer | undefined => {
    const data = source[`${key}-data`];
    if (data !== undefined) return Buffer.from(data, "base64");
    return source[key] === undefined ? undefined : readFileSync(source[key]);
  };
  return {
    server: cluster["server"] as string,
    ca: read(cluster, "certificate-authority"),
    cert: read(user, "client-certificate"),
    key: read(user, "client-key"),
    token: user["token"],
  };
}
