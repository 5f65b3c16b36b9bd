// How a pod resolves names: its resolv.conf, its hosts file and its own name.
import type { PodSpec } from "@keelson/api";
import { shell } from "../../manifests.ts";
import type { Context, Scenario } from "../../scenario.ts";
import { fetchFrom, webPod, webServer } from "./support/pods.ts";
import { createService } from "./support/servers.ts";
import { settle } from "./support/settle.ts";

async function output(t: Context, script: string, spec: Partial<PodSpec>): Promise<readonly string[]> {
  await t.pod("p", { restartPolicy: "Never", containers: [shell("main", script)], ...spec });
  await t.finished("p");
  return (await t.logs("p")).trim().split("\n");
}

/** The node's own servers and search domains depend on the machine, so they are replaced by a word. */
function resolver(name: string, fields: readonly string[], spec: Partial<PodSpec>): Scenario {
  return {
    name: `pod DNS: ${name}`,
    fields: fields.map((field) => `Pod.spec.${field}`),
    run: async (t) => {
      const ofNode = new Set(
        (await t.onNode("node-1", "cat /etc/resolv.conf")).out
          .split("\n")
          .filter((line) => /^\w/.test(line))
          .flatMap((line) => line.split(/\s+/).slice(1)),
      );
      const words = (await output(t, "cat /etc/resolv.conf", { nodeName: "node-1", ...spec })).map((line) =>
        line.split(/\s+/),
      );
      const valuesOf = (key: string): string[] =>
        words
          .filter(([first]) => first === key)
          .flatMap((line) => line.slice(1))
          .filter((word) => !ofNode.has(word));
      t.observe("resolv.conf", {
        servers: valuesOf("nameserver"),
        search: valuesOf("search"),
        options: valuesOf("options").sort(),
      });
    },
  };
}

const dnsConfig = {
  nameservers: ["198.51.100.53"],
  searches: ["corp.test", "cluster.local"],
  options: [{ name: "ndots", value: "2" }, { name: "rotate" }],
};

export const scenarios: readonly Scenario[] = [
  resolver(
    "ClusterFirst with dnsConfig",
    ["dnsConfig.nameservers", "dnsConfig.searches", "dnsConfig.options.name", "dnsConfig.options.value"],
    { dnsConfig },
  ),
  resolver("None", ["dnsPolicy"], { dnsPolicy: "None", dnsConfig }),
  resolver("Default", [], { dnsPolicy: "Default" }),
  resolver("ClusterFirst on the host network", [], { hostNetwork: true }),
  resolver("ClusterFirstWithHostNet", [], { hostNetwork: true, dnsPolicy: "ClusterFirstWithHostNet" }),
  resolver("more than three servers", [], { dnsConfig: { nameservers: ["192.0.2.1", "192.0.2.2", "192.0.2.3"] } }),
  {
    name: "pod DNS: hostname, subdomain and host aliases",
    fields: ["Pod.spec.hostname", "Pod.spec.subdomain", "Pod.spec.hostAliases.ip", "Pod.spec.hostAliases.hostnames"],
    run: async (t) => {
      const hostAliases = [{ ip: "192.0.2.1", hostnames: ["a.test", "b.test"] }];
      t.observe(
        "output",
        await output(t, "hostname; hostname -f; cat /etc/hosts", { hostname: "first", subdomain: "db", hostAliases }),
      );
    },
  },
  {
    name: "pod DNS: setHostnameAsFQDN",
    fields: ["Pod.spec.setHostnameAsFQDN"],
    run: async (t) =>
      t.observe("output", await output(t, "hostname; echo $HOSTNAME", { subdomain: "db", setHostnameAsFQDN: true })),
  },
  {
    name: "pod DNS: short names, and the pod of a StatefulSet whose Service has a cluster IP",
    run: async (t) => {
      await createService(t, "db", { selector: { app: "db" } });
      const template = {
        metadata: { labels: { app: "db" } },
        spec: { terminationGracePeriodSeconds: 1, containers: [webServer()] },
      };
      await t.create({
        kind: "StatefulSet",
        metadata: { name: "db" },
        spec: { serviceName: "db", selector: { matchLabels: { app: "db" } }, template },
      });
      await Promise.all([webPod(t, "client"), t.ready("db-0")]);
      for (const name of ["db", `db.${t.namespace}`, `db.${t.namespace}.svc`, "db-0.db"])
        await settle(t, name, "db-0", () => fetchFrom(t, "client", name));
    },
  },
];
