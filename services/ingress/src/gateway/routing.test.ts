// Proves which backend a request to a Gateway gets, and that what cannot be served is named in a condition.
import type { Service } from "@keelson/api";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { CheckedRequest } from "../request-proxy.ts";
import { isWellFormed, normalizePath } from "../routes/paths.ts";
import { controllerName, type GatewaySpec, gatewayGroup, type ReferenceGrant, type Route } from "./api.ts";
import { buildModel, type ClusterView, portsOf } from "./model.ts";
import { PortRouter } from "./port-router.ts";
import { gatewayStatus, routeParents } from "./statuses.ts";

const now = "2026-01-01T00:00:00Z";
const http = { name: "http", port: 80, protocol: "HTTP" };
const to = (name: string, more: object = {}): object => ({ backendRefs: [{ name, port: 80, ...more }] });
const at = (value: string, type = "PathPrefix"): object => ({ matches: [{ path: { type, value } }] });

function route(name: string, rules: readonly object[], more: object = {}): Route {
  return { metadata: { namespace: "a", name }, spec: { parentRefs: [{ name: "gw" }], rules, ...more } };
}

function serviceOf(key: string): Service | undefined {
  const external = key.endsWith("/external") ? { type: "ExternalName" as const } : {};
  return key.endsWith("/missing") ? undefined : { metadata: {}, spec: { ...external, ports: [{ port: 80 }] } };
}

function setUp(routes: readonly Route[], spec: Partial<GatewaySpec> = {}, view: Partial<ClusterView> = {}) {
  const model = buildModel({
    gatewayClass: (name) => ({ metadata: { name }, spec: { controllerName } }),
    gateways: () => [
      { metadata: { namespace: "a", name: "gw" }, spec: { gatewayClassName: "k", listeners: [http], ...spec } },
    ],
    routes: (kind) => routes.filter(({ metadata }) => metadata.name?.startsWith("grpc") === (kind === "GRPCRoute")),
    namespaceLabels: () => ({}),
    grants: () => [],
    tlsPolicies: () => [],
    service: serviceOf,
    certificate: (key) => ({ material: { certificate: key, key }, names: [key.slice("a/".length)] }),
    ...view,
  });
  const gateway = model.gateways.get("a/gw") ?? expect.unreachable();
  const [port] = portsOf(gateway);
  const router = (): PortRouter => new PortRouter(gateway, port ?? expect.unreachable());
  const decide = (url: string, headers: Record<string, string> = {}, random = 0) => {
    const [, host = "", rawPath = "", query] = /^([^/]*)([^?]*)(?:\?(.*))?$/s.exec(url) ?? [];
    const exchange = { method: "GET", headers, serverName: headers["sni"] } as unknown as CheckedRequest["exchange"];
    const scheme = port?.scheme ?? "http";
    return router().route({ exchange, scheme, host, rawPath, path: normalizePath(rawPath), query }, random);
  };
  return {
    decide,
    router,
    /** The backend's key, or the status. */
    get: (...request: Parameters<typeof decide>) => {
      const decision = decide(...request);
      return "status" in decision ? decision.status : decision.backend?.service;
    },
    parents: (of: Route) => routeParents(of, model.routes.HTTPRoute.get(`a/${of.metadata.name}`), now),
    status: gatewayStatus(gateway, { addresses: [], problem: undefined }, { status: undefined, now }),
  };
}

test("matches rank by hostname, path type, path length, headers and query", () => {
  const { get } = setUp([
    route("any", [
      to("root"),
      { ...at("/app/"), ...to("prefix") },
      { ...at("/app/x", "Exact"), ...to("exact") },
      { ...at("/app/[x-y]", "RegularExpression"), ...to("regex") },
      { matches: [{ path: { value: "/app" }, headers: [{ name: "Team", value: "b" }] }], ...to("header") },
      { matches: [{ path: { value: "/app" }, queryParams: [{ name: "q", value: "a b" }] }], ...to("query") },
    ]),
    route("wild", [{ ...at("/w"), ...to("wild") }], { hostnames: ["*.example.com"] }),
    route("grpc", [{ matches: [{ method: { service: "app" } }], ...to("grpc") }]),
  ]);
  const urls = [
    "/application",
    "/%61pp",
    "/app/x",
    "/app/y",
    "/app/yy",
    "/app?q=a+b&q=c",
    "X.y.example.com:80/w",
    "example.com/w",
  ];
  expect(urls.map((url) => get(url)).join(" ")).toBe("a/root a/prefix a/exact a/regex a/prefix a/query a/wild a/root");
  expect(get("/app?q=a+b", { team: "b" })).toBe("a/header");
  expect(get("/app/x", { "content-type": "application/grpc+proto" })).toBe("a/grpc");
});

