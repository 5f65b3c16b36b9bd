// Service addresses from an added ServiceCIDR.
import type { ServiceCIDR } from "@keelson/api";
import type { AnyObject, Scenario } from "../../scenario.ts";

function stateOf(object: AnyObject): unknown {
  const { metadata, status } = object as ServiceCIDR;
  return [
    metadata.finalizers,
    status?.conditions?.map(({ type, status: value, reason, message }) => [type, value, reason, message]),
  ];
}

const isReady = (value: string) => (object: AnyObject) =>
  (object as ServiceCIDR).status?.conditions?.[0]?.status === value;

export const scenarios: readonly Scenario[] = [
  {
    name: "an added ServiceCIDR serves addresses, and is deleted only after its last Service",
    timeoutSeconds: 120,
    run: async (t) => {
      const clusterIP = "198.18.7.9";
      t.observe("default", stateOf(await t.until("ServiceCIDR", "kubernetes", isReady("True"))));
      await t.create({ kind: "ServiceCIDR", metadata: { name: t.namespace }, spec: { cidrs: ["198.18.7.0/28"] } });
      t.observe("added", stateOf(await t.until("ServiceCIDR", t.namespace, isReady("True"))));
      await t.pod("web", { containers: [{ name: "main", image: "keelson.local/web:1" }] }, { labels: { app: "web" } });
      const spec = { clusterIP, selector: { app: "web" }, ports: [{ port: 80 }] };
      await t.eventually("the Service", () => t.create({ kind: "Service", metadata: { name: "web" }, spec }));
      const address = await t.get("IPAddress", clusterIP);
      t.observe("address", [address.metadata?.labels, address["spec"]]);
      await t.pod("client");
      await t.ready("client");
      t.observe("response", await t.eventually("a response", () => t.sh("client", `timeout 3 wget -qO- ${clusterIP}`)));
      await t.delete("ServiceCIDR", t.namespace);
      t.observe("deleted while in use", stateOf(await t.until("ServiceCIDR", t.namespace, isReady("False"))));
      await t.delete("Service", "web");
      await t.gone("IPAddress", clusterIP);
      await t.gone("ServiceCIDR", t.namespace);
    },
  },
];
