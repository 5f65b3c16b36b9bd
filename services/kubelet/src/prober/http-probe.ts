// One HTTP probe or hook, as upstream's kubelet sends it. Whatever the peer answers, the outcome is a result, never an
// exception. Messages follow Go's HTTP client, since users search for them.
import type { HTTPGetAction } from "@keelson/api";
import { AppError, AssertionFailure, messageOf, text, toHeaderValue, utf8 } from "@keelson/base";
import type { Clock, HttpClient, HttpClientResponse } from "@keelson/ports";
import { probeBodyBytesMax, probeRedirectsMax } from "../limits.ts";
import type { ProbeResult } from "./contract.ts";

export type HttpProbe = {
  /** `host:port`. */
  readonly address: string;
  readonly action: HTTPGetAction;
  readonly userAgent: string;
  /** For the whole exchange, with redirects and the body. */
  readonly timeoutMs: number;
};

type World = { readonly http: HttpClient; readonly clock: Pick<Clock, "after" | "monoMs"> };

/** `https://host:port`, and the path with its query. */
type WebAddress = { readonly origin: string; readonly target: string };

type Answer = { readonly status: number; readonly location: string | undefined; readonly body: string };

const redirects: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

/** Follows redirects to the same host. A redirect elsewhere succeeds with a warning, since the pod did respond. */
export async function probeHttp(world: World, probe: HttpProbe): Promise<ProbeResult> {
  const { action, address, timeoutMs } = probe;
  const deadlineMs = world.clock.monoMs() + timeoutMs;
  const root = { origin: `${(action.scheme ?? "HTTP").toLowerCase()}://${address}`, target: "/" };
  let url = { ...root, target: encodedTarget((action.path ?? "").replace(/^(?!\/)/, "/")) };
  for (let requests = 1; ; requests++) {
    const answer = await exchange(world, url, { repeated: headersOf(probe), deadlineMs });
    if ("passed" in answer) return answer;
    const { status, location, body } = answer;
    const next = location === undefined ? undefined : redirected(url, location);
    if (next === undefined || hostOf(next) !== hostOf(root)) return resultOf(status, body);
    if (requests === probeRedirectsMax)
      return { passed: false, output: `Get "${location}": stopped after ${probeRedirectsMax} redirects` };
    url = next;
  }
}

function resultOf(status: number, body: string): ProbeResult {
  if (status < 200 || status >= 400)
    return { passed: false, status, output: `HTTP probe failed with statuscode: ${status}` };
  const warning = status < 300 ? {} : { warning: `Probe terminated redirects, Response body: ${body}` };
  return { passed: true, status, output: "", ...warning };
}

/** An empty Accept or User-Agent removes the default. */
function headersOf({ action, userAgent }: HttpProbe): Readonly<Record<string, readonly string[]>> {
  const given = Map.groupBy(action.httpHeaders ?? [], ({ name }) => name.toLowerCase());
  const headers = new Map([
    ["user-agent", [userAgent]],
    ["accept", ["*/*"]],
    ["connection", ["close"]],
  ]);
  for (const [name, list] of given) {
    const values = list.map(({ value }) => toHeaderValue(value));
    if (values[0] === "" && ["accept", "user-agent", "host"].includes(name)) headers.delete(name);
    else headers.set(name, values);
  }
  return Object.fromEntries(headers);
}

async function exchange(
  { http, clock }: World,
  { origin: base, target }: WebAddress,
  { repeated, deadlineMs }: { repeated: Readonly<Record<string, readonly string[]>>; deadlineMs: number },
): Promise<Answer | ProbeResult> {
  const leftMs = (): number => Math.max(1, deadlineMs - clock.monoMs());
  const { host: [host] = [], ...others } = repeated;
  let origin: ReturnType<HttpClient["origin"]> | undefined;
  try {
    // Throws for an address that a redirect made up, such as one with port 99999.
    origin = http.origin(base, base.startsWith("https:") ? { isUnverified: true } : undefined);
    const headers = host === undefined ? {} : { host };
    const response = await origin.request({ method: "GET", target, headers, repeated: others, timeoutMs: leftMs() });
    const { status } = response;
    const location = redirects.has(status) ? response.headers["location"] || undefined : undefined;
    const body = await readBody(clock, response, leftMs());
    return typeof body === "string"
      ? { status, location, body }
      : { passed: false, isError: true, output: body.problem };
  } catch (error) {
    if (error instanceof AssertionFailure) throw error;
    return { passed: false, output: `Get "${base}${target}": ${describe(error, base)}` };
  } finally {
    origin?.close();
  }
}

