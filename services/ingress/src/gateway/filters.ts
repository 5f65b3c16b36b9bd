// The filters of a rule or a backend: header modifiers, redirects, URL rewrites and CORS.
import type { HeaderEdit } from "@keelson/ports";
import type { CheckedRequest } from "../request-proxy.ts";
import { escapePath, isWellFormed, normalizePath } from "../routes/paths.ts";
import {
  type Cors,
  type Filter,
  type HeaderModifier,
  otherFields,
  type PathModifier,
  type Redirect,
  type UrlRewrite,
} from "./api.ts";
import type { Reject } from "./matches.ts";

export type Filters = {
  readonly requestEdits: readonly HeaderEdit[];
  readonly responseEdits: readonly HeaderEdit[];
  readonly cors: Cors | undefined;
  readonly redirect: Redirect | undefined;
  readonly rewrite: UrlRewrite | undefined;
};

const supported = new Set(["CORS", "RequestHeaderModifier", "ResponseHeaderModifier", "RequestRedirect", "URLRewrite"]);

/** They delimit messages or belong to one connection. Changing them would let a route smuggle requests. */
const protectedHeaders =
  /^(connection|content-length|expect|http2-settings|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade)$/;

export function compileFilters(filters: readonly Filter[], reject: Reject): Filters {
  for (const { type, requestRedirect, urlRewrite } of filters) {
    if (!supported.has(type)) reject(`the filter ${type} is not supported`);
    const modifier = requestRedirect ?? urlRewrite ?? {};
    for (const field of otherFields(modifier, ["hostname", "path", "port", "scheme", "statusCode"]))
      reject(`the field ${field} of ${type} is not supported`);
    const path = modifier.path?.replaceFullPath ?? modifier.path?.replacePrefixMatch ?? "";
    if (!/^(\/[!-~]*)?$/.test(path))
      reject(`the path ${JSON.stringify(path)} of ${type} must start with / and be percent-encoded`);
  }
  const requestEdits = filters.flatMap((filter) => editsOf(filter.requestHeaderModifier, reject));
  if (requestEdits.some(({ name }) => name.toLowerCase() === "host"))
    reject("RequestHeaderModifier cannot change Host; use URLRewrite");
  const cors = filters.findLast(({ type }) => type === "CORS")?.cors;
  if (cors?.allowCredentials === true && cors.exposeHeaders?.includes("*") === true)
    reject("CORS with allowCredentials must list its exposeHeaders by name");
  return {
    cors,
    requestEdits,
    responseEdits: filters.flatMap((filter) => editsOf(filter.responseHeaderModifier, reject)),
    redirect: filters.find(({ type }) => type === "RequestRedirect")?.requestRedirect,
    rewrite: filters.findLast(({ type }) => type === "URLRewrite")?.urlRewrite,
  };
}

function editsOf({ set = [], add = [], remove = [] }: HeaderModifier = {}, reject: Reject): readonly HeaderEdit[] {
  const edits: readonly HeaderEdit[] = [
    ...remove.map((name) => ({ action: "remove", name }) as const),
    ...set.map(({ name, value }) => ({ action: "set", name, value }) as const),
    ...add.map(({ name, value }) => ({ action: "add", name, value }) as const),
  ];
  for (const edit of edits) {
    if (protectedHeaders.test(edit.name.toLowerCase().replaceAll("_", "-")))
      reject(`the header ${edit.name} cannot be changed`);
    if (edit.action !== "remove" && /[^\t -~]/.test(edit.value))
      reject(`the value of the header ${edit.name} must be printable ASCII`);
  }
  return edits;
}

/** The request, and what the route has matched. */
export type Matched = {
  readonly request: CheckedRequest;
  readonly prefix: string | undefined;
  readonly listenerPort: number;
};

export function locationOf(redirect: Redirect, matched: Matched): string {
  const { request, listenerPort } = matched;
  const { scheme = request.scheme, hostname = request.host.replace(/:\d*$/, "") } = redirect;
  const wellKnown = scheme === "https" ? 443 : 80;
  const port = redirect.port ?? (redirect.scheme === undefined ? listenerPort : wellKnown);
  return `${scheme}://${hostname}${port === wellKnown ? "" : `:${port}`}${targetOf(redirect.path, matched)}`;
}

/** The path after `modifier`, with the client's query. */
export function targetOf(modifier: PathModifier | undefined, { request, prefix = "" }: Matched): string {
  const { replaceFullPath, replacePrefixMatch } = modifier ?? {};
  const { rawPath, query } = request;
  const replaced =
    replacePrefixMatch === undefined ? rawPath : replacePrefixMatch.replace(/\/$/, "") + after(prefix, request);
  const path = (replaceFullPath ?? replaced) || "/";
  return query === undefined ? path : `${path}${path.includes("?") ? "&" : "?"}${query}`;
}

/** The rest of the path as the client spelled it, unless that spelling could leave the new prefix, as `/old/../old` would. */
function after(prefix: string, { rawPath, path }: CheckedRequest): string {
  const [raw, normal] = [rawPath.slice(prefix.length), path.slice(prefix.length)];
  const isSame = rawPath.startsWith(`${prefix}/`) && isWellFormed(raw) && normalizePath(raw) === normal;
  return isSame ? raw : escapePath(normal);
}
