// The annotations of ingress-nginx that Keelson supports, and one that it does not.
import type { Scenario } from "../../scenario.ts";
import { briefOf, createIngress, hostOf, namedServices, nginx, routeTo, rule, synced } from "./support/ingress.ts";
import { bodyOf, hostAddress, serveHttp, serveName } from "./support/servers.ts";
import { each } from "./support/settle.ts";

function regexScenario(
  name: string,
  path: string,
  annotations: Readonly<Record<string, string>>,
  requests: readonly string[],
): Scenario {
  return {
    name: `ingress annotations: ${name}`,
    run: async (t) => {
      await namedServices(t, "web");
      await createIngress(t, "web", { rules: [rule(hostOf(t), [path, "web", "ImplementationSpecific"])] }, annotations);
      const client = await synced(t);
      t.observe("responses", await each(requests, (target) => client.brief(target)));
    },
  };
}

export const scenarios: readonly Scenario[] = [
  regexScenario("use-regex", "/v[0-9]+/a", { "use-regex": "true" }, ["/v1/a", "/V22/Ab", "/v/a", "/x/v1/a"]),
  regexScenario("rewrite-target with groups", "/api(/|$)(.*)", { "rewrite-target": "/$2" }, [
    "/api",
    "/api/",
    "/api/a/b?c=d",
    "/api/a%20b",
    "/api/a%3Fb",
    "/api/%C3%A4",
    "/api/a%2Fb",
    "/apix",
  ]),
  regexScenario("rewrite-target with a query", "/old", { "rewrite-target": "/new?x=1" }, ["/old", "/old/more?y=2"]),
  {
    name: "ingress annotations: force-ssl-redirect",
    run: async (t) => {
      const client = await routeTo(t, [await serveName(t, "web")], { "force-ssl-redirect": "true" });
      t.observe("responses", [await client.brief("/a?b", { method: "POST" }), await briefOf(client.sendHttp2("/a"))]);
    },
  },
  {
    name: "ingress annotations: source ranges follow the live object",
    run: async (t) => {
      await routeTo(t, [await serveName(t, "web")]);
      const step = async (name: string, allowed: string | null, denied: string | null): Promise<void> => {
        const annotations = nginx({ "allowlist-source-range": allowed, "denylist-source-range": denied });
        await t.patch("Ingress", "web", { metadata: { annotations } });
        t.observe(name, await (await synced(t)).brief("/", { headers: { "x-forwarded-for": "192.0.2.1" } }));
      };
      await step("others allowed", "192.0.2.0/24", null);
      await step("client allowed", `192.0.2.0/24, ${hostAddress(t)}`, null);
      await step("client allowed and denied", "0.0.0.0/0", `${hostAddress(t)}/32`);
      await step("others denied", null, "192.0.2.0/24");
    },
  },
  {
    name: "ingress annotations: auth-url never leaves the backend open",
    run: async (t) => {
      const guard = await serveHttp(t, (_, response) => response.writeHead(401).end());
      const client = await routeTo(t, [await serveName(t, "web")], {
        "auth-url": `http://${hostAddress(t)}:${guard}/`,
      });
      t.observe("response", await client.brief("/"));
    },
  },
  {
    name: "ingress annotations: proxy-body-size",
    run: async (t) => {
      const port = await serveHttp(
        t,
        (request, response) =>
          void bodyOf(request).then(
            ({ length }) => response.end(`${length}`),
            () => undefined,
          ),
      );
      const client = await routeTo(t, [port], { "proxy-body-size": "1k" });
      const post = (bytes: string, headers = {}): Promise<string> =>
        client.brief("/", { method: "POST", headers, body: "x".repeat(Number(bytes)) });
      t.observe("length", await each(["1024", "1025"], post));
      t.observe("chunks", await each(["1024", "1025"], (bytes) => post(bytes, { "transfer-encoding": "chunked" })));
    },
  },
  {
    name: "ingress annotations: proxy-read-timeout",
    run: async (t) => {
      const client = await routeTo(t, [await serveHttp(t, () => undefined)], { "proxy-read-timeout": "1" });
      t.observe(
        "response",
        await Promise.race([
          client.brief("/"),
          t.sleep(30).then(
            () => "still waiting",
            () => "",
          ),
        ]),
      );
    },
  },
];
