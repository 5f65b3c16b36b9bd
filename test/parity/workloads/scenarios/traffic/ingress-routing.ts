// Which backend an Ingress chooses for a request, also while the objects change.
import type { Context, Scenario } from "../../scenario.ts";
import {
  backend,
  createIngress,
  hostOf,
  IngressClient,
  namedServices,
  type Path,
  routeTo,
  rule,
  synced,
} from "./support/ingress.ts";
import { webPods } from "./support/pods.ts";
import {
  addEndpoint,
  createService,
  hostAddress,
  notReady,
  serveName,
  setEndpoint,
  terminating,
} from "./support/servers.ts";
import { distinct, each, settle } from "./support/settle.ts";

const paths = "Ingress.spec.rules.http.paths";

function pathScenario(name: string, rules: readonly Path[], requests: readonly string[]): Scenario {
  return {
    name: `ingress paths: ${name}`,
    fields: [
      `${paths}.path`,
      `${paths}.pathType`,
      `${paths}.backend.service.name`,
      `${paths}.backend.service.port.number`,
    ],
    run: async (t) => {
      await namedServices(t, ...new Set(rules.map(([, service]) => service)));
      await createIngress(t, "web", { rules: [rule(hostOf(t), ...rules)] });
      const client = await synced(t);
      t.observe("responses", await each(requests, (path) => client.brief(path)));
    },
  };
}

/** The second is created in a later second, because creation times have no finer resolution. */
async function olderAndNewer(t: Context, older: readonly Path[], newer: readonly Path[]): Promise<void> {
  await namedServices(t, "old", "new");
  await createIngress(t, "z-older", { rules: [rule(hostOf(t), ...older)] });
  await t.sleep(1.1);
  await createIngress(t, "a-newer", { rules: [rule(hostOf(t), ...newer)] });
}

