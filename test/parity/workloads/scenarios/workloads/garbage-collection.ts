// Garbage collection: each propagation policy, several owners, blocking dependents, and invalid references.
import type { ObjectMeta, OwnerReference } from "@keelson/api";
import type { Context, Scenario } from "../../scenario.ts";
import { nameOf } from "./idle-pods.ts";
import { settle, words } from "./settle.ts";
import { createWorkload, hasActive, type WorkloadKind } from "./workload.ts";

const held = { finalizers: ["example.com/hold"] };
const absent = { apiVersion: "v1", kind: "ConfigMap", name: "absent", uid: "11111111-2222-3333-4444-555555555555" };

/** Creates a ConfigMap, and returns a blocking reference to it. */
async function object(
  t: Context,
  name: string,
  ownerReferences: readonly OwnerReference[] = [],
  more: ObjectMeta = {},
): Promise<OwnerReference> {
  const { metadata } = await t.create({
    kind: "ConfigMap",
    metadata: { name, labels: { test: "yes" }, ownerReferences, ...more },
  });
  t.atEnd(() => release(t, name).catch(() => undefined));
  return { apiVersion: "v1", kind: "ConfigMap", name, uid: metadata.uid ?? "", blockOwnerDeletion: true };
}

function release(t: Context, name: string): Promise<unknown> {
  return t.patch("ConfigMap", name, { metadata: { finalizers: null } });
}

/** Records the ConfigMaps, once those named in `expected` are all that is left. A trailing `!` means terminating. */
async function observe(t: Context, step: string, expected: string): Promise<void> {
  const read = async () => {
    const all = (await t.list("ConfigMap", "test=yes")).map(({ metadata }) => metadata);
    const label = ({ name, deletionTimestamp }: ObjectMeta): string =>
      `${name}${deletionTimestamp === undefined ? "" : "!"}`;
    const state = all.map((one) =>
      words(label(one), ...(one.finalizers ?? []), ...(one.ownerReferences ?? []).map(({ name }) => `of ${name}`)),
    );
    return { state, isCaughtUp: all.map(label).join(" ") === expected };
  };
  t.observe(step, await settle(t, read));
}

function remove(t: Context, name: string, propagationPolicy: string): Promise<void> {
  return t.delete("ConfigMap", name, { propagationPolicy });
}

/** A kind, a propagation policy or the kind's default, and the number of pods that remain. */
const deletions: readonly (readonly [WorkloadKind, string | undefined, number])[] = [
  ["Deployment", "Background", 0],
  ["Deployment", "Foreground", 0],
  ["Deployment", "Orphan", 2],
  ["StatefulSet", "Foreground", 0],
  ["DaemonSet", "Foreground", 0],
  ["ReplicaSet", undefined, 0],
  ["ReplicationController", undefined, 2],
  ["Job", undefined, 2],
  ["Job", "Background", 0],
  ["Job", "Foreground", 0],
];

