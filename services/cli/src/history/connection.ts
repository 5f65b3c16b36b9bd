// The connection of a history command to an API server, which is a cluster's or that of an exported file.
import { randomUUID } from "node:crypto";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { productVersion } from "@keelson/adapters/node";
import { isJsonObject, type JsonObject, parseExactJson, textAt } from "@keelson/api";
import { AppError, concatBytes, text, utf8 } from "@keelson/base";
import type { ClientConfig } from "@keelson/control";
import type { ApiResponse } from "@keelson/history";
import type { HttpClientRequest, HttpClientResponse, HttpOrigin } from "@keelson/ports";

export type Parameters = Readonly<Record<string, string | number | boolean | undefined>>;

export type ConnectionOptions = {
  /** Recorded with each write, such as `keelson undo`. */
  readonly command: string;
  /** The user to impersonate. */
  readonly as: string | undefined;
  readonly onClose?: () => Promise<void>;
};

type Page<Item> = {
  readonly metadata: Record<"resourceVersion" | "continue", string>;
  readonly items: readonly Item[];
};

const timeoutMs = 70_000;

export class Connection {
  /** The namespace of the kubeconfig's context. */
  readonly namespace: string;
  readonly #origin: HttpOrigin;
  /** A path that precedes every request's, for an API server behind a proxy. */
  readonly #prefix: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #onClose: ConnectionOptions["onClose"];

  constructor({ servers, token, namespace, proxy, ...tls }: ClientConfig, options: ConnectionOptions) {
    const url = URL.parse(servers[0] ?? "");
    if (url === null) throw new AppError("kubeconfig.invalid", "kubeconfig: the server is not a URL");
    this.namespace = namespace ?? "default";
    this.#origin = createNodeHttpClient().origin(url.origin, url.protocol === "https:" ? tls : undefined, { proxy });
    this.#prefix = url.pathname.replace(/\/$/, "");
    this.#onClose = options.onClose;
    this.#headers = {
      accept: "application/json",
      "user-agent": `keelson/${productVersion}`,
      "keelson-command": options.command,
      "keelson-session": randomUUID(),
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      ...(options.as === undefined ? {} : { "impersonate-user": options.as }),
    };
  }

  request({ target, headers, ...rest }: HttpClientRequest): Promise<HttpClientResponse> {
    return this.#origin.request({
      timeoutMs,
      ...rest,
      target: this.#prefix + target,
      headers: { ...this.#headers, ...headers },
    });
  }

  /** A request with a JSON body and response. PATCH sends a merge patch. */
  async send(
    method: string,
    target: string,
    body?: JsonObject,
    more: Record<string, string> = {},
  ): Promise<ApiResponse> {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const sent =
      body === undefined
        ? { headers: more }
        : { headers: { ...more, "content-type": type }, body: utf8(JSON.stringify(body)) };
    const response = await this.request({ method, target, ...sent });
    const answer = text(await bodyOf(response));
    return { code: response.status, body: objectIn(answer) ?? { message: answer.slice(0, 200).trim() } };
  }

  /** Calls the history API. Throws AppError `cli.history` with the server's message. */
  async call<Answer>(method: string, resource: string, parameters: Parameters = {}): Promise<Answer> {
    const { code, body } = await this.send(method, historyPath(resource, parameters));
    if (code >= 300) throw rejection(code, body);
    return body as Answer;
  }

  get<Answer>(resource: string, parameters: Parameters = {}): Promise<Answer> {
    return this.call("GET", resource, parameters);
  }

  /** The revision that WHEN names. With `start`, a time before the cluster's creation is its beginning. */
  async revisionOf(when: string, { start = false } = {}): Promise<number> {
    if (when === "" || when.includes("/"))
      throw new AppError("cli.usage", `${JSON.stringify(when)} is not a revision, a time or a tag`);
    return (await this.get<{ revision: number }>(`revisions/${encodeURIComponent(when)}`, { start })).revision;
  }

  /** The items of all pages. `since` and `until` must be revisions, so that the pages belong together. */
  async *items<Item>(resource: string, parameters: Parameters): AsyncGenerator<Item, void> {
    let token = "";
    do {
      const page = await this.get<Page<Item>>(resource, { ...parameters, continue: token });
      yield* page.items;
      token = page.metadata.continue;
    } while (token !== "");
  }

  async close(): Promise<void> {
    this.#origin.close();
    await this.#onClose?.();
  }
}

export function historyPath(resource: string, parameters: Parameters): string {
  const given = Object.entries(parameters).filter(
    ([, value]) => value !== undefined && value !== "" && value !== false,
  );
  const query = given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join("&");
  return `/apis/history.keelson.io/v1/${resource}?${query}`;
}

export function rejection(code: number, status: JsonObject): AppError {
  const message = textAt(status, "message");
  const isUnknownPath = code === 404 && /could not find the requested resource|^404 page/.test(message);
  return new AppError(
    "cli.history",
    isUnknownPath ? "this API server has no history API: it is not Keelson, or an earlier release" : message,
    { cause: { httpStatus: code } },
  );
}

/** True for a rejection with HTTP status 404. */
export function isNotFound(error: unknown): boolean {
  return error instanceof AppError && isJsonObject(error.cause) && error.cause["httpStatus"] === 404;
}

export async function bodyOf(response: HttpClientResponse): Promise<Uint8Array> {
  return concatBytes(await Array.fromAsync(response.body));
}

export function objectIn(json: string): JsonObject | undefined {
  try {
    const parsed = parseExactJson(json);
    return isJsonObject(parsed) ? parsed : undefined;
  } catch {
    return undefined; // not JSON, such as a proxy's error page
  }
}
