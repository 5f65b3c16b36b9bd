// The CORS filter (Fetch standard, section 3.2). Wildcards are answered with the request's own values, which browsers
// accept with and without credentials.
import type { HeaderEdit, RelayExchange } from "@keelson/ports";
import type { Cors } from "./api.ts";
import { covers } from "./hostnames.ts";

type Request = Pick<RelayExchange, "method" | "headers">;

export function isPreflight({ method, headers }: Request): boolean {
  return (
    method === "OPTIONS" && headers["origin"] !== undefined && headers["access-control-request-method"] !== undefined
  );
}

/** The filter decides alone: a backend's own headers cannot admit another origin. */
export function corsEdits(cors: Cors, request: Request): readonly HeaderEdit[] {
  const { origin } = request.headers;
  const isAllowed = origin !== undefined && (cors.allowOrigins ?? []).some((pattern) => allows(pattern, origin));
  const listed = (values: readonly string[] = [], asked: string): string =>
    values.includes("*") ? (request.headers[`access-control-request-${asked}`] ?? "") : values.join(", ");
  const preflight = {
    "allow-methods": listed(cors.allowMethods, "method"),
    "allow-headers": listed(cors.allowHeaders, "headers"),
    "max-age": String(cors.maxAge ?? 5),
  };
  const values = {
    "allow-origin": origin ?? "",
    "allow-credentials": cors.allowCredentials === true ? "true" : "",
    "expose-headers": cors.exposeHeaders?.join(", ") ?? "",
    ...(isPreflight(request) ? preflight : {}),
  };
  const edits = Object.entries(values).map(([suffix, value]): HeaderEdit => {
    const name = `access-control-${suffix}`;
    return isAllowed && value !== "" ? { action: "set", name, value } : { action: "remove", name };
  });
  return [...edits, { action: "add", name: "vary", value: "Origin" }];
}

function allows(pattern: string, origin: string): boolean {
  if (pattern === "*") return true;
  const [wanted, sent] = [partsOf(pattern), partsOf(origin)];
  if (wanted === undefined || sent === undefined) return false;
  return (
    wanted.scheme === sent.scheme &&
    wanted.port === sent.port &&
    (wanted.host === "*" || covers(wanted.host, sent.host))
  );
}

function partsOf(
  origin: string,
): { readonly scheme: string; readonly host: string; readonly port: string } | undefined {
  const [, scheme, host, port] = /^(https?):\/\/([\w*.-]+)(?::(\d+))?$/.exec(origin.toLowerCase()) ?? [];
  if (scheme === undefined || host === undefined) return undefined;
  return { scheme, host, port: port ?? (scheme === "https" ? "443" : "80") };
}
