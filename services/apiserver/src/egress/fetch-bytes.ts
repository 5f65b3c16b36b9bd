// One bounded request without a body to a kubelet, a component or the metrics database.
import { AppError, text } from "@keelson/base";
import type { ClientTls, HttpHeaders } from "@keelson/ports";
import { metricsResponseBytesMax, metricsTimeoutMs } from "../limits.ts";
import type { ApiserverWorld } from "../world.ts";
import { readResponseBody } from "./response-body.ts";

export type FetchWorld = Pick<ApiserverWorld, "clock" | "httpClient">;

export type Fetch = {
  readonly origin: string;
  readonly target: string;
  /** Default: GET. */
  readonly method?: "DELETE";
  readonly headers?: HttpHeaders;
  /** The server runs on this host, and not in the cluster's network. */
  readonly isOnHost?: boolean;
  readonly tls?: ClientTls | undefined;
  readonly timeoutMs?: number;
};

type Fetched = { readonly status: number; readonly headers: HttpHeaders; readonly body: Uint8Array };

/** The body of a 200 response. Throws AppError for anything else. */
export async function fetchBytes(world: FetchWorld, fetch: Fetch): Promise<Uint8Array> {
  const { status, body } = await fetchResponse(world, fetch);
  if (status !== 200) throw new AppError("metrics.answer", `the response has status ${status}`);
  return body;
}

/** A whole response of any status. Throws AppError if there is none. */
export async function fetchResponse(world: FetchWorld, fetch: Fetch): Promise<Fetched> {
  const { target, method = "GET", headers = {}, timeoutMs = metricsTimeoutMs } = fetch;
  const origin = world.httpClient.origin(fetch.origin, fetch.tls, {
    network: fetch.isOnHost === true ? undefined : "cluster",
  });
  try {
    const response = await origin.request({ method, target, headers, timeoutMs });
    const body = await readResponseBody(response, world.clock, {
      bytesMax: metricsResponseBytesMax,
      leftMs: timeoutMs,
    });
    if (body === "late") throw new AppError("metrics.answer", "timed out reading the response");
    if (body === "too long")
      throw new AppError("metrics.answer", `the response exceeds ${metricsResponseBytesMax} bytes`);
    return { status: response.status, headers: response.headers, body };
  } finally {
    origin.close();
  }
}

/** Like `fetchBytes`. The caller checks the document's shape. */
export async function fetchJson(world: FetchWorld, fetch: Fetch): Promise<unknown> {
  const body = text(await fetchBytes(world, fetch));
  try {
    return JSON.parse(body);
  } catch (error) {
    throw new AppError("metrics.answer", "the response is not JSON", { cause: error });
  }
}
