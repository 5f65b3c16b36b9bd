// A cluster without a history, as a user with a bare kubeconfig meets it: an API server over fixed objects, behind a
// proxy on loopback that serves logs, counts lists, and can reject or spoil any request.
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import type { StoredObject } from "@keelson/history";
import { whyCommand } from "../../../../services/cli/src/commands/history/why.ts";
import { connectToRecording } from "../../../../services/cli/src/history/recorded-connection.ts";

/** A response that replaces the API server's. */
export type Reply = { readonly status: number; readonly body: string; readonly headers?: Record<string, string> };

/** What a command printed. */
export type Printed = { readonly code: number; readonly out: string; readonly err: string };

/** A running bare cluster. */
export type BareCluster = AsyncDisposable & {
  readonly url: string;
  /** The method and the decoded target of each request so far. */
  readonly requests: string[];
  /** The most lists that were open at one time. */
  listsMax: number;
  /** Gets each decoded target first. If it returns nothing, the API server answers. */
  intercept: (target: string) => Reply | undefined;
  /** Runs `keelson why` with a kubeconfig whose namespace is `shop`. */
  readonly why: (...args: readonly string[]) => Promise<Printed>;
};

/** Runs `keelson why` in this process. */
export async function runWhy(args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<Printed> {
  const printed = { out: "", err: "" };
  const err = (text: string): void => void (printed.err += text);
  const out = (text: string): void => void (printed.out += text);
  const code = await whyCommand.run(args, { env, out, err, problem: err, interactive: false, journal: false });
  return { code, ...printed };
}

/** Serves the objects until it is disposed of. */
export async function startBareCluster(objects: readonly StoredObject[]): Promise<BareCluster> {
  const connection = await connectToRecording({ revision: 10, objects, records: [] });
  let openLists = 0;
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = "GET", url = "/" } = request;
    const target = decodeURIComponent(url);
    cluster.requests.push(`${method} ${target}`);
    const reply = cluster.intercept(target) ?? ownReply(target);
    if (reply !== undefined) return void response.writeHead(reply.status, reply.headers).end(reply.body);
    const isList = /[?&]limit=/.test(target);
    if (isList) cluster.listsMax = Math.max(cluster.listsMax, ++openLists);
    const headers = { accept: request.headers.accept ?? "*/*", "content-type": "application/json" };
    const body = await buffer(request);
    const answer = await connection.api.request({ method, target: url, headers, ...(body.length > 0 && { body }) });
    const whole = await buffer(answer.body);
    if (isList) openLists--;
    response.writeHead(answer.status, { "content-type": answer.headers["content-type"] }).end(whole);
  };
  const server = createServer((request, response) => void serve(request, response).catch(() => response.destroy()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const folder = mkdtempSync(join(tmpdir(), "keelson-bare-"));
  const kubeconfig = join(folder, "kubeconfig");
  const contexts = [{ name: "prod", context: { cluster: "prod", namespace: "shop" } }];
  const clusters = [{ name: "prod", cluster: { server: url } }];
  writeFileSync(kubeconfig, JSON.stringify({ "current-context": "prod", contexts, clusters }));
  const cluster: BareCluster = {
    url,
    requests: [],
    listsMax: 0,
    intercept: () => undefined,
    why: (...args) => runWhy(args, { KUBECONFIG: kubeconfig }),
    [Symbol.asyncDispose]: async () => {
      server.close().closeAllConnections();
      await connection.close();
      rmSync(folder, { recursive: true });
    },
  };
  return cluster;
}

/** There is no history, and no kubelet for the API server to call. */
function ownReply(target: string): Reply | undefined {
  if (target.startsWith("/apis/history.keelson.io/")) return { status: 404, body: "404 page not found" };
  return /\/log\?/.test(target) ? { status: 200, body: "" } : undefined;
}
