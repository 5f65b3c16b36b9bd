// Describes ConfigMaps, Secrets, quotas and RBAC objects.
import { fieldAt, type JsonObject, listAt, objectAt, textAt } from "@keelson/api";
import { type Describer, files, link, table, textOf } from "./detail.ts";

export const configMap: Describer = {
  covers: ["data", "binaryData"],
  describe: ({ object }) => [
    ...files(
      "Data",
      Object.entries(objectAt(object, "data")).map(([key, value]) => [key, textAt(value)]),
    ),
    ...table("Binary data", ["Key", "Size"], sizesOf(objectAt(object, "binaryData"))),
  ],
};

export const secret: Describer = {
  covers: ["data", "stringData"],
  describe: ({ object, lacksValues }) =>
    table(
      "Data (values are hidden)",
      ["Key", "Size"],
      sizesOf(objectAt(object, "data")).map(([key = "", size = ""]) => [key, lacksValues ?? size]),
    ),
};

function sizesOf(encoded: JsonObject): readonly (readonly string[])[] {
  return Object.entries(encoded).map(([key, value]) => {
    const bytes = Buffer.byteLength(textAt(value), "base64");
    return [key, bytes === 1 ? "1 byte" : `${bytes} bytes`];
  });
}

export const resourceQuota: Describer = {
  covers: ["spec.hard", "status.hard", "status.used"],
  describe: ({ object }) =>
    table(
      "Quota",
      ["Resource", "Used", "Hard"],
      Object.entries(objectAt(object, "spec", "hard")).map(([name, hard]) => [
        name,
        textAt(object, "status", "used", name),
        textAt(hard),
      ]),
    ),
};

const limitFields = ["min", "max", "defaultRequest", "default", "maxLimitRequestRatio"];

export const limitRange: Describer = {
  covers: ["spec.limits"],
  describe: ({ object }) =>
    table(
      "Limits",
      ["Type", "Resource", "Min", "Max", "Default request", "Default limit", "Max ratio"],
      listAt(object, "spec", "limits").flatMap((limit) =>
        [...new Set(limitFields.flatMap((field) => Object.keys(objectAt(limit, field))))].map((resource) => [
          textAt(limit, "type"),
          resource,
          ...limitFields.map((field) => textAt(limit, field, resource)),
        ]),
      ),
    ),
};

export const role: Describer = {
  covers: ["rules"],
  describe: ({ object }) =>
    table(
      "Rules",
      ["API groups", "Resources", "Names", "URLs", "Verbs"],
      listAt(object, "rules").map((rule) => [
        textOf(listAt(rule, "apiGroups").map((group) => textAt(group) || "(core)")),
        ...["resources", "resourceNames", "nonResourceURLs", "verbs"].map((field) => textOf(fieldAt(rule, field))),
      ]),
    ),
};

export const roleBinding: Describer = {
  covers: ["roleRef", "subjects"],
  describe: ({ object, namespace }) => {
    const isClusterRole = textAt(object, "roleRef", "kind") === "ClusterRole";
    const resource = `${isClusterRole ? "clusterroles" : "roles"}.rbac.authorization.k8s.io`;
    const subjects = listAt(object, "subjects").map((subject) => {
      const [kind, name, within] = [textAt(subject, "kind"), textAt(subject, "name"), textAt(subject, "namespace")];
      return [kind, kind === "ServiceAccount" ? link("serviceaccounts", within || namespace, name) : name, within];
    });
    return [
      ...table("Role", ["Name"], [[link(resource, isClusterRole ? "" : namespace, textAt(object, "roleRef", "name"))]]),
      ...table("Subjects", ["Kind", "Name", "Namespace"], subjects),
    ];
  },
};
