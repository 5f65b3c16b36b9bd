// Proves that the metrics port, which authenticates no client, shows strangers neither the proxy's flags nor the names of nodes.
import type { HttpRequest, HttpResponse, HttpServer } from "@keelson/ports";
import { createScope, createZPages } from "@keelson/process";
import { reportPath } from "@keelson/reachability";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, onTestFinished, test } from "vitest";
import type { ProxyConfig } from "./config.ts";
import { createProxyService, type ProxyWorld } from "./service.ts";

test.each([
  ["127.0.0.1", 200, "/flagz"],
  ["::1", 200, "/flagz"],
  ["192.0.2.1", 404, "/flagz"],
  ["192.0.2.1", 403, reportPath],
])("a client at %s gets %i for %s", async (remoteAddress, expected, path) => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const handler = Promise.withResolvers<Parameters<HttpServer["listen"]>[1]>();
  const httpServer: HttpServer = {
    listen: async ({ address }, handle) => {
      handler.resolve(handle);
      return { address, close: async () => undefined };
    },
  };
  // The API server never answers, so the proxy does no more than open its port.
  const world = {
    clock,
    entropy: { bytes: (length: number) => new Uint8Array(length) },
    scope: createScope("proxy", { clock, onFailure: () => undefined }),
    telemetry: silentTelemetry,
    httpClient: { origin: () => ({ request: () => new Promise(() => undefined), close: () => undefined }) },
    httpServer,
    api: { servers: ["http://127.0.0.1:1"] },
    forwarder: { mode: "nftables" },
    programs: {},
    hostname: "n1",
    zPages: createZPages({ component: "kube-proxy", flags: {} }, clock),
  } as unknown as ProxyWorld;
  const proxy = createProxyService(world, { healthAddress: "", metricsAddress: ":10249" } as ProxyConfig);
  await proxy.start();
  onTestFinished(() => void proxy.stop());
  const statuses: number[] = [];
  const request = { method: "GET", path, query: "", headers: {}, remoteAddress } as HttpRequest;
  const response = { head: (status: number) => statuses.push(status), end: () => undefined };
  await (
    await handler.promise
  )(request, response as unknown as HttpResponse);
  expect(statuses).toEqual([expected]);
});