test.each([
  [{ filters: [{ type: "ExternalAuth" }] }, "the filter ExternalAuth"],
  [to("web", { filters: [{ type: "RequestMirror" }] }), "the filter RequestMirror"],
  [{ sessionPersistence: {} }, "the field sessionPersistence"],
  [
    { filters: [{ type: "RequestHeaderModifier", requestHeaderModifier: { remove: ["Content_Length"] } }] },
    "Content_Length",
  ],
  [
    {
      filters: [
        { type: "ResponseHeaderModifier", responseHeaderModifier: { add: [{ name: "a", value: "\r\nb: c" }] } },
      ],
    },
    "ASCII",
  ],
  [{ filters: [{ type: "URLRewrite", urlRewrite: { path: { replaceFullPath: "a b" } } }] }, "must start with /"],
])("a rule with %j is named in a condition, and its requests reach no backend", (part, named) => {
  const rule = { ...at("/admin"), ...to("web"), ...part };
  const [partly, wholly] = [route("partly", [rule, to("web")]), route("wholly", [rule])];
  const { get, parents, status } = setUp([partly, wholly]);
  expect([get("/admin/x"), get("/")]).toEqual([500, "a/web"]);
  const message = expect.stringContaining(named) as string;
  expect(parents(partly)[0]?.conditions).toMatchObject([{ status: "True" }, {}, { type: "PartiallyInvalid", message }]);
  expect(parents(wholly)[0]?.conditions[0]).toMatchObject({ status: "False", reason: "UnsupportedValue", message });
  expect(status.listeners?.[0]?.attachedRoutes).toBe(1);
});

test("a backend that does not resolve fails its share of the requests", () => {
  const grant: ReferenceGrant = {
    metadata: {},
    spec: {
      from: [{ group: gatewayGroup, kind: "HTTPRoute", namespace: "a" }],
      to: [{ group: "", kind: "Service", name: "open" }],
    },
  };
  const policy = { metadata: { name: "p" }, spec: { targetRefs: [{ kind: "Service", name: "tls" }] } };
  const outcome = (ref: object): string => {
    const one = route("r", [
      {
        backendRefs: [
          { port: 80, ...ref },
          { name: "web", port: 80, weight: 3 },
        ],
      },
    ]);
    const { get, parents } = setUp([one], {}, { grants: () => [grant], tlsPolicies: () => [policy] });
    expect(get("/", {}, 0.25)).toBe("a/web");
    return `${get("/", {}, 0.24)} ${parents(one)[0]?.conditions[1]?.reason}`;
  };
  expect(outcome({ name: "open", namespace: "b" })).toBe("b/open ResolvedRefs");
  expect(outcome({ name: "missing", namespace: "b" })).toBe("500 RefNotPermitted");
  expect(outcome({ name: "missing" })).toBe("500 BackendNotFound");
  expect(outcome({ name: "web", port: 81 })).toBe("500 BackendNotFound");
  expect(outcome({ name: "external" })).toBe("500 InvalidKind");
  expect(outcome({ name: "tls" })).toBe("500 UnsupportedProtocol");
});

