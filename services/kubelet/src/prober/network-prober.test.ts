// Proves that probes behave as upstream's: redirects to the same host are followed, a redirect elsewhere succeeds with
// a warning, ports may be named, and a refused connection is a failure.
import type { HttpClient, HttpHeaders } from "@keelson/ports";
import { expect, test } from "vitest";
import type { ProbeTarget } from "./contract.ts";
import { createNetworkProber } from "./network-prober.ts";

type Page = { readonly status: number; readonly headers?: HttpHeaders };

/** Answers from a table; the address that was asked is the key. */
function web(pages: Readonly<Record<string, Page>>): HttpClient {
  return {
    origin: (origin) => ({
      request: ({ target }) => {
        const { status, headers = {} } = pages[`${origin}${target}`] ?? { status: 404 };
        return Promise.resolve({ status, headers, body: (async function* () {})(), cancel: () => undefined });
      },
      upgrade: () => Promise.reject(new Error("probes stay with HTTP")),
      close: () => undefined,
    }),
  };
}

const target: ProbeTarget = {
  pod: { metadata: { name: "web" }, spec: { containers: [] } },
  runtime: {
    uid: "u",
    namespace: "default",
    name: "web",
    containers: [],
    sandboxes: [{ id: "s", attempt: 0, ready: true, createdMs: 0, ips: ["10.1.0.7"] }],
  },
  container: { name: "web", ports: [{ name: "http", containerPort: 8080 }] },
  containerId: "c",
};

function prober(pages: Readonly<Record<string, Page>>) {
  return createNetworkProber({
    clock: { monoMs: () => 0, after: () => ({ cancel: () => undefined }) },
    http: web(pages),
    net: { probe: (address) => Promise.resolve(address === "10.1.0.7:5432" ? "accepted" : "refused") },
    rpc: { connect: () => expect.unreachable("no gRPC here") },
    hostIp: "192.168.0.1",
  });
}

test.each([
  [{ "http://10.1.0.7:8080/": { status: 200 } }, true],
  [{ "http://10.1.0.7:8080/": { status: 500 } }, false],
  [
    {
      "http://10.1.0.7:8080/": { status: 302, headers: { location: "/login?next=1" } },
      "http://10.1.0.7:8080/login?next=1": { status: 200 },
    },
    true,
  ],
  [
    {
      "http://10.1.0.7:8080/": { status: 301, headers: { location: "http://10.1.0.7:9090" } },
      "http://10.1.0.7:9090/": { status: 503 },
    },
    false,
  ],
  [{ "http://10.1.0.7:8080/": { status: 302, headers: { location: "/" } } }, false],
])("%j passes: %s", async (pages, passed) => {
  expect(await prober(pages).http(target, { port: "http" }, 1_000)).toMatchObject({ passed });
});

test("a redirect to another host passes with a warning", async () => {
  const pages = { "http://10.1.0.7:8080/": { status: 302, headers: { location: "https://example.test/" } } };
  const answer = await prober(pages).http(target, { port: 8080 }, 1_000);
  expect(answer.passed).toBe(true);
  expect(answer.warning).toContain("Probe terminated redirects");
});

test("a connection that opens is enough for TCP", async () => {
  const { tcp } = prober({});
  expect(await tcp(target, { host: undefined, port: 5432 }, 1_000)).toEqual({ passed: true, output: "" });
  expect(await tcp(target, { host: undefined, port: "http" }, 1_000)).toEqual({
    passed: false,
    output: "dial tcp 10.1.0.7:8080: connect: connection refused",
  });
  expect(await tcp(target, { host: undefined, port: "nobody" }, 1_000)).toMatchObject({ passed: undefined });
});
