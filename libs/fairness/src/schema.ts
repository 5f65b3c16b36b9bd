// Parses a FlowSchema, matches requests against it, and computes their flow.
import type { JsonObject, KubeObject } from "@keelson/api";
import { type Attributes, child, items, numberAt, strings, textAt, type UserInfo } from "@keelson/rest";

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
  const spec = child(object, "spec");
  const distinguisher = textAt(child(spec, "distinguisherMethod"), "type");
  return {
    name: object.metadata.name ?? "",
    uid: object.metadata.uid ?? "",
    precedence: numberAt(spec, "matchingPrecedence") ?? defaultPrecedence,
    level: textAt(child(spec, "priorityLevelConfiguration"), "name"),
    distinguisher: distinguisher === "ByUser" || distinguisher === "ByNamespace" ? distinguisher : "",
    rules: items(spec, "rules"),
  };
}

/** Whether one rule matches both the user and the request. */
export function schemaMatches({ rules }: Schema, asked: Attributes): boolean {
  return rules.some(
    (rule) =>
      items(rule, "subjects").some((subject) => isSubject(subject, asked.user)) &&
      (asked.isResource
        ? items(rule, "resourceRules").some((entry) => isResource(entry, asked))
        : items(rule, "nonResourceRules").some((entry) => isPath(entry, asked))),
  );
}

/** Requests of one flow share queues. */
export function flowOf({ name, distinguisher }: Schema, asked: Attributes): string {
  const by = distinguisher === "ByUser" ? asked.user.name : distinguisher === "ByNamespace" ? asked.namespace : "";
  return `${name}\n${by}`;
}

function isSubject(subject: JsonObject, user: UserInfo): boolean {
  const named = (field: string): string => textAt(child(subject, field), "name");
  switch (subject["kind"]) {
    case "User":
      return named("user") === "*" || named("user") === user.name;
    case "Group":
      return named("group") === "*" || user.groups.includes(named("group"));
    case "ServiceAccount": {
      const prefix = `system:serviceaccount:${textAt(child(subject, "serviceAccount"), "namespace")}:`;
      const name = named("serviceAccount");
      return name === "*" ? user.name.startsWith(prefix) : user.name === `${prefix}${name}`;
    }
    default:
      return false;
  }
}

function isResource(rule: JsonObject, asked: Attributes): boolean {
  const resource = asked.subresource === "" ? asked.resource : `${asked.resource}/${asked.subresource}`;
  const isPlace =
    asked.namespace === "" ? rule["clusterScope"] === true : has(strings(rule, "namespaces"), asked.namespace);
  return (
    isPlace &&
    has(strings(rule, "verbs"), asked.verb) &&
    has(strings(rule, "apiGroups"), asked.group) &&
    has(strings(rule, "resources"), resource)
  );
}

function isPath(rule: JsonObject, asked: Attributes): boolean {
  const paths = strings(rule, "nonResourceURLs");
  const isNamed = paths.some(
    (path) => path === "*" || path === asked.path || (path.endsWith("/*") && asked.path.startsWith(path.slice(0, -1))),
  );
  return isNamed && has(strings(rule, "verbs"), asked.verb);
}

function has(names: readonly string[], name: string): boolean {
  return names.includes("*") || names.includes(name);
}
