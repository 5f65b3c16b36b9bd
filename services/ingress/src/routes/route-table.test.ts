// Proves upstream's precedence of hosts, paths and path types.
import type { Ingress } from "@keelson/api";
import { expect, test } from "vitest";
import { RouteTable } from "./route-table.ts";

type Path = readonly [path: string, pathType: string, service: string];

function ingress(name: string, host: string | undefined, paths: readonly Path[], more: Partial<Ingress> = {}): Ingress {
  return {
    metadata: { name, namespace: "default", creationTimestamp: "2026-01-01T00:00:00Z", ...more.metadata },
    spec: {
      ...more.spec,
      rules: [
        {
          host,
          http: {
            paths: paths.map(([path, pathType, service]) => ({
              path,
              pathType,
              backend: { service: { name: service, port: { number: 80 } } },
            })),
          },
        },
      ],
    },
  };
}

const table = new RouteTable([
  ingress("any", undefined, [["/", "Prefix", "any"]]),
  ingress("wild", "*.foo.com", [["/", "Prefix", "wild"]]),
  ingress("bar", "bar.foo.com", [
    ["/aaa", "Prefix", "aaa"],
    ["/aaa/bbb", "Prefix", "bbb"],
    ["/aaa/bbb", "Exact", "exact"],
    ["/ccc/", "Prefix", "ccc"],
    ["/ddd/", "Exact", "ddd"],
    ["/impl", "ImplementationSpecific", "impl"],
  ]),
  ingress("late", "bar.foo.com", [["/aaa", "Prefix", "late"]], {
    metadata: { name: "a-late", namespace: "default", creationTimestamp: "2026-02-01T00:00:00Z" },
  }),
]);

const cases: readonly (readonly [host: string, path: string, service: string])[] = [
  ["bar.foo.com", "/aaa", "aaa"],
  ["bar.foo.com", "/aaa/", "aaa"],
  ["bar.foo.com", "/aaa/ccc", "aaa"],
  ["BAR.foo.com:8080", "/aaa/bbb", "exact"],
  ["bar.foo.com", "/aaa/bbb/", "bbb"],
  ["bar.foo.com", "/aaa/bbbxyz", "aaa"],
  ["bar.foo.com", "/ccc", "ccc"],
  ["bar.foo.com", "/ddd", "wild"],
  ["bar.foo.com", "/ddd/", "ddd"],
  ["bar.foo.com", "/impl/x", "impl"],
  ["bar.foo.com", "/AAA", "wild"],
  ["baz.foo.com", "/aaa", "wild"],
  ["baz.bar.foo.com", "/", "any"],
  ["foo.com", "/", "any"],
];

test.each(cases)("%s%s goes to %s", (host, path, service) => {
  expect(table.find(host, path)?.backend?.service).toBe(`default/${service}`);
});

test("the default backend takes what no rule does; without one there is no route", () => {
  const only = ingress("one", "a.b", [["/x", "Prefix", "x"]]);
  expect(new RouteTable([only]).find("a.b", "/y")).toBeUndefined();
  const usual = { defaultBackend: { service: { name: "usual", port: { name: "web" } } } };
  expect(new RouteTable([only, { ...only, spec: usual }]).find("a.b", "/y")?.backend).toEqual({
    service: "default/usual",
    port: "web",
  });
});

test("a default backend serves its own hosts, and no host of another namespace", () => {
  const defaultBackend = { service: { name: "usual", port: { number: 80 } } };
  const metadata = { name: "other", namespace: "other" };
  const shop = ingress("shop", "shop.example", [["/x", "Prefix", "x"]]);
  const blog = ingress("blog", "blog.example", [["/x", "Prefix", "x"]], { metadata, spec: { defaultBackend } });
  const served = (ingresses: readonly Ingress[]): readonly (string | undefined)[] =>
    ["shop", "blog", "new"].map((name) => new RouteTable(ingresses).find(`${name}.example`, "/y")?.backend?.service);
  expect(served([shop, blog])).toEqual([undefined, "other/usual", undefined]);
  expect(served([shop, { metadata, spec: { defaultBackend } }])).toEqual([undefined, "other/usual", "other/usual"]);
});
