// Serves the metrics, /statusz, /flagz and /configz of the other components on this host, which listen on loopback only.
// This server already has a certificate and can authorize without a round trip, so they need neither.
import { pathNotFound, serviceUnavailable } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import type { HttpHandler, HttpRequest, Scope, TlsMaterial } from "@keelson/ports";
import { fetchBytes, fetchResponse } from "../egress/fetch-bytes.ts";
import { monitoringHeaders } from "../egress/monitoring-headers.ts";
import { type FilterParts, filters } from "../filters/filters.ts";
import type { HandlerParts } from "../filters/handler.ts";
import { openContext } from "../filters/open-context.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { respond } from "../request/respond.ts";
import type { ApiserverWorld } from "../world.ts";
import type { ComponentMetrics, MonitoringConfig } from "./flags.ts";

export type RelayParts = FilterParts &
  Pick<HandlerParts, "auditor"> & {
    readonly config: Pick<HandlerParts["config"], "requests"> & { readonly monitoring: MonitoringConfig };
    readonly world: ApiserverWorld;
  };

const listenRetryMs = 10_000;
const metricsPaths: ReadonlySet<string> = new Set(["/metrics", "/metrics/slis"]);
const zPagePaths: ReadonlySet<string> = new Set(["/configz", "/flagz", "/statusz"]);

export type Relay = { readonly component: ComponentMetrics; readonly host: string; readonly tls: TlsMaterial };

/** Listens until the scope stops. A port that is in use is tried again, and does not stop the API server. */
export async function runRelay(parts: RelayParts, { component, host, tls }: Relay, scope: Scope): Promise<void> {
  const { httpServer, telemetry } = parts.world;
  const address = `${host}:${component.port}`;
  while (!scope.stopped) {
    try {
      const listener = await httpServer.listen(
        { address, tls: isPublic(component) ? undefined : tls },
        relayHandler(parts, component),
      );
      if (!scope.stopped) await new Promise<void>((resolve) => void scope.onStop(resolve));
      return await listener.close(0);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      telemetry.logger.log("warn", "cannot serve a component's metrics", { address, reason: messageOf(error) });
      await scope.sleep(listenRetryMs);
    }
  }
}

/** Scrapers expect the DNS server's counters over plain HTTP and without authentication, as CoreDNS serves them. */
function isPublic({ name }: ComponentMetrics): boolean {
  return name === "kube-dns";
}

export function relayHandler(parts: RelayParts, component: ComponentMetrics): HttpHandler {
  return async (request, response) => {
    let context: RequestContext = openContext(parts.world, request, response, parts.config.requests);
    const isRelayed = metricsPaths.has(request.path) || (zPagePaths.has(request.path) && !isPublic(component));
    let answer = request.method === "GET" && isRelayed ? undefined : answerFailure(pathNotFound());
    try {
      for (const filter of isPublic(component) ? [] : filters) {
        if (answer !== undefined) break;
        const filtered = await filter(parts, context);
        context = filtered.context;
        if (filtered.refusal !== undefined) answer = answerFailure(filtered.refusal);
      }
      answer ??= await relay(parts, component, request);
      await respond(context, answer, parts.world);
    } finally {
      context.span.end();
      context.leaveSeat?.();
      await parts.auditor?.end(context, answer, false);
    }
  };
}

async function relay(
  { world, config }: RelayParts,
  component: ComponentMetrics,
  request: HttpRequest,
): Promise<Answer> {
  const { name, host, port } = component;
  try {
    const headers = isPublic(component) ? {} : monitoringHeaders(world, config.monitoring);
    const fetch = { origin: `http://${host}:${port}`, target: request.path, headers, isOnHost: true };
    if (zPagePaths.has(request.path)) {
      const page = await fetchResponse(world, {
        ...fetch,
        headers: { ...headers, accept: request.headers["accept"] ?? "*/*" },
      });
      return { kind: "bytes", code: page.status, contentType: page.headers["content-type"] ?? "", bytes: page.body };
    }
    const bytes = await fetchBytes(world, fetch);
    return { kind: "bytes", code: 200, contentType: "text/plain; version=0.0.4; charset=utf-8", bytes };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return answerFailure(serviceUnavailable(`${name} does not answer: ${error.message}`));
  }
}
