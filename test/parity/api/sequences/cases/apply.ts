// Server-side apply by several field managers, and beside other writes.
import { valueAt } from "../../edits.ts";
import { changed, configMap, defineWidgets, deployment, otherUid, service } from "../objects.ts";
import type { Sequence } from "../session.ts";

export const apply: Readonly<Record<string, Sequence>> = {
  "apply-preconditions": async (s) => {
    const a = `${s.path("v1", "configmaps")}/a`;
    await s.step("missing, with a uid", "apply", a, changed(configMap, { "metadata.uid": otherUid }));
    const b = changed(configMap, { "metadata.name": "b", "metadata.resourceVersion": "1" });
    await s.step("missing, with a resource version", "apply", `${s.path("v1", "configmaps")}/b`, b);
    await s.step("create", "apply", a, configMap);
    await s.step("again", "apply", a, configMap);
    await s.step("null time", "apply", a, changed(configMap, { "metadata.creationTimestamp": null }));
    await s.step("other uid", "apply", a, changed(configMap, { "metadata.uid": otherUid }));
    await s.step("stale", "apply", a, changed(configMap, { "metadata.resourceVersion": "1" }));
    await s.step("without a name", "apply", a, changed(configMap, { metadata: {} }));
  },

  "apply-ownership": async (s) => {
    const a = `${s.path("v1", "configmaps")}/a`;
    const by = (manager: string): string => `${a}?fieldManager=${manager}`;
    await s.prepare("apply", by("one"), changed(configMap, { "data.y": "1", "metadata.labels": { a: "b" } }));
    await s.step("shared", "apply", by("two"), configMap);
    await s.step("conflict", "apply", by("three"), changed(configMap, { data: { x: "2", y: "2" } }));
    await s.step("given up", "apply", by("one"), changed(configMap, { data: undefined }));
    await s.step("taken by a patch", "merge", by("patch"), { data: { x: "3" } });
    await s.step("forced", "apply", `${by("two")}&force=true`, configMap);
    await s.step("empty map", "apply", by("two"), changed(configMap, { data: {} }));
    await s.step("filled", "apply", by("two"), configMap);
    const renamed = [{ op: "replace", path: "/metadata/managedFields/0/manager", value: "renamed" }];
    await s.step("manager renamed", "json", a, renamed);
    await s.step("managers cleared", "merge", a, { metadata: { managedFields: [{}] } });
    await s.step("patch without managers", "merge", a, { data: { z: "1" } });
    await s.step("apply without managers", "apply", by("one"), changed(configMap, { "data.x": "9" }));
    await s.step("apply beside the first owner", "apply", by("one"), changed(configMap, { data: { w: "1" } }));
  },

  "apply-custom": async (s) => {
    const { path, widget } = await defineWidgets(s);
    const by = (manager: string, subresource = ""): string => `${path}/a${subresource}?fieldManager=${manager}`;
    const withSpec = (spec: object): object => ({ ...widget, spec });
    const withStatus = (status: object): object => ({ ...widget, spec: undefined, status });
    const full = {
      parts: [{ name: "p", value: "1" }],
      nested: { a: "1" },
      settings: { k: "v" },
      values: { a: { b: 1 } },
    };
    await s.step("status of a missing object", "apply", by("one", "/status"), withStatus({ phase: "New" }));
    await s.step("create", "apply", by("one"), { ...withSpec(full), status: { phase: "New" } });
    await s.step("second item", "apply", by("two"), withSpec({ parts: [{ name: "q" }] }));
    await s.step("field of an item", "merge", by("patch"), { spec: { nested: { b: "2" } } });
    await s.step("emptied", "apply", by("one"), withSpec({ parts: [], nested: {} }));
    await s.step("given up", "apply", by("one"), withSpec({}));
    await s.step("last item given up", "apply", by("two"), withSpec({ colour: "red" }));
    await s.step("default taken", "apply", by("two"), withSpec({ size: "large" }));
    await s.step("null", "apply", by("two"), withSpec({ size: null }));
    await s.step("status", "apply", by("one", "/status"), { ...widget, status: { parts: [{ name: "p" }] } });
    const labelled = { ...withStatus({ phase: "Ready" }), metadata: { name: "a", labels: { a: "b" } } };
    await s.step("labels through the status", "apply", by("two", "/status"), labelled);
    await s.step("status given up", "apply", by("one", "/status"), withStatus({}));
    await s.step("colour", "apply", by("one"), widget);
    const v2 = { ...withSpec({ replicas: 1 }), apiVersion: `${s.namespace}.example.com/v2` };
    await s.step("at another version", "apply", by("one").replace("/v1/", "/v2/"), v2);
    await s.step("unknown field", "apply", by("one"), withSpec({ unknown: 1 }));
  },

  "apply-deployment": async (s) => {
    const a = `${s.path("apps/v1", "deployments")}/a`;
    const container = "spec.template.spec.containers.0";
    // As a Go struct is encoded.
    const typed = changed(deployment, {
      "spec.strategy": {},
      "spec.template.metadata.creationTimestamp": null,
      [`${container}.resources`]: {},
      [`${container}.ports`]: [{ containerPort: 80 }],
      status: {},
    });
    await s.step("create", "apply", a, typed);
    await s.step("again", "apply", a, typed);
    const limited = changed(deployment, { [`${container}.resources`]: { limits: { cpu: "1000m" } } });
    await s.step("quantity", "apply", a, limited);
    await s.step("quantity again", "apply", a, limited);
    await s.step("Recreate", "apply", a, changed(deployment, { "spec.strategy.type": "Recreate" }));
    await s.prepare("apply", a, changed(deployment, { "spec.replicas": 2 }));
    await s.prepare("merge", `${a}/scale?fieldManager=autoscaler`, { spec: { replicas: 3 } });
    await s.step("replicas", "apply", a, changed(deployment, { "spec.replicas": 1 }));
  },

  "apply-service": async (s) => {
    const a = `${s.path("v1", "services")}/a`;
    await s.step("create", "apply", a, service);
    await s.step("again", "apply", a, service);
    await s.step("other port", "apply", a, changed(service, { "spec.ports.0.port": 81 }));
  },

  "apply-list-order": async (s) => {
    const { path, widget } = await defineWidgets(s);
    const parts = (name: string, manager: string, names: string): Promise<unknown> =>
      s.step(name, "apply", `${path}/a?fieldManager=${manager}`, {
        ...widget,
        spec: { parts: names.split(" ").map((part) => ({ name: part })) },
      });
    await parts("first", "one", "a b c");
    await parts("second", "two", "x y");
    await parts("inserted in front", "one", "d a b c");
    await parts("inserted between", "one", "d a e b c");
    await parts("reversed", "one", "c b e a d");
    await parts("shared", "two", "y b z x");
    await parts("replaced", "one", "f g");
  },

  "apply-emptied": async (s) => {
    const { path, widget } = await defineWidgets(s);
    const a = `${path}/a`;
    await s.prepare("apply", a, {
      ...widget,
      spec: { nested: { a: "1" }, settings: { k: "v" }, parts: [{ name: "p" }] },
    });
    await s.step("empty list", "apply", a, { ...widget, spec: { colour: "red", parts: [] } });
    await s.step("no spec", "apply", a, { ...widget, spec: undefined });
    await s.prepare("apply", `${a}/status`, { ...widget, spec: undefined, status: { phase: "Ready" } });
    await s.step("no status", "apply", `${a}/status`, { ...widget, spec: undefined });
    await s.prepare("merge", `${a}?fieldManager=patch`, { spec: { parts: [{ name: "p", value: "1" }] } });
    await s.prepare("apply", a, { ...widget, spec: { parts: [{ name: "p" }, { name: "q" }] } });
    await s.prepare("merge", `${a}?fieldManager=patch`, {
      spec: {
        parts: [
          { name: "p", value: "1" },
          { name: "q", value: "2" },
        ],
      },
    });
    await s.step("item with a field of another manager", "apply", a, widget);
    await s.prepare("apply", a, { ...widget, spec: { values: { k: { a: 1 }, l: 1 }, nested: { a: "1" } } });
    await s.prepare("merge", `${a}?fieldManager=patch`, { spec: { values: { k: { b: 2 } }, nested: { b: "2" } } });
    await s.step("key with a field of another manager", "apply", a, { ...widget, spec: { values: { l: 1 } } });
  },

  "apply-subresources": async (s) => {
    const a = `${s.path("apps/v1", "deployments")}/a`;
    await s.prepare("apply", a, changed(deployment, { "spec.replicas": 1 }));
    const head = changed(deployment, { spec: undefined });
    await s.step("status", "apply", `${a}/status`, {
      ...head,
      status: { replicas: 1, conditions: [{ type: "A", status: "True" }] },
    });
    await s.step("status given up", "apply", `${a}/status`, { ...head, status: { replicas: 1 } });
    const scale = { apiVersion: "autoscaling/v1", kind: "Scale", metadata: { name: "a" }, spec: { replicas: 2 } };
    await s.step("scale", "apply", `${a}/scale?fieldManager=scale`, scale);
    await s.step("forced scale", "apply", `${a}/scale?fieldManager=scale&force=true`, scale);
    await s.step("dry run", "apply", `${a}?dryRun=All`, changed(deployment, { "spec.paused": true }));
    await s.step(
      "immutable",
      "apply",
      a,
      changed(deployment, { "spec.selector.matchLabels.b": "c", "spec.template.metadata.labels.b": "c" }),
    );
  },

  "apply-secret": async (s) => {
    const a = `${s.path("v1", "secrets")}/a`;
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "a" }, stringData: { x: "1", y: "2" } };
    await s.step("create", "apply", a, secret);
    await s.step("again", "apply", a, secret);
    await s.step("key left out", "apply", a, { ...secret, stringData: { x: "3" } });
  },

  "apply-finalizers": async (s) => {
    const a = `${s.path("v1", "configmaps")}/a`;
    const owner = { apiVersion: "v1", kind: "ConfigMap", name: "owner", uid: otherUid };
    const held = changed(configMap, { "metadata.finalizers": ["a.example/b"], "metadata.ownerReferences": [owner] });
    const created = await s.step("create", "apply", a, held);
    await s.step("delete", "DELETE", a);
    await s.step("released", "apply", a, changed(configMap, { "metadata.uid": valueAt(created, ["metadata", "uid"]) }));
    await s.step("gone", "GET", a);
  },
};
