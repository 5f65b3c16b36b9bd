// Builds the context of a new request: what it asks for, its audit ID and its span.
import type { HttpRequest, HttpResponse } from "@keelson/ports";
import { parseQuery, parseRequestInfo, type RequestInfo } from "@keelson/rest";
import { anonymous } from "../auth/authenticate.ts";
import { uuid } from "../ids.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { RequestSettings } from "../request/settings.ts";
import type { ApiserverWorld } from "../world.ts";
import { startRequestSpan } from "./request-span.ts";

export function openContext(
  { clock, entropy, telemetry }: Pick<ApiserverWorld, "clock" | "entropy" | "telemetry">,
  request: HttpRequest,
  response: HttpResponse,
  settings: RequestSettings,
): RequestContext {
  const query = parseQuery(request.query);
  const info = parseRequestInfo(request.method, request.path, query) ?? malformed(request);
  const given = request.headers["audit-id"];
  const auditId = given !== undefined && /^[\w-]{1,64}$/.test(given) ? given : uuid(entropy.bytes(16));
  return {
    request,
    response,
    info,
    query,
    settings,
    user: anonymous,
    auditId,
    span: startRequestSpan(telemetry, request, info),
    startedMs: clock.wallMs(),
    startedMonoMs: clock.monoMs(),
    progress: { hasWritten: false },
    warnings: [],
    annotations: new Map(),
  };
}

/** A path with a malformed escape results in 404, without any lookup. */
function malformed(request: HttpRequest): RequestInfo {
  const none = {
    group: "",
    version: "",
    namespace: "",
    resource: "",
    subresource: "",
    name: "",
    nodeName: "",
    rest: "",
  };
  return {
    ...none,
    isResource: false,
    path: request.path.slice(0, 1024),
    verb: request.method.toLowerCase(),
    underNamespace: false,
  };
}
