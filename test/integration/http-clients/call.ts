// A case of the comparison, and the verdict of Keelson's client on it. go/main.go is the same for Go's client.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { AppError, concatBytes, text, utf8 } from "@keelson/base";
import type { ClientTls } from "@keelson/ports";
import { proxyFor } from "../../../libs/platform/adapters/src/dial/proxy-choice.ts";
import type { Servers } from "./servers.ts";

export type Call = ClientTls & {
  readonly url: string;
  readonly method?: string;
  readonly body?: string;
  readonly proxyUrl?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** The request is made twice, and the second counts. */
  readonly isRepeated?: boolean;
  /** Nothing is sent: the verdict is the proxy that would be used. */
  readonly asksForProxy?: boolean;
};

/** By name. Each starts its servers and describes the call to them. */
export type Cases = Readonly<Record<string, (servers: Servers) => Call | Promise<Call>>>;

/** The variables that a call sets; those that it leaves out are empty. */
export function environmentOf({ env }: Call): Readonly<Record<string, string>> {
  const proxies = ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"].flatMap((name) => [name, name.toLowerCase()]);
  return { ...Object.fromEntries([...proxies, "SSL_CERT_FILE", "SSL_CERT_DIR"].map((name) => [name, ""])), ...env };
}

/** The status and body of the response, or `error`. The process must have the call's environment. */
export async function ourVerdict(call: Call, { http2 }: { readonly http2: boolean }): Promise<string> {
  const url = new URL(call.url);
  const proxy = call.proxyUrl === undefined ? "environment" : { url: call.proxyUrl };
  if (call.asksForProxy === true) {
    const chosen = proxyFor(url, proxy, process.env);
    return chosen === undefined ? "direct" : `${chosen.protocol}//${chosen.host}`;
  }
  const origin = createNodeHttpClient({ http2 }).origin(url.origin, call, http2 ? {} : { proxy, isThirdParty: true });
  const send = async (): Promise<string> => {
    const body = call.body === undefined ? {} : { body: utf8(call.body) };
    const response = await origin.request({ method: call.method ?? "GET", target: url.pathname + url.search, ...body });
    return `${response.status} ${text(concatBytes(await Array.fromAsync(response.body)))}`.trim();
  };
  try {
    if (call.isRepeated === true) await send();
    return await send();
  } catch (error) {
    if (error instanceof AppError) return "error";
    throw error;
  } finally {
    origin.close();
  }
}
