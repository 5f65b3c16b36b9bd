// Deletion: preconditions, finalizers, grace periods, collections, namespaces and definitions.
import { valueAt } from "../../edits.ts";
import { changed, configMap, defineWidgets, otherUid, pod } from "../objects.ts";
import type { Sequence } from "../session.ts";

const finalizers = { "metadata.finalizers": ["a.example/b"] };
const released = { metadata: { finalizers: null } };

export const deletion: Readonly<Record<string, Sequence>> = {
  "delete-options": async (s) => {
    const path = s.path("v1", "configmaps");
    const a = `${path}/a`;
    await s.prepare("POST", path, configMap);
    await s.step("other uid", "DELETE", a, { preconditions: { uid: otherUid } });
    await s.step("stale", "DELETE", a, { preconditions: { resourceVersion: "1" } });
    await s.step("dry run", "DELETE", a, { dryRun: ["All"] });
    await s.step("foreground", "DELETE", a, { propagationPolicy: "Foreground" });
    await s.step("orphan", "DELETE", a, { propagationPolicy: "Orphan" });
    await s.step("background", "DELETE", a, { propagationPolicy: "Background" });
    await s.step("missing", "DELETE", a);
  },

  "delete-finalizers": async (s) => {
    const { path, widget } = await defineWidgets(s);
    const a = `${path}/a`;
    await s.step("create", "POST", path, changed(widget, { "metadata.finalizers": ["unqualified"] }));
    await s.step("delete", "DELETE", a);
    await s.step("delete again", "DELETE", a);
    await s.step("create again", "POST", path, widget);
    await s.step("new finalizer", "merge", a, { metadata: { finalizers: ["a.example/c"] } });
    await s.step("time removed", "merge", a, { metadata: { deletionTimestamp: null } });
    await s.step("finalizer removed", "merge", a, { ...released, spec: { colour: "blue" } });
    await s.step("gone", "merge", `${a}/status`, { status: { phase: "Gone" } });
  },

  "delete-pod": async (s) => {
    const path = s.path("v1", "pods");
    await s.prepare("POST", path, pod);
    await s.step("unscheduled", "DELETE", `${path}/a`);
    await s.prepare("POST", path, changed(pod, { "spec.nodeName": "node" }));
    await s.step("scheduled", "DELETE", `${path}/a`);
    await s.step("evicted", "POST", `${path}/a/eviction`, {
      apiVersion: "policy/v1",
      kind: "Eviction",
      metadata: { name: "a" },
    });
    await s.step("forced", "DELETE", `${path}/a`, { gracePeriodSeconds: 0 });
  },

  "delete-collection": async (s) => {
    const path = s.path("v1", "configmaps");
    // The revision of a list depends on the server's own writes.
    const remove = async (name: string, query: string): Promise<void> =>
      s.record(name, changed(await s.prepare("DELETE", path + query), { metadata: undefined }));
    await remove("empty", "");
    await s.prepare("POST", path, configMap);
    await s.prepare("POST", path, changed(configMap, { "metadata.name": "b", ...finalizers }));
    await remove("dry run", "?dryRun=All&fieldSelector=metadata.name%3Da");
    await remove("all", "");
    await s.step("all namespaces", "DELETE", "/api/v1/configmaps?labelSelector=none");
  },

  "delete-namespace": async (s) => {
    const namespace = `/api/v1/namespaces/${s.namespace}`;
    await s.prepare("POST", s.path("v1", "configmaps"), configMap);
    await s.step("delete", "DELETE", namespace);
    const terminating = await s.step("delete again", "DELETE", namespace);
    const b = changed(configMap, { "metadata.name": "b" });
    await s.until(({ code }) => code === 403, "POST", `${s.path("v1", "configmaps")}?dryRun=All`, b);
    await s.step("create in it", "POST", s.path("v1", "configmaps"), b);
    await s.step("finalize", "PUT", `${namespace}/finalize`, changed(terminating, { "spec.finalizers": [] }));
    await s.step("gone", "GET", namespace);
  },

  "delete-definition": async (s) => {
    const { definition, path, widget } = await defineWidgets(s);
    await s.prepare("POST", path, changed(widget, finalizers));
    await s.prepare("DELETE", definition);
    await s.until(({ body }) => valueAt(body, ["metadata", "deletionTimestamp"]) !== undefined, "GET", `${path}/a`);
    const b = changed(widget, { "metadata.name": "b" });
    await s.until(({ code }) => code >= 400, "POST", `${path}?dryRun=All`, b);
    await s.step("create", "POST", path, b);
    await s.step("create by apply", "apply", `${path}/b`, b);
    await s.step("status", "merge", `${path}/a/status`, { status: { phase: "Leaving" } });
    await s.step("update", "PUT", `${path}/a`, changed(await s.prepare("GET", `${path}/a`), { "spec.colour": "blue" }));
    await s.prepare("merge", `${path}/a`, released);
    await s.until(({ code }) => code === 404, "GET", definition);
  },
};