test("a rewritten path never leaves its new prefix", async () => {
  const urlRewrite = { hostname: "inner", path: { replacePrefixMatch: "/new/" } };
  const { decide } = setUp([
    route("r", [{ ...at("/old"), ...to("web"), filters: [{ type: "URLRewrite", urlRewrite }] }]),
  ]);
  expect(decide("/old/a%2Fb?q")).toMatchObject({ target: "/new/a%2Fb?q", host: "inner" });
  expect(decide("/old/../old/x")).toMatchObject({ target: "/new/x" });
  const segment = fc.constantFrom("old", "%6fld", "..", "%2e%2e", ".", "", "x", "%2f", "%252e%252e", "a%3fb");
  const property = fc.property(fc.array(segment, { maxLength: 6 }), (segments) => {
    const path = `/old/${segments.join("/")}`;
    const decision = isWellFormed(path) ? decide(path) : undefined;
    if (decision !== undefined && "target" in decision)
      expect(normalizePath(decision.target ?? "")).toBe(normalizePath(path).replace("/old", "/new"));
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

test("a redirect keeps the listener's port, unless it names a scheme", () => {
  const location = (requestRedirect: object) => {
    const redirecting = route("r", [{ filters: [{ type: "RequestRedirect", requestRedirect }] }]);
    return setUp([redirecting], { listeners: [{ ...http, port: 8080 }] }).decide("h:1/p?q");
  };
  expect(location({ hostname: "n" })).toMatchObject({ status: 302, headers: { location: "http://n:8080/p?q" } });
  expect(location({ scheme: "https", statusCode: 308 })).toMatchObject({
    status: 308,
    headers: { location: "https://h/p?q" },
  });
});

test("CORS admits only the listed origins, whatever the backend says", () => {
  const cors = { allowOrigins: ["https://*.a.org", "http://b.org:8080"] };
  const { decide } = setUp([route("r", [{ ...to("web"), filters: [{ type: "CORS", cors }] }])]);
  const actionFor = (origin: string): string | undefined => {
    const decision = decide("/", { origin });
    return "backend" in decision
      ? decision.responseEdits?.find(({ name }) => name.endsWith("allow-origin"))?.action
      : undefined;
  };
  expect(["https://x.y.a.org", "https://x.a.org:443", "http://b.org:8080"].map(actionFor)).toEqual([
    "set",
    "set",
    "set",
  ]);
  const others = ["https://a.org", "https://xa.org", "http://x.a.org", "https://c.org/.a.org", "http://b.org", "null"];
  expect(new Set(others.map(actionFor))).toEqual(new Set(["remove"]));
});

test("a hostname belongs to one listener, also if that listener is invalid", () => {
  const https = (name: string, hostname: string, ...secrets: string[]) => {
    return {
      name,
      hostname,
      port: 443,
      protocol: "HTTPS",
      tls: { certificateRefs: secrets.map((one) => ({ name: one })) },
    };
  };
  const listeners = [
    https("wild", "*.x", "one.x", "two.x"),
    https("own", "own.x", "own.x"),
    https("broken", "broken.x"),
  ];
  const { get, router } = setUp([route("r", [to("web")])], { listeners });
  expect(["two.x", "three.x", "y"].map((name) => router().certificateFor(name)?.key)).toEqual([
    "a/two.x",
    "a/one.x",
    undefined,
  ]);
  expect(["two.x/", "own.x/", "y/"].map((url) => get(url, { sni: "one.x" }))).toEqual(["a/web", 421, 404]);
  expect(get("broken.x/", { sni: "broken.x" })).toBe(404);

  const verifying = setUp([], { listeners, tls: { frontend: {} } }).status;
  expect(verifying.conditions?.map(({ status }) => status)).toEqual(["False", "False"]);
  expect(verifying.listeners?.[0]?.conditions[0]?.message).toContain("spec.tls.frontend");
});

test("the parents of other controllers keep their places, and ours go with their Gateway", () => {
  const plain = route("r", [to("web")]);
  const foreign = { controllerName: "other", parentRef: { name: "theirs" }, conditions: [] };
  const [ours = expect.unreachable()] = setUp([plain]).parents(plain);
  const stale = { ...ours, parentRef: { name: "deleted" } };
  const written = { ...plain, status: { parents: [stale, ours, foreign] } };
  expect(setUp([written]).parents(written)).toEqual([ours, foreign]);
});
