// Proves what each ingress-nginx annotation does to a request, and that one that cannot be enforced lets none through.
import type { Ingress } from "@keelson/api";
import type { RelayExchange } from "@keelson/ports";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { RequestProxy } from "./request-proxy.ts";
import { problemsOf, RouteTable } from "./routes/route-table.ts";

const node = "10.0.0.11";

function ingress(path: string, annotations: Readonly<Record<string, string>>, hasTls = false): Ingress {
  const prefixed = Object.entries(annotations).map(([name, value]) => [
    name.includes("/") ? name : `nginx.ingress.kubernetes.io/${name}`,
    value,
  ]);
  const backend = { service: { name: "web", port: { number: 80 } } };
  return {
    metadata: { name: "web", namespace: "default", annotations: Object.fromEntries(prefixed) },
    spec: {
      tls: hasTls ? [{ hosts: ["a.example"] }] : [],
      rules: [{ host: "a.example", http: { paths: [{ path, pathType: "Prefix", backend }] } }],
    },
  };
}

/** The proxy's own status code, or the protocol and target with which the request is passed on. */
async function outcome(ingresses: readonly Ingress[], target: string, remoteAddress = "10.0.0.7"): Promise<string> {
  const table = new RouteTable(ingresses);
  let seen = "";
  const exchange: RelayExchange = {
    method: "GET",
    target,
    headers: { host: "a.example" },
    remoteAddress,
    answer: (status) => (seen = String(status)),
    pass: (to) => {
      seen = `${to.protocol} ${to.target ?? target}`;
      return Promise.resolve({ kind: "done", status: 200 });
    },
  };
  await new RequestProxy({
    clock: createVirtualClock(() => Promise.resolve()),
    metrics: silentTelemetry.metrics,
    endpoints: { inTurn: () => ["10.244.0.2:80"], avoid: () => undefined },
    find: (host, path) => table.find(host, path),
    isForwardingNode: (address) => address === node,
    newRequestId: () => "1",
    bodyBytesMax: 0,
  }).serve(exchange, "http");
  return seen;
}

test.each([
  [{ "auth-url": "http://auth" }, "503", 1],
  [{ "auth-type": "basic", "auth-secret": "users" }, "503", 2],
  [{ "configuration-snippet": "deny all;" }, "503", 1],
  [{ "enable-modsecurity": "false", "proxy-buffering": "on" }, "http /", 2],
  [{ "proxy-body-size": "8M", "proxy-read-timeout": "3600" }, "http /", 0],
  [{ "proxy-body-size": "lots", "proxy-read-timeout": "1h" }, "http /", 2],
  [{ "permanent-redirect": "https://b.example" }, "503", 1],
  [{ "limit-rps": "10", "limit-connections": "1" }, "http /", 0],
  [{ "limit-rps": "many" }, "503", 1],
  [{ "traefik.ingress.kubernetes.io/router.middlewares": "default-auth@kubernetescrd" }, "503", 1],
  [{ "haproxy.org/allow-list": "192.0.2.0/24", "nginx.org/basic-auth-secret": "users" }, "503", 2],
  [{ "alb.ingress.kubernetes.io/auth-type": "none", "cert-manager.io/issuer": "a" }, "http /", 0],
  [{ "kubernetes.io/ingress.allow-http": "false" }, "308", 0],
  [{ canary: "true" }, "404", 1],
  [{ "force-ssl-redirect": "true", "ssl-redirect": "true" }, "308", 0],
  [{ "force-ssl-redirect": "yes" }, "503", 1],
  [{ "ssl-redirect": "true" }, "http /", 0],
  [{ "backend-protocol": "HTTPS" }, "https /", 0],
  [{ "backend-protocol": "FCGI" }, "503", 1],
  [{ "whitelist-source-range": "192.0.2.0/24, 10.0.0.7" }, "http /", 0],
  [{ "allowlist-source-range": "192.0.2.0/24" }, "403", 0],
  [{ "allowlist-source-range": "10.0.0.0/8", "denylist-source-range": "10.0.0.0/29" }, "403", 0],
  [{ "denylist-source-range": "10.0.0.0/33" }, "503", 1],
])("%j gives %s and %i Events", async (annotations, expected, problems) => {
  const one = ingress("/", annotations);
  expect([await outcome([one], "/"), problemsOf(one).length]).toEqual([expected, problems]);
});

test("ssl-redirect applies to a host with TLS", async () => {
  expect(await outcome([ingress("/", { "ssl-redirect": "true" }, true)], "/")).toBe("308");
});

test("a node's address may hide any client, so it passes only a list that allows all", async () => {
  const from = (range: string): Promise<string> =>
    outcome([ingress("/", { "whitelist-source-range": range })], "/", node);
  expect([await from("10.0.0.0/8"), await from("0.0.0.0/0,::/0")]).toEqual(["403", "http /"]);
});

test.each(["/admin", "/%61dmin", "//admin/", "/x/../admin", "/./admin%2fx", "/admin#x"])(
  "%s does not get around a closed path",
  async (target) => {
    const both = [ingress("/", {}), ingress("/admin", { "auth-url": "http://auth" })];
    expect(await outcome(both, target)).toMatch(/^(503|400)$/);
  },
);

test.each([
  ["/app(/|$)(.*)", "/$2", "/app", "http /"],
  ["/app(/|$)(.*)", "/$2", "/APP/a%20b%0d%0a?c=d", "http /a%20b%0D%0A?c=d"],
  ["/app(/|$)(.*)", "/$2", "/apple", "404"],
  ["/app", "/", "/app/x", "http /"],
  ["/", "/", "/x", "http /x"],
  ["/app/(?!x)(.*)", "/$1", "/app/y", "503"],
])("path %s with rewrite-target %s turns %s into %s", async (path, template, target, expected) => {
  expect(await outcome([ingress(path, { "rewrite-target": template })], target)).toBe(expected);
});

test("a retry skips the endpoints that were lost during the first attempt", async () => {
  const table = new RouteTable([ingress("/", {})]);
  const tried: string[] = [];
  const pass: RelayExchange["pass"] = ({ address }) => {
    tried.push(address);
    return Promise.resolve({ kind: "unreached", reason: "ECONNRESET" });
  };
  const inTurn = () => (tried.length === 0 ? ["lost:1", "lost:2", "lost:3", "other:1"] : ["other:1"]);
  await new RequestProxy({
    clock: createVirtualClock(() => Promise.resolve()),
    metrics: silentTelemetry.metrics,
    endpoints: { inTurn, avoid: () => undefined },
    find: (host, path) => table.find(host, path),
    isForwardingNode: () => false,
    newRequestId: () => "1",
    bodyBytesMax: 0,
  }).serve(
    { method: "GET", target: "/", headers: { host: "a.example" }, remoteAddress: node, answer: () => undefined, pass },
    "http",
  );
  expect(tried).toEqual(["lost:1", "other:1"]);
});