export const scenarios: readonly Scenario[] = [
  pathScenario(
    "Exact",
    [
      ["/a", "a", "Exact"],
      ["/b/", "b", "Exact"],
    ],
    ["/a", "/a?q=1", "/a/", "/A", "/ab", "/b/", "/b/c"],
  ),
  pathScenario(
    "Prefix matches whole segments",
    [
      ["/a", "a"],
      ["/b/", "b"],
    ],
    ["/a", "/a/", "/a/x", "/ab", "/A", "/b", "/b/x", "/"],
  ),
  pathScenario(
    "the longest wins, then Exact",
    [
      ["/", "a"],
      ["/x", "b"],
      ["/x/y", "c"],
      ["/x", "d", "Exact"],
    ],
    ["/", "/x", "/x/", "/x/y/z", "/x/yz"],
  ),
  pathScenario("ImplementationSpecific", [["/a", "a", "ImplementationSpecific"]], ["/a", "/a/x", "/ab", "/"]),
  pathScenario(
    "escapes and dot segments",
    [
      ["/", "a"],
      ["/admin", "b"],
    ],
    [
      "/%61dmin",
      "//admin",
      "/x/../admin",
      "/admin/..",
      "/admin%2Fx",
      "/x/%2e%2e/admin",
      "/./admin",
      "/admin;x",
      "/admin?/../",
      "/%C3%A4",
    ],
  ),
  pathScenario(
    "malformed paths",
    [["/", "a"]],
    ["/..", "/a/../../b", "/%2e%2e/b", "/%zz", "/%4", "/a%00b", "/a?%zz", "/%ff"],
  ),
  {
    name: "ingress hosts: case, port, final dot and wildcards",
    fields: ["Ingress.spec.rules.host"],
    run: async (t) => {
      await namedServices(t, "exact", "wild");
      await createIngress(t, "web", {
        rules: [rule(hostOf(t, "a.x"), ["/", "exact"]), rule(hostOf(t, "*.x"), ["/", "wild"])],
      });
      const client = await synced(t);
      const hosts = ["a.x.@", "A.X.@", "a.x.@:8080", "a.x.@.", "b.x.@", "c.b.x.@", "x.@"];
      t.observe(
        "responses",
        await each(hosts, (host) => client.brief("/", { host: host.replace("@", `${t.namespace}.test`) })),
      );
    },
  },
  {
    name: "ingress hosts: a rule without a host, and an Ingress without rules",
    fields: ["Ingress.spec.defaultBackend.service.name", "Ingress.spec.defaultBackend.service.port.number"],
    alone: true,
    run: async (t) => {
      await namedServices(t, "any", "fallback");
      await createIngress(t, "any", { rules: [rule(undefined, ["/any", "any"])] });
      await createIngress(t, "fallback", { defaultBackend: backend("fallback") });
      const client = await synced(t);
      t.observe("responses", await each(["/any", "/other"], (path) => client.brief(path)));
      await t.delete("Ingress", "any");
      await t.delete("Ingress", "fallback");
      await synced(t);
      t.observe("after deletion", await client.brief("/any"));
    },
  },
  {
    name: "ingress: a default backend serves only the hosts of its own Ingress",
    fields: ["Ingress.spec.defaultBackend.service.port.name"],
    run: async (t) => {
      await namedServices(t, "a", "b", "fallback");
      const defaultBackend = { service: { name: "fallback", port: { name: "http" } } };
      await createIngress(t, "a", { defaultBackend, rules: [rule(hostOf(t, "a"), ["/a", "a"])] });
      await createIngress(t, "b", { rules: [rule(hostOf(t, "b"), ["/b", "b"])] });
      const client = await synced(t);
      t.observe(
        "other path by host",
        await each(["a", "b", "c"], (label) => client.brief("/other", { host: hostOf(t, label) })),
      );
    },
  },
  {
    name: "ingress: two Ingresses share a host, and the older wins a path until it is deleted",
    run: async (t) => {
      await olderAndNewer(
        t,
        [
          ["/both", "old"],
          ["/old", "old"],
        ],
        [
          ["/both", "new"],
          ["/new", "new"],
        ],
      );
      const client = await synced(t);
      const ask = (): Promise<object> => each(["/both", "/old", "/new"], (path) => client.brief(path));
      t.observe("both", await ask());
      await t.delete("Ingress", "z-older");
      await synced(t);
      t.observe("only the newer", await ask());
    },
  },
  {
    name: "ingress: a change of host and backend applies to the live object",
    run: async (t) => {
      const client = await routeTo(t, [await serveName(t, "first")]);
      await namedServices(t, "second");
      await t.patch("Ingress", "web", { spec: { rules: [rule(hostOf(t, "moved"), ["/", "second"])] } });
      await synced(t);
      t.observe("hosts", await each(["web", "moved"], (label) => client.brief("/", { host: hostOf(t, label) })));
    },
  },
  {
    name: "ingress: the class decides whether it is served",
    fields: ["Ingress.spec.ingressClassName"],
    run: async (t) => {
      await namedServices(t, "web");
      await createIngress(t, "web", { ingressClassName: "other", rules: [rule(hostOf(t), ["/", "web"])] });
      const step = async (name: string, ingressClassName: string): Promise<void> => {
        await t.patch("Ingress", "web", { spec: { ingressClassName } });
        const client = await synced(t);
        if (ingressClassName === "keelson")
          await t.until("Ingress", "web", ({ status }) => status?.loadBalancer?.ingress?.length);
        t.observe(name, await client.brief("/"));
      };
      await step("another class", "other");
      await step("its class", "keelson");
      await step("another class again", "other");
    },
  },
  {
    name: "ingress: Service ports by name and number, and ports that do not exist",
    fields: [`${paths}.backend.service.port.name`],
    run: async (t) => {
      await namedServices(t, "web");
      const ports = {
        "/name": { name: "http" },
        "/number": { number: 80 },
        "/no-name": { name: "x" },
        "/no-number": { number: 81 },
      };
      const listed = Object.entries(ports).map(([path, port]) => ({
        path,
        pathType: "Exact",
        backend: { service: { name: "web", port } },
      }));
      await createIngress(t, "web", { rules: [{ host: hostOf(t), http: { paths: listed } }] });
      const client = await synced(t);
      t.observe("responses", await each(Object.keys(ports), (path) => client.brief(path)));
    },
  },
  {
    name: "ingress: a resource backend",
    run: async (t) => {
      const bucket = { resource: { apiGroup: "example.com", kind: "Bucket", name: "files" } };
      const http = { paths: [{ path: "/files", pathType: "Prefix", backend: bucket }] };
      await createIngress(t, "web", { defaultBackend: bucket, rules: [{ host: hostOf(t), http }] });
      const client = await synced(t);
      t.observe("responses", await each(["/files", "/"], (path) => client.brief(path)));
    },
  },
  {
    name: "ingress: the Ingress exists before its Service and outlives it",
    run: async (t) => {
      await createIngress(t, "web", { rules: [rule(hostOf(t), ["/", "web"])] });
      const step = async (name: string): Promise<void> => t.observe(name, await (await synced(t)).brief("/"));
      await step("no Service");
      await createService(t, "web");
      await step("no endpoints");
      await addEndpoint(t, "web", await serveName(t, "web"));
      await step("an endpoint");
      await t.delete("Service", "web");
      await step("deleted");
    },
  },
  {
    name: "ingress: endpoints that are ready, not ready and terminating",
    run: async (t) => {
      await routeTo(t, []);
      for (const name of ["a", "b"]) await addEndpoint(t, "web", await serveName(t, name), { name });
      const step = async (name: string): Promise<void> => {
        const client = await synced(t);
        t.observe(name, await distinct(() => client.brief("/"), 10));
      };
      await step("both ready");
      await setEndpoint(t, "a", terminating);
      await step("one terminating");
      await setEndpoint(t, "b", notReady);
      await step("only a terminating one");
      await setEndpoint(t, "a", notReady);
      await step("none");
    },
  },
  {
    name: "ingress: an ExternalName backend",
    run: async (t) => {
      const port = await serveName(t, "outside");
      await createService(t, "web", { type: "ExternalName", externalName: hostAddress(t), ports: [] });
      await createService(t, "named", {
        type: "ExternalName",
        externalName: hostAddress(t),
        ports: [{ name: "http", port: 80, targetPort: port }],
      });
      const listed = [
        { path: "/number", pathType: "Exact", backend: { service: { name: "web", port: { number: port } } } },
        { path: "/target-port", pathType: "Exact", backend: backend("named") },
      ];
      await createIngress(t, "web", { rules: [{ host: hostOf(t), http: { paths: listed } }] });
      const client = await synced(t);
      t.observe("responses", await each(["/number", "/target-port"], (path) => client.brief(path)));
    },
  },
  {
    name: "ingress: port 80 of each node leads to a pod",
    run: async (t) => {
      await webPods(t, "p");
      await createService(t, "web", { selector: { app: "web" } });
      await createIngress(t, "web", { rules: [rule(hostOf(t), ["/", "web"])] });
      for (const { name, address } of t.nodes) {
        const client = new IngressClient(t, { host: address, port: 80 }, { host: address, port: 443 });
        await settle(t, name, "p\n", () => client.brief("/"));
      }
    },
  },
];
