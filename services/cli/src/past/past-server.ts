// Serves the API as of one revision: a loopback proxy that turns every read into a list at that revision and rejects
// writes. It uses admin credentials, so it serves only below a secret random path.
import { randomBytes } from "node:crypto";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "@keelson/base";
import { isJsonObject, type JsonObject } from "@keelson/api";
import type { HttpOrigin } from "@keelson/ports";

const json = "application/json";
const answerLimitMs = 60_000;

export async function servePast(
  origin: HttpOrigin,
  revision: number,
): Promise<{ readonly url: string; readonly server: Server }> {
  const secret = `/${randomBytes(16).toString("hex")}`;
  const server = createServer((request, response) => {
    const { method = "GET", headers } = request;
    if (request.url?.startsWith(`${secret}/`) !== true) return void response.writeHead(404).end();
    const url = request.url.slice(secret.length);
    const finish = (status: number, body: string, type = json): void => {
      response.writeHead(status, { "content-type": type }).end(body);
    };
    const asked = method === "GET" ? readOf(url, revision) : "a past state is read-only";
    if (typeof asked === "string") return finish(405, failure(405, "MethodNotAllowed", asked));
    const accept = headers.accept ?? json;
    // Only JSON is requested, because a single object has to be extracted from the list here.
    const sent = {
      accept: accept.replaceAll(/application\/vnd\.kubernetes\.protobuf[^,]*,?/g, "") || json,
    };
    answer(origin, asked, sent).then(
      ({ status, body, type }) => finish(status, body, type),
      (error: unknown) => finish(502, failure(502, "BadGateway", error instanceof Error ? error.message : "no answer")),
    );
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${secret}`, server };
}

type Read = {
  readonly target: string;
  /** The name of the requested object; undefined for a list, or for a path that has no history. */
  readonly name: string | undefined;
};

/** Resource, name and subresource. `namespaces/NAME` is a prefix only if something follows it. */
const objects =
  /^\/(?:api|apis\/[^/]+)\/[^/]+(?:\/namespaces\/[^/]+(?=\/))?\/[^/]+(?:\/(?<name>[^/]+))?(?<below>\/.*)?$/;

/** The request to send to the live API server, or a string that explains why there is none. Pure. */
export function readOf(url: string, revision: number): Read | string {
  const { pathname, searchParams } = new URL(url, "http://past");
  const found = objects.exec(pathname)?.groups;
  if (found === undefined) return { target: url, name: undefined }; // discovery and OpenAPI documents
  const { name, below } = found;
  if (below !== undefined) return "subresources cannot be read at a past revision";
  if (searchParams.get("watch") === "true") return "a past state cannot be watched: leave out --watch";
  if (name !== undefined) searchParams.set("fieldSelector", `metadata.name=${decodeURIComponent(name)}`);
  searchParams.set("resourceVersion", String(revision));
  searchParams.set("resourceVersionMatch", "Exact");
  const list = name === undefined ? pathname : pathname.slice(0, -name.length - 1);
  return { target: `${list}?${searchParams.toString()}`, name };
}

type Answer = { readonly status: number; readonly body: string; readonly type?: string };

async function answer(
  origin: HttpOrigin,
  { target, name }: Read,
  headers: Readonly<Record<string, string>>,
): Promise<Answer> {
  const upstream = await origin.request({ method: "GET", target, headers, timeoutMs: answerLimitMs });
  const { status } = upstream;
  const type = upstream.headers["content-type"] ?? json;
  let body = "";
  for await (const piece of upstream.body) body += text(piece);
  if (name === undefined || status !== 200) return { status, body, type };
  const list = JSON.parse(body) as JsonObject;
  if (list["kind"] === "Table" && Array.isArray(list["rows"]) && list["rows"].length > 0) return { status, body, type };
  const [item] = Array.isArray(list["items"]) ? list["items"] : [];
  if (!isJsonObject(item))
    return { status: 404, body: failure(404, "NotFound", `${name} did not exist at that revision`) };
  const { apiVersion, kind } = list as { readonly apiVersion: string; readonly kind: string };
  return { status, body: JSON.stringify({ apiVersion, kind: kind.replace(/List$/, ""), ...item }), type };
}

function failure(code: number, reason: string, message: string): string {
  return JSON.stringify({ kind: "Status", apiVersion: "v1", metadata: {}, status: "Failure", message, reason, code });
}
