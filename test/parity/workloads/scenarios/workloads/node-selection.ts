// Scheduling by the properties of nodes: selectors, node affinity, resources, taints, gates and priorities.
import type { NodeSelectorTerm, PodSpec } from "@keelson/api";
import { idle, shell } from "../../manifests.ts";
import type { Context, Scenario } from "../../scenario.ts";
import { unscheduled } from "./idle-pods.ts";
import { labelNode, pinnedTo, taintNode, untaintNode } from "./nodes.ts";
import { nodeOf, on, parkedPod, place, whyPending } from "./placement.ts";
import { conditionsOf } from "./settle.ts";

const tooMuch = { requests: { cpu: "1000" } };

function requiring(...nodeSelectorTerms: readonly NodeSelectorTerm[]): Partial<PodSpec> {
  return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } };
}

/** Labels nodes, and waits until the scheduler has seen it. */
async function label(t: Context, values: Readonly<Record<string, string>>): Promise<void> {
  for (const [node, value] of Object.entries(values)) await labelNode(t, node, value);
  await t.sleep(1);
}

/** Pods with the same host port compete for node-1, whatever else runs there. */
function holding(hostPort: number, spec: Partial<PodSpec> = {}): Partial<PodSpec> {
  return { ...on("node-1"), containers: [{ name: "main", ports: [{ containerPort: 80, hostPort }] }], ...spec };
}

async function priorityClass(t: Context, value: number, preemptionPolicy?: string): Promise<Partial<PodSpec>> {
  const name = `${t.namespace}-${value}`;
  await t.create({ kind: "PriorityClass", metadata: { name }, value, preemptionPolicy });
  await t.sleep(1);
  return { priorityClassName: name };
}

