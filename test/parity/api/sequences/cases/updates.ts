// Creates, updates and patches: preconditions, writes that change nothing, and subresources.
import { changed, configMap, defineWidgets, deployment, otherUid, service } from "../objects.ts";
import type { Sequence } from "../session.ts";

export const updates: Readonly<Record<string, Sequence>> = {
  "update-preconditions": async (s) => {
    const path = s.path("v1", "configmaps");
    const first = await s.step("create", "POST", path, configMap);
    await s.step("create again", "POST", path, configMap);
    await s.step("create with a resource version", "POST", path, changed(first, { "metadata.name": "b" }));
    const copy = changed(first, { "metadata.name": "b" });
    await s.step("create an invalid copy", "POST", path, changed(copy, { data: { "/": "1" } }));
    const tried = await s.prepare("POST", `${path}?dryRun=All`, copy);
    s.record("create a copy as a dry run", changed(tried, { "metadata.resourceVersion": undefined }));
    await s.step("no change", "PUT", `${path}/a`, first);
    await s.step("change", "PUT", `${path}/a`, changed(first, { "data.x": "2" }));
    await s.step("stale", "PUT", `${path}/a`, first);
    await s.step("stale patch", "merge", `${path}/a`, { metadata: first["metadata"] });
    await s.step("patch of the uid", "merge", `${path}/a`, { metadata: { uid: otherUid } });
    await s.step("patch of the name", "merge", `${path}/a`, { metadata: { name: "b" } });
    await s.step("failed test", "json", `${path}/a`, [{ op: "test", path: "/data/x", value: "1" }]);
    await s.step("missing", "PUT", `${path}/b`, changed(configMap, { "metadata.name": "b" }));
    await s.step("missing namespace", "POST", "/api/v1/namespaces/missing/configmaps", configMap);
    await s.step("dry run", "merge", `${path}/a?dryRun=All`, { data: { x: "3" } });
    await s.step("empty patch", "merge", `${path}/a`, {});
    await s.step("null metadata field", "merge", `${path}/a`, { metadata: { creationTimestamp: null } });
  },

  "update-generate-name": async (s) => {
    const path = s.path("v1", "configmaps");
    await s.step("create", "POST", path, changed(configMap, { metadata: { generateName: "prefix-" } }));
    await s.step("with a name", "POST", path, changed(configMap, { "metadata.generateName": "prefix-" }));
    await s.step("update without it", "PUT", `${path}/a`, configMap);
  },

  "update-custom": async (s) => {
    const { path, widget } = await defineWidgets(s);
    const a = `${path}/a`;
    const first = await s.step("create with status", "POST", path, changed(widget, { "status.phase": "New" }));
    await s.step("no resource version", "PUT", a, widget);
    await s.step("status through the object", "PUT", a, changed(first, { "status.phase": "New" }));
    const edits = { "status.phase": "Ready", "spec.colour": "blue" };
    await s.step("object through the status", "PUT", `${a}/status`, changed(first, edits));
    await s.step("strategic", "strategic", a, { spec: { colour: "blue" } });
    await s.step("unknown field", "merge", a, { spec: { unknown: 1 } });
    await s.step("removed default", "merge", a, { spec: { size: null } });
    await s.step("empty values", "merge", a, { spec: { settings: {}, parts: [], nested: {} } });
    await s.step("empty labels", "merge", a, { metadata: { labels: {}, finalizers: [] } });
    await s.step("removed status", "merge", `${a}/status`, { status: null });
    await s.prepare("merge", a, { spec: { replicas: 1 } });
    await s.step("scale", "merge", `${a}/scale`, { spec: { replicas: 2 } });
    await s.step("at another version", "merge", a.replace("/v1/", "/v2/"), { spec: { colour: "green" } });
  },

  "update-status": async (s) => {
    const a = `${s.path("apps/v1", "deployments")}/a`;
    await s.prepare("POST", s.path("apps/v1", "deployments"), deployment);
    const patch = { metadata: { labels: { a: "b" }, annotations: { c: "d" } }, spec: { replicas: 5 } };
    await s.step("object through the status", "strategic", `${a}/status?fieldManager=status`, patch);
    await s.step("scale", "merge", `${a}/scale?fieldManager=scale`, { spec: { replicas: 2 } });
    await s.step("status through the object", "merge", `${a}?fieldManager=other`, { status: { replicas: 1 } });
  },

  "update-service": async (s) => {
    const path = s.path("v1", "services");
    await s.prepare("POST", path, service);
    await s.step("without the allocated address", "PUT", `${path}/a?fieldManager=other`, service);
    await s.step("ExternalName", "merge", `${path}/a`, { spec: { type: "ExternalName", externalName: "a.example" } });
  },
};
