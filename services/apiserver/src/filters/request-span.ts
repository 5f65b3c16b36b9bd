// The span of a request, by OpenTelemetry's conventions for HTTP servers. Attributes are computed only if spans are exported.
import type { HttpRequest, Span, Telemetry } from "@keelson/ports";
import type { RequestInfo } from "@keelson/rest";
import type { RequestContext } from "../request/request-context.ts";

/** Without a trace context in the write's cause, the store and the event log record nothing either. */
const noSpan: Span = { traceparent: "", set: () => undefined, event: () => undefined, end: () => undefined };

const polledPath = /^\/(healthz|livez|readyz|metrics|controlplane)(\/|$)/;

export function startRequestSpan(telemetry: Telemetry, request: HttpRequest, info: RequestInfo): Span {
  const parent = request.headers["traceparent"];
  if (parent === undefined && isHeartbeat(info)) return noSpan;
  const resource = info.subresource === "" ? info.resource : `${info.resource}/${info.subresource}`;
  // Any path can be asked for, and the names of spans must be few.
  return telemetry.span(info.isResource ? `${info.verb} ${resource}` : request.method, { kind: "server", parent });
}

/** Only a 5xx fails the span. A 4xx is the client's mistake, and shows in the status code. */
export function endRequestSpan(
  telemetry: Telemetry,
  context: RequestContext,
  { code, error }: { readonly code: number; readonly error?: unknown },
): void {
  const { span, request, info } = context;
  if (telemetry.recording !== true || span === noSpan) return span.end(error);
  const attributes = {
    "http.request.method": request.method,
    "http.response.status_code": code,
    "http.route": info.isResource ? routeTemplate(info) : undefined,
    "url.scheme": "https",
    "url.path": request.path,
    "client.address": request.remoteAddress,
    "user_agent.original": request.headers["user-agent"],
    "user.name": context.user.name,
    "keelson.impersonator": context.impersonator,
    "k8s.namespace.name": info.namespace,
    "audit.id": context.auditId,
    "error.type": code >= 500 ? String(code) : undefined,
  };
  for (const [name, value] of Object.entries(attributes))
    if (value !== undefined && value !== "") span.set(name, value);
  span.end(code >= 500 ? (error ?? `HTTP ${code}`) : undefined);
}

/** Lease renewals, probes and scrapes would be nearly all traces of a cluster. */
function isHeartbeat({ isResource, path, group, resource, verb }: RequestInfo): boolean {
  if (!isResource) return polledPath.test(path);
  return resource === "leases" && group === "coordination.k8s.io" && ["get", "update", "patch"].includes(verb);
}

function routeTemplate({ group, version, underNamespace, resource, name, subresource }: RequestInfo): string {
  const segments = [
    group === "" ? "api" : `apis/${group}`,
    version,
    underNamespace ? "namespaces/{namespace}" : "",
    resource,
    name === "" ? "" : "{name}",
    subresource,
  ];
  return `/${segments.filter((segment) => segment !== "").join("/")}`;
}
