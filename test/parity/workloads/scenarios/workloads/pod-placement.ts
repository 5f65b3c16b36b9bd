// Scheduling by the other pods: pod affinity, anti-affinity and topology spread.
import type { Labels, PodAffinityTerm, PodSpec } from "@keelson/api";
import type { Context, Scenario } from "../../scenario.ts";
import { labelNode, taintNode } from "./nodes.ts";
import { nodeOf, on, place } from "./placement.ts";

const topologyKey = "kubernetes.io/hostname";
const web = { labels: { app: "web" } };

function term(matchLabels: Labels, more: Partial<PodAffinityTerm> = {}): PodAffinityTerm {
  return { topologyKey, labelSelector: { matchLabels }, ...more };
}

function near(one: PodAffinityTerm): Partial<PodSpec> {
  return { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [one] } } };
}

function apart(one: PodAffinityTerm): Partial<PodSpec> {
  return { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [one] } } };
}

function spread(more: object = {}): Partial<PodSpec> {
  const constraint = {
    topologyKey,
    maxSkew: 1,
    whenUnsatisfiable: "DoNotSchedule",
    labelSelector: { matchLabels: web.labels },
  };
  return { topologySpreadConstraints: [{ ...constraint, ...more }] };
}

function resident(t: Context, name: string, node: string, labels: Labels = web.labels): Promise<unknown> {
  return place(t, name, on(node), { labels });
}

