// What admission webhooks are sent, and what becomes of their responses.
import type { JsonObject } from "@keelson/api";
import { changed, configMap, defineWidgets, otherUid, pod, service } from "../objects.ts";
import type { Sequence, Session, Verb } from "../session.ts";

type Observe = (name: string, verb: Verb, path: string, body?: unknown) => Promise<JsonObject>;

/** Sends the writes in the sequence's namespace to the webhook. Returns a `step` that also records what it is sent. */
async function register(s: Session, type: "Mutating" | "Validating"): Promise<Observe> {
  await s.prepare("POST", `/apis/admissionregistration.k8s.io/v1/${type.toLowerCase()}webhookconfigurations`, {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: `${type}WebhookConfiguration`,
    metadata: { name: s.namespace },
    webhooks: [
      {
        name: "hook.example.com",
        clientConfig: s.webhook.clientConfig,
        rules: [{ apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*/*"], scope: "Namespaced" }],
        namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": s.namespace } },
        sideEffects: "None",
        admissionReviewVersions: ["v1"],
        timeoutSeconds: 30,
      },
    ],
  });
  s.webhook.respond = () => ({ allowed: false });
  await s.until(({ code }) => code === 400, "POST", `${s.path("v1", "configmaps")}?dryRun=All`, configMap);
  s.webhook.respond = () => ({});
  return async (name, verb, path, body) => {
    const { respond } = s.webhook;
    let last: JsonObject = {};
    s.webhook.respond = (request, urlPath) => respond((last = request), urlPath);
    const response = await s.step(name, verb, path, body);
    s.webhook.respond = respond;
    s.record(`${name}: review`, changed(last, { uid: undefined, userInfo: undefined }));
    return response;
  };
}

function reviews(type: "Mutating" | "Validating"): Sequence {
  return async (s) => {
    const { path, widget } = await defineWidgets(s);
    const observe = await register(s, type);
    const maps = s.path("v1", "configmaps");
    await observe("generated name", "POST", maps, changed(configMap, { metadata: { generateName: "prefix-" } }));
    const given = { "metadata.uid": otherUid, "metadata.creationTimestamp": "2020-01-01T00:00:00Z" };
    await observe("system fields", "POST", maps, changed(configMap, given));
    await observe("unconditional update", "PUT", `${maps}/a`, changed(configMap, { "data.x": "2" }));
    await observe("delete", "DELETE", `${maps}/a`, { propagationPolicy: "Background" });
    await observe("create by apply", "apply", `${path}/a`, widget);
    await observe("patch", "merge", `${path}/a?dryRun=All`, { spec: { replicas: 1 } });
    await observe("status", "merge", `${path}/a/status`, { status: { phase: "Ready" } });
    await s.prepare("merge", `${path}/a`, { spec: { replicas: 1 } });
    await observe("scale", "merge", `${path}/a/scale`, { spec: { replicas: 2 } });
    await observe("pod", "POST", s.path("v1", "pods"), pod);
    await observe("pod status", "strategic", `${s.path("v1", "pods")}/a/status`, { status: { phase: "Running" } });
    await observe("service", "POST", s.path("v1", "services"), service);
  };
}

export const webhooks: Readonly<Record<string, Sequence>> = {
  "webhook-mutating-reviews": reviews("Mutating"),
  "webhook-validating-reviews": reviews("Validating"),

  "webhook-patches": async (s) => {
    const { path, widget } = await defineWidgets(s);
    await register(s, "Mutating");
    const patched = async (name: string, metadata: JsonObject, patch: readonly JsonObject[]): Promise<void> => {
      s.webhook.respond = () => ({ patch });
      await s.step(name, "POST", `${path}?dryRun=All`, { ...widget, metadata });
    };
    const add = (pointer: string, value: JsonObject[string]): JsonObject[] => [{ op: "add", path: pointer, value }];
    await patched("name given", {}, add("/metadata/name", "b"));
    await patched("name for a prefix", { generateName: "prefix-" }, add("/metadata/name", "b"));
    await patched("prefix given", {}, add("/metadata/generateName", "prefix-"));
    await patched("prefix changed", { generateName: "other-" }, add("/metadata/generateName", "prefix-"));
    await patched("name changed", { name: "a" }, add("/metadata/name", "b"));
    await patched("unknown field", { name: "a" }, add("/spec/unknown", 1));
    await patched("default removed", { name: "a" }, [{ op: "remove", path: "/spec/size" }]);
    await patched("null time", { name: "a" }, add("/metadata/creationTimestamp", null));
    await patched("wrong type", { name: "a" }, add("/spec/colour", 1));
    s.webhook.respond = () => ({ patch: add("/spec/replicas", 1) });
    await s.step("create", "apply", `${path}/a`, widget);
    await s.step("apply again", "apply", `${path}/a`, widget);
    await s.step("change undone by the webhook", "merge", `${path}/a?fieldManager=other`, { spec: { replicas: 2 } });
    // Go writes empty structs, and libraries make patches against what the server sent.
    s.webhook.respond = () => ({ patch: [...add("/spec/containers/0/resources/limits", { cpu: "1" })] });
    await s.step("below an empty struct", "POST", `${s.path("v1", "pods")}?dryRun=All`, pod);
  },

  "webhook-denials": async (s) => {
    await register(s, "Validating");
    const denied = async (name: string, response: JsonObject): Promise<void> => {
      s.webhook.respond = () => ({ allowed: false, ...response });
      await s.step(name, "POST", s.path("v1", "configmaps"), configMap);
    };
    await denied("no status", {});
    await denied("reason only", { status: { reason: "because" } });
    await denied("forbidden", { status: { code: 403, reason: "Forbidden", message: "no" }, warnings: ["careful"] });
    const details = {
      name: "a",
      kind: "ConfigMap",
      causes: [{ reason: "FieldValueInvalid", field: "data", message: "no" }],
    };
    await denied("invalid", { status: { code: 422, reason: "Invalid", message: "no", details } });
    await denied("code of success", { status: { code: 200, message: "no" } });
  },
};
