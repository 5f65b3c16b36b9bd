// The API server's `/proxy` to pods and Services: all methods, numeric and named ports, both schemes, link rewriting.
import assert from "node:assert/strict";
import { ready } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Container, type TestContext } from "../framework/test-context.ts";

const labels = { app: "porter" };

/** A server called `porter` that answers on each port of its variables, and a service of that name. */
async function startPorter(
  context: TestContext,
  variables: Readonly<Record<string, string>>,
  servicePorts: readonly object[],
  more: { readonly flags?: readonly string[]; readonly ports?: Container["ports"] } = {},
): Promise<string> {
  const { flags = [], ports = [] } = more;
  const env = Object.entries(variables).map(([name, value]) => ({ name, value }));
  const readinessProbe = { periodSeconds: 1, timeoutSeconds: 5, tcpSocket: { port: 80 } };
  const container = agnhost(context, ["porter", ...flags], { env, ports, readinessProbe });
  await context.pod({ containers: [container] }, { name: "porter", labels });
  await context.create("services", { metadata: { name: "porter" }, spec: { selector: labels, ports: servicePorts } });
  await ready(context, "porter");
  return `/api/v1/namespaces/${context.namespace}`;
}

/** Sends requests of these methods to a pod and a service; each must come through as it is. */
async function checkMethods(context: TestContext, methods: readonly string[], pathFor: (method: string) => string) {
  const flags = ["--json-response"];
  const base = await startPorter(context, { SERVE_PORT_80: "foo" }, [{ port: 80 }], { flags });
  for (const target of ["pods/porter", "services/porter"]) {
    for (const method of methods) {
      const { status, text } = await context.eventually(`an answer of ${target} to ${method}`, () =>
        context.api.answer(method, `${base}/${target}/${pathFor(method)}`),
      );
      assert.equal(status, 200);
      if (method !== "HEAD") assert.deepEqual(JSON.parse(text), { Method: method, Body: "foo" });
    }
  }
  return base;
}

const changing = ["DELETE", "OPTIONS", "PATCH", "POST", "PUT"];
const reading = ["GET", "HEAD"];
const page = (prefix: string, path: string): string => `<a href="${prefix}/${path}">test</a>`;

export const tests: Tests = {
  "Proxy version v1 A set of valid responses are returned for both pod and service Proxy": async (context) => {
    const base = await checkMethods(context, changing, (method) => `proxy?method=${method}`);
    for (const target of ["pods/porter", "services/porter"]) {
      for (const method of reading) {
        const { status } = await context.api.answer(method, `${base}/${target}/proxy?method=${method}`);
        assert.equal(status, 301, `${method} ${target}`);
      }
    }
  },
  "Proxy version v1 A set of valid responses are returned for both pod and service ProxyWithPath": async (context) => {
    await checkMethods(context, [...changing, ...reading], (method) => `proxy/some/path/with/${method}`);
  },

  "Proxy version v1 should proxy through a service and a pod": async (context) => {
    const variables = {
      SERVE_PORT_80: page("", "rewriteme"),
      SERVE_PORT_1080: page("", "rewriteme"),
      SERVE_PORT_160: "foo",
      SERVE_PORT_162: "bar",
      SERVE_TLS_PORT_443: page("", "tlsrewriteme"),
      SERVE_TLS_PORT_460: "tls baz",
      SERVE_TLS_PORT_462: "tls qux",
    };
    const ports = [
      { containerPort: 80 },
      { name: "dest1", containerPort: 160 },
      { name: "dest2", containerPort: 162 },
      { name: "tlsdest1", containerPort: 460 },
      { name: "tlsdest2", containerPort: 462 },
    ];
    const servicePorts = [
      { name: "portname1", port: 80, targetPort: "dest1" },
      { name: "portname2", port: 81, targetPort: 162 },
      { name: "tlsportname1", port: 443, targetPort: "tlsdest1" },
      { name: "tlsportname2", port: 444, targetPort: 462 },
    ];
    const base = await startPorter(context, variables, servicePorts, { ports });
    const pages = {
      "pods/porter": "",
      "pods/porter:1080": "",
      "pods/http:porter:1080": "",
      "pods/https:porter:443": "tls",
    };
    const texts = {
      "services/porter:portname1": "foo",
      "services/http:porter:portname1": "foo",
      "services/porter:portname2": "bar",
      "services/http:porter:portname2": "bar",
      "services/https:porter:tlsportname1": "tls baz",
      "services/https:porter:tlsportname2": "tls qux",
      "pods/porter:160": "foo",
      "pods/http:porter:160": "foo",
      "pods/porter:162": "bar",
      "pods/http:porter:162": "bar",
      "pods/https:porter:460": "tls baz",
      "pods/https:porter:462": "tls qux",
    };
    const expected = Object.entries(texts);
    for (const [target, word] of Object.entries(pages))
      expected.push([target, page(`${base}/${target}/proxy`, `${word}rewriteme`)]);
    await context.eventually("the service to have its endpoint", () =>
      context.api.text(`${base}/services/porter:portname1/proxy/`),
    );
    // Repeat concurrently, to expose a connection that is reused for the wrong target.
    for (let round = 0; round < 20; round++) {
      const seen = expected.map(async ([target]) => [target, await context.api.text(`${base}/${target}/proxy/`)]);
      assert.deepEqual(await Promise.all(seen), expected);
    }
  },
};