export const scenarios: readonly Scenario[] = [
  ...deletions.map(([kind, propagationPolicy, podsLeft]): Scenario => ({
    name: `a ${kind} is deleted with ${propagationPolicy ?? "its default"} propagation`,
    run: async (t) => {
      const spec = kind === "DaemonSet" ? {} : kind === "Job" ? { parallelism: 2 } : { replicas: 2 };
      await (await createWorkload(t, kind, spec)).settle({ ready: true, until: hasActive(2) });
      await t.delete(kind, "web", { propagationPolicy });
      await t.gone(kind, "web");
      const read = async () => {
        const lists = await Promise.all(
          (["Pod", "ReplicaSet", "ControllerRevision"] as const).map((one) => t.list(one)),
        );
        const [pods = []] = lists;
        const state = lists.map((list) => list.map(({ metadata }) => metadata.ownerReferences?.[0]?.kind ?? "orphan"));
        return {
          state,
          isCaughtUp: pods.length === podsLeft && pods.every(({ metadata }) => metadata.finalizers === undefined),
        };
      };
      t.observe("owners of pods, ReplicaSets and revisions", await settle(t, read));
      t.observe("pods ever created", t.history("Pod").filter(({ type }) => type === "ADDED").length);
    },
  })),
  {
    name: "background deletion removes a chain of dependents",
    run: async (t) => {
      await object(t, "c", [await object(t, "b", [await object(t, "a")])], held);
      await remove(t, "a", "Background");
      await observe(t, "deleted", "c!");
    },
  },
  {
    name: "foreground deletion waits for a grandchild",
    run: async (t) => {
      await object(t, "c", [await object(t, "b", [await object(t, "a")])], held);
      await remove(t, "a", "Foreground");
      await observe(t, "held", "a! b! c!");
      await release(t, "c");
      await observe(t, "released", "");
    },
  },
  {
    name: "foreground deletion deletes dependents that do not block, and does not wait for them",
    run: async (t) => {
      const a = await object(t, "a");
      await object(t, "blocking", [a], held);
      await object(t, "loose", [{ ...a, blockOwnerDeletion: false }], held);
      await remove(t, "a", "Foreground");
      await observe(t, "held", "a! blocking! loose!");
      await release(t, "blocking");
      await observe(t, "released", "loose!");
    },
  },
  {
    name: "foreground deletion ends when its dependent stops blocking",
    run: async (t) => {
      const a = await object(t, "a");
      await object(t, "b", [a], held);
      await remove(t, "a", "Foreground");
      await observe(t, "held", "a! b!");
      await t.patch("ConfigMap", "b", { metadata: { ownerReferences: [{ ...a, blockOwnerDeletion: false }] } });
      await observe(t, "unblocked", "b!");
    },
  },
  {
    name: "foreground deletion resolves a cycle of owners",
    run: async (t) => {
      const c = await object(t, "c", [await object(t, "b", [await object(t, "a")])]);
      await t.patch("ConfigMap", "a", { metadata: { ownerReferences: [c] } });
      await observe(t, "cycle", "a b c");
      await remove(t, "a", "Foreground");
      await observe(t, "deleted", "");
    },
  },
  ...["Background", "Foreground", "Orphan"].map((policy): Scenario => ({
    name: `a dependent with two owners outlives the first under ${policy} propagation`,
    run: async (t) => {
      await object(t, "c", [await object(t, "a"), await object(t, "b")]);
      await remove(t, "a", policy);
      await observe(t, "first", "b c");
      await remove(t, "b", policy);
      await observe(t, "second", policy === "Orphan" ? "c" : "");
    },
  })),
  {
    name: "a dependent's own orphan finalizer spares its dependents",
    run: async (t) => {
      await object(t, "c", [await object(t, "b", [await object(t, "a")], { finalizers: ["orphan"] })]);
      await remove(t, "a", "Background");
      await observe(t, "deleted", "c");
    },
  },
  {
    name: "dependents stay while a finalizer holds their owner",
    run: async (t) => {
      await object(t, "b", [await object(t, "a", [], held)]);
      await remove(t, "a", "Background");
      await observe(t, "held", "a! b");
      await release(t, "a");
      await observe(t, "released", "");
    },
  },
  {
    name: "a second deletion with orphaning spares the dependents of a held owner",
    run: async (t) => {
      await object(t, "b", [await object(t, "a", [], held)]);
      await remove(t, "a", "Background");
      await remove(t, "a", "Orphan");
      await observe(t, "held", "a! b");
      await release(t, "a");
      await observe(t, "released", "b");
    },
  },
  {
    name: "a dependent of an absent owner, or of another object with the owner's name, is deleted",
    run: async (t) => {
      const a = await object(t, "a");
      await object(t, "of-absent", [absent]);
      await object(t, "of-namesake", [{ ...absent, name: "a" }]);
      await object(t, "of-both", [a, absent]);
      await observe(t, "collected", "a of-both");
    },
  },
  {
    name: "a dependent whose owner has an unknown kind stays",
    run: async (t) => {
      await object(t, "a", [{ ...absent, apiVersion: "example.com/v1", kind: "Unknown" }]);
      await t.sleep(1);
      await observe(t, "kept", "a");
    },
  },
  {
    name: "a CustomResourceDefinition is collected with its owner, and so are its own dependents",
    slow: true,
    run: async (t) => {
      const group = `${t.namespace}.example.com`;
      const name = `things.${group}`;
      const role = await t.create({ kind: "ClusterRole", metadata: { name: t.namespace } });
      const ownerReferences = [
        { apiVersion: "rbac.authorization.k8s.io/v1", kind: "ClusterRole", name: t.namespace, uid: role.metadata?.uid },
      ];
      const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }];
      const spec = { group, scope: "Namespaced", names: { plural: "things", kind: "Thing" }, versions };
      const kind = "CustomResourceDefinition";
      const { metadata } = await t.create({ kind, metadata: { name, ownerReferences }, spec });
      await object(t, "a", [{ apiVersion: "apiextensions.k8s.io/v1", kind, name, uid: metadata?.uid ?? "" }]);
      await observe(t, "owned", "a");
      await t.delete("ClusterRole", t.namespace);
      await t.gone(kind, name);
      await observe(t, "collected", "");
    },
  },
  {
    name: "a cluster-scoped owner's dependents are collected, and it cannot be a namespaced object's dependent",
    run: async (t) => {
      const { metadata } = await t.create({ kind: "ClusterRole", metadata: { name: t.namespace } });
      await object(t, "b", [
        {
          apiVersion: "rbac.authorization.k8s.io/v1",
          kind: "ClusterRole",
          name: t.namespace,
          uid: metadata?.uid ?? "",
        },
      ]);
      const invalid = await t.create({
        kind: "ClusterRole",
        metadata: { name: `${t.namespace}-invalid`, ownerReferences: [await object(t, "a")] },
      });
      await t.delete("ClusterRole", t.namespace);
      await remove(t, "a", "Background");
      await observe(t, "collected", "");
      t.observe("kept", (await t.get("ClusterRole", nameOf(invalid))).metadata?.ownerReferences?.length);
    },
  },
];
