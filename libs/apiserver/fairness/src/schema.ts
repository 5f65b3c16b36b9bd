// Parses a FlowSchema, matches requests against it, and computes their flow.
import { childAt, type JsonObject, type KubeObject, numberAt, objectsAt, stringAt, stringsAt } from "@keelson/api";
import type { Attributes, UserInfo } from "@keelson/rest";

export type Schema = {
  readonly name: string;
  readonly uid: string;
  /** Lowest first. */
  readonly precedence: number;
  /** Name of its priority level. */
  readonly level: string;
  readonly distinguisher: "" | "ByUser" | "ByNamespace";
  readonly rules: readonly JsonObject[];
};

const defaultPrecedence = 1000;

export function schemaOf(object: KubeObject): Schema {
  const spec = childAt(object, "spec");
  const distinguisher = stringAt(spec, "distinguisherMethod", "type");
  return {
    name: object.metadata.name ?? "",
    uid: object.metadata.uid ?? "",
    precedence: numberAt(spec, "matchingPrecedence") ?? defaultPrecedence,
    level: stringAt(spec, "priorityLevelConfiguration", "name"),
    distinguisher: distinguisher === "ByUser" || distinguisher === "ByNamespace" ? distinguisher : "",
    rules: objectsAt(spec, "rules"),
  };
}

/** Whether one rule matches both the user and the request. */
export function schemaMatches({ rules }: Schema, attributes: Attributes): boolean {
  return rules.some(
    (rule) =>
      objectsAt(rule, "subjects").some((subject) => isSubject(subject, attributes.user)) &&
      (attributes.isResource
        ? objectsAt(rule, "resourceRules").some((entry) => isResource(entry, attributes))
        : objectsAt(rule, "nonResourceRules").some((entry) => isPath(entry, attributes))),
  );
}

/** Requests of one flow share queues. */
export function flowOf({ name, distinguisher }: Schema, attributes: Attributes): string {
  const by =
    distinguisher === "ByUser" ? attributes.user.name : distinguisher === "ByNamespace" ? attributes.namespace : "";
  return `${name}\n${by}`;
}

function isSubject(subject: JsonObject, user: UserInfo): boolean {
  const named = (field: string): string => stringAt(subject, field, "name");
  switch (subject["kind"]) {
    case "User":
      return named("user") === "*" || named("user") === user.name;
    case "Group":
      return named("group") === "*" || user.groups.includes(named("group"));
    case "ServiceAccount": {
      const prefix = `system:serviceaccount:${stringAt(subject, "serviceAccount", "namespace")}:`;
      const name = named("serviceAccount");
      return name === "*" ? user.name.startsWith(prefix) : user.name === `${prefix}${name}`;
    }
    default:
      return false;
  }
}

function isResource(rule: JsonObject, attributes: Attributes): boolean {
  const resource =
    attributes.subresource === "" ? attributes.resource : `${attributes.resource}/${attributes.subresource}`;
  const matchesNamespace =
    attributes.namespace === ""
      ? rule["clusterScope"] === true
      : has(stringsAt(rule, "namespaces"), attributes.namespace);
  return (
    matchesNamespace &&
    has(stringsAt(rule, "verbs"), attributes.verb) &&
    has(stringsAt(rule, "apiGroups"), attributes.group) &&
    has(stringsAt(rule, "resources"), resource)
  );
}

function isPath(rule: JsonObject, attributes: Attributes): boolean {
  const paths = stringsAt(rule, "nonResourceURLs");
  const isNamed = paths.some(
    (path) =>
      path === "*" ||
      path === attributes.path ||
      (path.endsWith("/*") && attributes.path.startsWith(path.slice(0, -1))),
  );
  return isNamed && has(stringsAt(rule, "verbs"), attributes.verb);
}

function has(names: readonly string[], name: string): boolean {
  return names.includes("*") || names.includes(name);
}
