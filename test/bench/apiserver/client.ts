// Requests over HTTP/2 with a client certificate, as client libraries send them: many at once on few connections.
import { readFileSync } from "node:fs";
import { type ClientHttp2Session, connect as openSession } from "node:http2";

export type ClientKeys = { readonly ca: string; readonly cert: string; readonly key: string };
export type Answer = { readonly status: number; readonly body: Buffer; readonly retryAfter: string | undefined };

export type ApiClient = {
  readonly ask: (method: string, path: string, body?: object, headers?: Headers) => Promise<Answer>;
  /** An answer that goes on: `onData` gets it in pieces, and `onEnd` is called however it ends. */
  readonly follow: (path: string, onData: (piece: Buffer) => void, onEnd?: () => void) => Promise<void>;
  readonly close: () => void;
};
type Headers = Readonly<Record<string, string>>;

/** Watches of one connection. Windows are those of Go's client. */
const followersOfOne = 100;

/** Of the administrator of a local cluster. */
export function adminKeys(dataDir: string): ClientKeys {
  const read = (name: string): string => readFileSync(`${dataDir}/pki/${name}`, "utf8");
  return { ca: read("cluster-ca.crt"), cert: read("admin.crt"), key: read("admin.key") };
}

/** The headers with which an administrator acts as a node. */
export function asNode(name: string): Headers {
  return { "impersonate-user": `system:node:${name}`, "impersonate-group": "system:nodes" };
}

export function connect(url: string, keys: ClientKeys, connections = 8): ApiClient {
  const sessions: (ClientHttp2Session | undefined)[] = [];
  const followers: ClientHttp2Session[] = [];
  let [asked, followed] = [0, 0];
  const open = (): ClientHttp2Session => {
    const session = openSession(url, { ...keys, maxSessionMemory: 1_000, settings: { initialWindowSize: 4 << 20 } });
    session.once("connect", () => session.setLocalWindowSize(1 << 30));
    session.on("error", () => undefined); // its requests have the error
    return session;
  };
  const next = (): ClientHttp2Session => {
    const index = asked++ % connections;
    const known = sessions[index];
    if (known !== undefined && !known.closed && !known.destroyed) return known;
    return (sessions[index] = open());
  };
  return {
    ask: (method, path, body, headers = {}) =>
      new Promise((resolve, reject) => {
        const type = method === "PATCH" ? "application/strategic-merge-patch+json" : "application/json";
        const stream = next().request({
          ":method": method,
          ":path": path,
          accept: "application/json",
          "user-agent": "bench/v1",
          ...(body === undefined ? {} : { "content-type": type }),
          ...headers,
        });
        let head = { status: 0, retryAfter: undefined as string | undefined };
        const pieces: Buffer[] = [];
        stream.on("response", (got) => (head = { status: Number(got[":status"]), retryAfter: got["retry-after"] }));
        stream.on("data", (piece: Buffer) => pieces.push(piece));
        stream.on("end", () => resolve({ ...head, body: Buffer.concat(pieces) }));
        stream.on("error", reject);
        stream.end(body === undefined ? undefined : JSON.stringify(body));
      }),
    follow: (path, onData, onEnd) => {
      if (followed++ % followersOfOne === 0) followers.push(open());
      const session = followers.at(-1) as ClientHttp2Session;
      return new Promise((resolve, reject) => {
        const stream = session.request({ ":path": path, accept: "application/json" });
        stream.on("response", (got) => {
          if (got[":status"] === 200) resolve();
          else reject(new Error(`${path}: ${got[":status"]}`));
        });
        stream.on("data", onData);
        stream.on("close", () => onEnd?.());
        stream.on("error", reject);
      });
    },
    close: () => {
      for (const session of [...sessions, ...followers]) session?.destroy();
    },
  };
}