/** The beginning of the body. A server that sends headers and then stalls is not healthy. */
async function readBody(
  clock: World["clock"],
  response: HttpClientResponse,
  timeoutMs: number,
): Promise<string | { readonly problem: string }> {
  let problem: string | undefined;
  const timer = clock.after(timeoutMs, () => {
    problem = "context deadline exceeded (Client.Timeout or context cancellation while reading body)";
    response.cancel();
  });
  const body = new Uint8Array(probeBodyBytesMax);
  let length = 0;
  try {
    for await (const chunk of response.body) {
      const part = chunk.subarray(0, body.length - length);
      body.set(part, length);
      length += part.length;
      if (length === body.length) break;
    }
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    problem ??= "unexpected EOF";
  } finally {
    timer.cancel();
    response.cancel();
  }
  return problem === undefined ? text(body.subarray(0, length)) : { problem };
}

/** The message for a server that answers a TLS handshake in plain text. Hooks retry without TLS. */
export const notTls = "http: server gave HTTP response to HTTPS client";

function describe(error: unknown, origin: string): string {
  if (error instanceof AppError && error.code === "net.timeout")
    return "context deadline exceeded (Client.Timeout exceeded while awaiting headers)";
  const cause = error instanceof AppError ? (error.cause as { readonly code?: string } | undefined) : undefined;
  if (cause?.code === "ECONNREFUSED") return `dial tcp ${origin.replace(/^.*\/\//, "")}: connect: connection refused`;
  return cause?.code === "EPROTO" && /wrong version number|packet length too long/.test(messageOf(error))
    ? notTls
    : messageOf(error);
}

/** Without the fragment, and with everything but printable ASCII percent-encoded. */
function encodedTarget(target: string): string {
  const encode = (character: string): string =>
    Array.from(utf8(character), (byte) => `%${byte.toString(16).toUpperCase().padStart(2, "0")}`).join("");
  return (target.split("#")[0] ?? "").replace(/[^!-~]/gu, encode);
}

/** Resolves a Location (RFC 3986, section 5.2). Undefined for a scheme other than http and https. */
function redirected(from: WebAddress, location: string): WebAddress | undefined {
  const parts = /^(?:([a-z][a-z0-9+.-]*):)?(?:\/\/([^/?]*))?([^?]*)(\?.*)?$/i.exec(encodedTarget(location));
  const [ownScheme, ownHost] = from.origin.split("://");
  const [, scheme = ownScheme, host, path = "", query = ""] = parts ?? [];
  if (!/^https?$/i.test(scheme ?? "")) return undefined;
  const base = host === undefined ? (from.target.split("?")[0] ?? "") : "/";
  const merged = path === "" ? base : path.startsWith("/") ? path : base.replace(/[^/]*$/, "") + path;
  return { origin: `${scheme?.toLowerCase()}://${host ?? ownHost}`, target: withoutDotSegments(merged) + query };
}

function withoutDotSegments(path: string): string {
  const segments = path.split("/").slice(1);
  const kept: string[] = [];
  for (const segment of segments) {
    if (segment === "..") kept.pop();
    else if (segment !== ".") kept.push(segment);
  }
  const endsInDots = kept.length > 0 && /^\.\.?$/.test(segments.at(-1) ?? "");
  return `/${kept.join("/")}${endsInDots ? "/" : ""}`;
}

function hostOf({ origin }: WebAddress): string {
  return origin
    .replace(/^https?:\/\//, "")
    .replace(/:\d*$/, "")
    .toLowerCase();
}