export const scenarios: readonly Scenario[] = [
  {
    name: "a pod with a node selector waits until a node has the label",
    fields: ["PodSpec.nodeSelector"],
    run: async (t) => {
      t.observe("before", await place(t, "p", { nodeSelector: { [t.namespace]: "yes" } }));
      t.observe("event", (await t.event("p", "FailedScheduling")).type);
      await labelNode(t, "node-2", "yes");
      t.observe("after", [await nodeOf(t, "p"), (await t.event("p", "Scheduled")).message]);
    },
  },
  {
    name: "required node affinity with each operator",
    fields: [
      "PodSpec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.matchExpressions",
      ...["key", "operator", "values"].map((name) => `NodeSelectorRequirement.${name}`),
    ],
    run: async (t) => {
      await label(t, { "node-2": "5" });
      const cases = { In: ["5"], NotIn: ["5"], Exists: [], DoesNotExist: [], Gt: ["4"], Lt: ["5"] };
      for (const [operator, values] of Object.entries(cases))
        t.observe(
          operator,
          await place(
            t,
            operator.toLowerCase(),
            requiring({ matchExpressions: [{ key: t.namespace, operator, values }] }),
          ),
        );
    },
  },
  {
    name: "node affinity terms are alternatives, and a node selector applies as well",
    fields: ["NodeSelectorTerm.matchFields"],
    run: async (t) => {
      const named = (node: string) => ({ matchFields: [{ key: "metadata.name", operator: "In", values: [node] }] });
      t.observe("alternatives", await place(t, "a", requiring({}, named("node-9"), named("node-2"))));
      t.observe("with a selector", await place(t, "b", { ...pinnedTo("node-2"), ...on("node-1") }));
      t.observe("an empty term", await place(t, "c", requiring({})));
    },
  },
  {
    name: "the heavier preferred node affinity wins",
    fields: [
      "NodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.weight",
      "PreferredSchedulingTerm.preference",
    ],
    run: async (t) => {
      const prefer = (node: string, weight: number) => ({
        weight,
        preference: { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }] },
      });
      for (const [heavy = "", light = ""] of [
        ["node-1", "node-2"],
        ["node-2", "node-1"],
      ]) {
        const preferredDuringSchedulingIgnoredDuringExecution = [prefer(light, 1), prefer(heavy, 100)];
        t.observe(
          heavy,
          await place(t, heavy, { affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution } } }),
        );
      }
    },
  },
  {
    name: "requests of containers, init containers and the pod must fit a node",
    fields: ["PodSpec.resources.requests"],
    run: async (t) => {
      const container = (resources: object) => [{ name: "large", image: "web", resources }];
      t.observe(
        "container",
        await place(t, "a", { containers: container({ requests: { cpu: "1000", memory: "1000Ti" } }) }),
      );
      t.observe("init container", await place(t, "b", { initContainers: container(tooMuch) }));
      t.observe("extended", await place(t, "c", { containers: container({ limits: { "example.com/card": "1" } }) }));
      t.observe("pod", await place(t, "d", { resources: tooMuch }));
    },
  },
  {
    name: "an infeasible resize does not fill its node",
    run: async (t) => {
      const containers = (cpu: string) => [shell("main", idle, { resources: { requests: { cpu } } })];
      await t.pod("resized", { ...on("node-1"), containers: containers("10m") });
      await t.ready("resized");
      // Since 1.36 the API server refuses it.
      const isAdmitted = await t.patch("Pod", "resized/resize", { spec: { containers: containers("1000") } }).then(
        () => true,
        (error: unknown) => (String(error).includes("enough allocatable resources") ? false : Promise.reject(error)),
      );
      await t.until(
        "Pod",
        "resized",
        ({ status }) => !isAdmitted || status?.conditions?.some(({ reason }) => reason === "Infeasible"),
      );
      await parkedPod(t, "next", { ...on("node-1"), containers: containers("10m") });
      t.observe("node", await nodeOf(t, "next"));
    },
    // Until its kubelet has answered, the resize does fill the node.
    alone: true,
    slow: true,
  },
  {
    name: "a RuntimeClass adds its overhead and its node selector",
    fields: ["PodSpec.overhead", "PodSpec.runtimeClassName"],
    run: async (t) => {
      const runtimeClass = { kind: "RuntimeClass", handler: "runc", scheduling: on("node-2") };
      await t.create({ ...runtimeClass, metadata: { name: t.namespace }, overhead: { podFixed: { cpu: "1000" } } });
      await t.sleep(1);
      t.observe("reason", await place(t, "p", { runtimeClassName: t.namespace }));
      t.observe("overhead", (await t.get("Pod", "p")).spec?.overhead);
    },
  },
  {
    name: "a gated pod is scheduled when its last gate is removed",
    fields: ["PodSpec.schedulingGates.name"],
    run: async (t) => {
      await parkedPod(t, "p", { schedulingGates: [{ name: "a" }, { name: "b" }] });
      const removeGate = [{ op: "remove", path: "/spec/schedulingGates/0" }];
      await t.patch("Pod", "p", removeGate);
      await t.patch("Pod", "p", { spec: on("node-2") });
      await t.sleep(1);
      t.observe("gated", conditionsOf((await t.get("Pod", "p")).status?.conditions));
      await t.patch("Pod", "p", removeGate);
      t.observe("node", await nodeOf(t, "p"));
    },
  },
  {
    name: "a pod of another scheduler waits for its binding",
    fields: ["PodSpec.schedulerName", "PodSpec.nodeName"],
    run: async (t) => {
      await parkedPod(t, "p", unscheduled);
      await t.sleep(2);
      t.observe("before", [(await t.get("Pod", "p")).status?.conditions, t.events("p")]);
      await t.api.call("POST", `${t.path("Pod", "p")}/binding`, {
        metadata: { name: "p" },
        target: { name: "node-2" },
      });
      t.observe("node", await nodeOf(t, "p"));
      t.observe("its kubelet", (await t.event("p", "FailedMount")).type);
    },
  },
  {
    name: "a pod waits for a host port until its holder is gone",
    run: async (t) => {
      await place(t, "first", holding(61_001));
      t.observe("reason", await place(t, "second", holding(61_001)));
      await t.delete("Pod", "first", { gracePeriodSeconds: 0 });
      t.observe("node", await nodeOf(t, "second"));
    },
  },
  {
    name: "a pod with a higher priority preempts another",
    fields: ["PodSpec.priorityClassName", "PodSpec.priority"],
    run: async (t) => {
      const high = await priorityClass(t, 100);
      await place(t, "low", holding(61_002));
      await parkedPod(t, "high", holding(61_002, high));
      t.observe("node", [await nodeOf(t, "high"), (await t.get("Pod", "high")).spec?.priority]);
      const { type, message } = await t.event("low", "Preempted");
      t.observe("event", [type, message]);
      const versions = t.history("Pod").map(({ object }) => object.status);
      t.observe("victim", versions.map((status) => conditionsOf(status?.conditions)["DisruptionTarget"]).find(Boolean));
      t.observe("nominated", versions.map((status) => status?.nominatedNodeName).find(Boolean));
    },
  },
  {
    name: "a pod that never preempts waits, whatever its priority",
    fields: ["PodSpec.preemptionPolicy"],
    run: async (t) => {
      const polite = await priorityClass(t, 100, "Never");
      await place(t, "holder", holding(61_003));
      await place(t, "high", holding(61_003, polite));
      t.observe("reason", (await t.event("high", "FailedScheduling")).message.replace(/.*preemption:/, ""));
      t.observe("holder", conditionsOf((await t.get("Pod", "holder")).status?.conditions)["DisruptionTarget"]);
    },
  },
  {
    name: "tolerations must match a taint's key, value and effect",
    fields: ["key", "operator", "value", "effect"].map((name) => `PodSpec.tolerations.${name}`),
    alone: true,
    run: async (t) => {
      await taintNode(t, "node-2", "NoSchedule");
      await t.sleep(1);
      const key = t.namespace;
      const cases = {
        equal: { key, value: "yes", effect: "NoSchedule" },
        exists: { key, operator: "Exists" },
        everything: { operator: "Exists" },
        "other-value": { key, value: "no" },
        "other-effect": { key, operator: "Exists", effect: "NoExecute" },
      };
      for (const [name, toleration] of Object.entries(cases))
        t.observe(name, await place(t, name, { ...on("node-2"), tolerations: [toleration] }));
      await t.patch("Pod", "other-value", [{ op: "add", path: "/spec/tolerations/-", value: cases.exists }]);
      t.observe("toleration added", await nodeOf(t, "other-value"));
      await untaintNode(t, "node-2");
      t.observe("taint removed", await nodeOf(t, "other-effect"));
    },
  },
  {
    name: "a NoExecute taint evicts pods at once, after tolerationSeconds, or never",
    fields: ["Toleration.tolerationSeconds"],
    alone: true,
    slow: true,
    run: async (t) => {
      const tolerating = (tolerationSeconds?: number) => ({
        tolerations: [{ key: t.namespace, operator: "Exists", effect: "NoExecute", tolerationSeconds }],
      });
      const cases = { "at-once": {}, soon: tolerating(3), late: tolerating(1_000), never: tolerating() };
      for (const [name, spec] of Object.entries(cases)) await place(t, name, { ...on("node-2"), ...spec });
      await taintNode(t, "node-2", "NoExecute");
      await Promise.all([t.gone("Pod", "at-once"), t.gone("Pod", "soon")]);
      const marked = t.history("Pod").flatMap(({ object: { metadata, status } }) => {
        const condition = conditionsOf(status?.conditions)["DisruptionTarget"];
        return condition === undefined ? [] : [`${metadata.name} ${condition}`];
      });
      t.observe("evicted", [...new Set(marked)]);
    },
  },
  {
    name: "a cordoned node and one with a PreferNoSchedule taint are avoided",
    alone: true,
    slow: true,
    run: async (t) => {
      await taintNode(t, "node-1", "PreferNoSchedule");
      await t.sleep(1);
      t.observe("preferred", await place(t, "a", {}));
      t.atEnd(() => t.patch("Node", "node-2", { spec: { unschedulable: null } }));
      await t.patch("Node", "node-2", { spec: { unschedulable: true } });
      await t.sleep(1);
      t.observe("cordoned", await place(t, "b", {}));
      await parkedPod(t, "c", on("node-2"));
      t.observe("reason", await whyPending(t, "c"));
    },
  },
];
