// The life of a CRD: new versions, conversion by a webhook, defaults of stored objects, and conflicting names.
import type { JsonObject } from "@keelson/api";
import { valueAt } from "../../edits.ts";
import { changed, defineWidgets, definitions } from "../objects.ts";
import type { Sequence } from "../session.ts";

const schema = "schema.openAPIV3Schema.properties.spec.properties";

/** Version v2 has `nested.a` where v1 has `colour`. */
function converted(object: JsonObject, apiVersion: string): JsonObject {
  const [from, to] = apiVersion.endsWith("v2") ? ["spec.colour", "spec.nested.a"] : ["spec.nested.a", "spec.colour"];
  const colour = valueAt(object, from.split("."));
  return changed(changed(object, { "spec.colour": undefined, "spec.nested": undefined }), { apiVersion, [to]: colour });
}

export const definitionChanges: Readonly<Record<string, Sequence>> = {
  "definition-status": async (s) => {
    const { definition } = await defineWidgets(s);
    const summary = (name: string, object: JsonObject): void =>
      s.record(
        name,
        changed(object, {
          "spec.versions": undefined,
          "metadata.managedFields": undefined,
          "metadata.resourceVersion": undefined,
        }),
      );
    const first = await s.prepare("GET", definition);
    summary("established", first);
    const moved = changed(first, { "spec.versions.0.storage": false, "spec.versions.1.storage": true });
    summary("other storage version", await s.prepare("PUT", definition, moved));
    summary(
      "stored versions",
      await s.prepare("merge", `${definition}/status`, { status: { storedVersions: ["v2"] } }),
    );
    const name = `gadgets.${s.namespace}.example.com`;
    const names = { kind: "Widget", plural: "gadgets" };
    summary(
      "same kind",
      await s.prepare(
        "POST",
        definitions,
        changed(first, { metadata: { name }, "spec.names": names, status: undefined }),
      ),
    );
    await s.until(
      ({ body }) => valueAt(body, ["status", "conditions", 0]) !== undefined,
      "GET",
      `${definitions}/${name}`,
    );
    summary("not accepted", await s.prepare("GET", `${definitions}/${name}`));
    summary("delete", await s.prepare("DELETE", definition));
  },

  "definition-new-default": async (s) => {
    const { definition, path, widget } = await defineWidgets(s);
    await s.prepare("POST", path, widget);
    const edits = {
      [`spec.versions.0.${schema}.replicas.default`]: 1,
      [`spec.versions.0.${schema}.colour`]: undefined,
    };
    await s.prepare("PUT", definition, changed(await s.prepare("GET", definition), edits));
    await s.until(({ body }) => valueAt(body, ["spec", "replicas"]) === 1, "GET", `${path}/a`);
    await s.step("get", "GET", `${path}/a`);
    await s.step("status", "merge", `${path}/a/status`, { status: { phase: "Ready" } });
    await s.step("label", "merge", `${path}/a`, { metadata: { labels: { a: "b" } } });
  },

  "definition-no-subresources": async (s) => {
    const { path, widget } = await defineWidgets(s, { subresources: {} });
    await s.step("create", "POST", path, changed(widget, { "status.phase": "New" }));
    await s.step("status", "merge", `${path}/a/status`, { status: { phase: "Ready" } });
    await s.step("status through the object", "merge", `${path}/a`, { status: { phase: "Ready" } });
    await s.step("other kind", "POST", path, changed(widget, { kind: "Gadget" }));
    await s.step("no kind", "POST", path, changed(widget, { kind: undefined }));
    await s.step("other field", "GET", `${path}?fieldSelector=spec.colour%3Dred`);
    await s.step("delete", "DELETE", `${path}/a`);
  },

  "definition-conversion": async (s) => {
    const { definition, path, widget } = await defineWidgets(s);
    s.webhook.respond = ({ objects, desiredAPIVersion }) => ({
      result: { status: "Success" },
      convertedObjects: (objects as JsonObject[]).map((object) => converted(object, desiredAPIVersion as string)),
    });
    const webhook = { clientConfig: s.webhook.clientConfig, conversionReviewVersions: ["v1"] };
    const v2 = `${path.replace("/v1/", "/v2/")}/a`;
    await s.prepare("apply", `${path}/a?fieldManager=one`, widget);
    await s.prepare("merge", definition, { spec: { conversion: { strategy: "Webhook", webhook } } });
    await s.until(({ body }) => valueAt(body, ["spec", "nested"]) !== undefined, "GET", v2);
    await s.step("get", "GET", v2);
    await s.step("empty patch", "merge", v2, {});
    await s.step("status", "merge", `${v2}/status`, { status: { phase: "Ready" } });
    const atV2 = (spec: JsonObject): JsonObject => ({ ...widget, apiVersion: `${s.namespace}.example.com/v2`, spec });
    await s.step(
      "apply of a field owned at another version",
      "apply",
      `${v2}?fieldManager=two&dryRun=All`,
      atV2({ nested: { a: "blue" } }),
    );
    await s.step("apply by its owner", "apply", `${v2}?fieldManager=one`, atV2({ nested: { a: "blue" } }));
    await s.step("get at the storage version", "GET", `${path}/a`);
    await s.prepare("DELETE", `${path}/a`);
  },
};
