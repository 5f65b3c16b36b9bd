// Where notifications go, and the requests that take them there. The path and the query of such a URL are often a credential
// too, so nothing but its origin ever appears in a message, and neither does a response's body, which may repeat the request.
import { AppError, encodeBase64, utf8 } from "@keelson/base";
import type { Receiver } from "@keelson/findings/problems";
import type { HttpClient } from "@keelson/ports";
import { sendTimeoutMs } from "./limits.ts";

/** A URL with its credentials, and the CA of its server unless the system trusts that. */
export type Destination = { readonly url: string; readonly ca?: string | undefined };

/** What `keelson notify` sets. */
export type NotificationSettings = {
  /** The cluster's name in notifications. */
  readonly cluster: string;
  readonly receiver?: (Receiver & Destination) | undefined;
  /** A dead man's switch. */
  readonly heartbeat?: (Destination & { readonly everyMs: number }) | undefined;
};

const alertsPath = "/api/v2/alerts";

/** Whether notifications can be sent to this text. */
export function isDestinationUrl(text: string): boolean {
  const url = URL.parse(text);
  return url !== null && /^https?:$/.test(url.protocol) && !/\s/.test(text);
}

/** The part of the URL that may be shown. */
export function shownDestination({ url }: Destination): string {
  return new URL(url).origin;
}

/** The destination of Alertmanager's alerts, given its base URL or that of its API. */
export function alertsDestination(destination: Destination): Destination {
  const url = new URL(destination.url);
  const path = url.pathname.replace(/\/+$/, "");
  url.pathname = path.endsWith(alertsPath) ? path : path + alertsPath;
  return { ...destination, url: url.href };
}

/** Posts `body` as JSON, or sends a GET without one. Throws AppError `notify.failed` unless the answer is a 2xx. */
export async function callDestination(http: HttpClient, destination: Destination, body?: object): Promise<void> {
  const url = new URL(destination.url);
  const tls = url.protocol === "https:" ? { ca: destination.ca } : undefined;
  const origin = http.origin(url.origin, tls, { proxy: "environment" });
  try {
    const response = await origin.request({
      method: body === undefined ? "GET" : "POST",
      target: url.pathname + url.search,
      headers: { ...authorizationOf(url), ...(body !== undefined && { "content-type": "application/json" }) },
      ...(body !== undefined && { body: utf8(JSON.stringify(body)) }),
      timeoutMs: sendTimeoutMs,
    });
    response.cancel();
    if (response.status < 200 || response.status > 299)
      throw new AppError("notify.failed", `${url.origin} answered with status ${response.status}`);
  } catch (error) {
    if (!(error instanceof AppError) || error.code === "notify.failed") throw error;
    const target = url.pathname + url.search;
    const reason = target === "/" ? error.message : error.message.replaceAll(target, "");
    throw new AppError("notify.failed", `${url.origin} cannot be reached: ${reason}`);
  } finally {
    origin.close();
  }
}

function authorizationOf({ username, password }: URL): Readonly<Record<string, string>> {
  if (username === "" && password === "") return {};
  const login = Buffer.concat([percentDecoded(username), utf8(":"), percentDecoded(password)]);
  return { authorization: `Basic ${encodeBase64(login)}` };
}

/** Unlike `decodeURIComponent`, it keeps a percent sign that begins no escape. */
function percentDecoded(text: string): Buffer {
  return Buffer.from(
    text.replaceAll(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCodePoint(Number.parseInt(hex, 16))),
    "latin1",
  );
}