export const scenarios: readonly Scenario[] = [
  {
    name: "a pod with required affinity waits for its peer and joins it",
    fields: ["Affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.labelSelector"],
    run: async (t) => {
      t.observe("alone", await place(t, "p", near(term({ app: "db" }))));
      await resident(t, "db", "node-2", { app: "db" });
      t.observe("node", await nodeOf(t, "p"));
    },
  },
  {
    name: "the first pod of a group with affinity to itself is scheduled",
    run: async (t) => {
      t.observe("first", await place(t, "a", { ...near(term(web.labels)), ...on("node-2") }, web));
      t.observe("second", await place(t, "b", near(term(web.labels)), web));
    },
  },
  {
    name: "required anti-affinity holds in both directions until a label changes",
    fields: ["Affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution"],
    run: async (t) => {
      await place(t, "a", { ...apart(term(web.labels)), ...on("node-1") }, web);
      t.observe("second", await place(t, "b", apart(term(web.labels)), web));
      t.observe("third", await place(t, "c", apart(term(web.labels))));
      t.observe("without a rule", await place(t, "d", {}, web));
      await t.patch("Pod", "b", { metadata: { labels: { app: "other" } } });
      t.observe("relabeled", await nodeOf(t, "c"));
    },
  },
  {
    name: "anti-affinity applies to all nodes with the same topology value",
    fields: ["PodAffinityTerm.topologyKey"],
    run: async (t) => {
      await Promise.all([labelNode(t, "node-1", "zone"), labelNode(t, "node-2", "zone")]);
      await t.sleep(1);
      await resident(t, "a", "node-1");
      t.observe("by zone", await place(t, "b", apart(term(web.labels, { topologyKey: t.namespace }))));
      t.observe("by node", await place(t, "c", apart(term(web.labels))));
    },
  },
  {
    name: "affinity looks in the namespaces that it lists or selects",
    fields: ["PodAffinityTerm.namespaces", "PodAffinityTerm.namespaceSelector"],
    run: async (t) => {
      const labels = { peer: t.namespace };
      const named = (name: string) => ({ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } } });
      await resident(t, "peer", "node-2", labels);
      const cases = {
        listed: { namespaces: [t.namespace] },
        unlisted: { namespaces: ["other"] },
        selected: named(t.namespace),
        unselected: named("other"),
      };
      for (const [name, more] of Object.entries(cases)) t.observe(name, await place(t, name, near(term(labels, more))));
    },
  },
  {
    name: "affinity compares the pod's own labels",
    fields: ["PodAffinityTerm.matchLabelKeys", "PodAffinityTerm.mismatchLabelKeys"],
    run: async (t) => {
      await resident(t, "old", "node-1", { ...web.labels, version: "v1" });
      await resident(t, "new", "node-2", { ...web.labels, version: "v2" });
      for (const key of ["matchLabelKeys", "mismatchLabelKeys"])
        t.observe(
          key,
          await place(t, key.toLowerCase(), near(term(web.labels, { [key]: ["version"] })), {
            labels: { version: "v2" },
          }),
        );
    },
  },
  ...(["podAffinity", "podAntiAffinity"] as const).map((kind): Scenario => ({
    name: `the heavier preferred ${kind} wins`,
    fields: ["weight", "podAffinityTerm"].map(
      (name) => `Affinity.${kind}.preferredDuringSchedulingIgnoredDuringExecution.${name}`,
    ),
    run: async (t) => {
      await resident(t, "a", "node-1", { app: "a" });
      await resident(t, "b", "node-2", { app: "b" });
      for (const heavy of ["a", "b"]) {
        const terms = ["a", "b"].map((app) => ({ weight: app === heavy ? 100 : 1, podAffinityTerm: term({ app }) }));
        t.observe(
          heavy,
          await place(t, `p-${heavy}`, {
            affinity: { [kind]: { preferredDuringSchedulingIgnoredDuringExecution: terms } },
          }),
        );
      }
    },
  })),
  {
    name: "a spread constraint limits the skew between nodes",
    fields: ["maxSkew", "labelSelector", "whenUnsatisfiable", "topologyKey"].map(
      (name) => `PodSpec.topologySpreadConstraints.${name}`,
    ),
    run: async (t) => {
      await resident(t, "a", "node-1");
      const crowding = (more: object) => ({ ...spread({ nodeAffinityPolicy: "Ignore", ...more }), ...on("node-1") });
      t.observe("skew 1", await place(t, "b", crowding({}), web));
      t.observe("skew 2", await place(t, "c", crowding({ maxSkew: 2 }), web));
      t.observe("anyway", await place(t, "d", crowding({ whenUnsatisfiable: "ScheduleAnyway" }), web));
      t.observe("other pods", await place(t, "e", crowding({ labelSelector: { matchLabels: { app: "db" } } })));
      t.observe("missing key", await place(t, "f", spread({ topologyKey: "example.com/rack" }), web));
      t.observe("free", await place(t, "g", spread(), web));
    },
  },
  {
    name: "a spread constraint counts only the nodes that the pod may use, unless told otherwise",
    fields: ["TopologySpreadConstraint.nodeAffinityPolicy"],
    run: async (t) => {
      await resident(t, "a", "node-1");
      for (const nodeAffinityPolicy of ["Ignore", "Honor"])
        t.observe(
          nodeAffinityPolicy,
          await place(t, nodeAffinityPolicy.toLowerCase(), { ...spread({ nodeAffinityPolicy }), ...on("node-1") }, web),
        );
    },
  },
  {
    name: "a spread constraint with too few domains counts from zero",
    fields: ["TopologySpreadConstraint.minDomains"],
    run: async (t) => {
      await Promise.all([resident(t, "a", "node-1"), resident(t, "b", "node-2")]);
      t.observe("three", await place(t, "c", spread({ minDomains: 3 }), web));
      t.observe("two", (await place(t, "d", spread({ minDomains: 2 }), web))?.startsWith("node-"));
    },
  },
  {
    name: "a spread constraint counts only pods of the same version",
    fields: ["TopologySpreadConstraint.matchLabelKeys"],
    run: async (t) => {
      const version = (value: string) => ({ ...web.labels, version: value });
      await Promise.all([
        resident(t, "a", "node-1", version("v1")),
        resident(t, "b", "node-1", version("v1")),
        resident(t, "c", "node-2", version("v2")),
      ]);
      t.observe("node", await place(t, "d", spread({ matchLabelKeys: ["version"] }), { labels: version("v2") }));
    },
  },
  {
    name: "a spread constraint counts tainted nodes, unless told otherwise",
    fields: ["TopologySpreadConstraint.nodeTaintsPolicy"],
    alone: true,
    slow: true,
    run: async (t) => {
      await taintNode(t, "node-2", "NoSchedule");
      await t.sleep(1);
      await resident(t, "a", "node-1");
      for (const nodeTaintsPolicy of ["Ignore", "Honor"])
        t.observe(nodeTaintsPolicy, await place(t, nodeTaintsPolicy.toLowerCase(), spread({ nodeTaintsPolicy }), web));
    },
  },
];
