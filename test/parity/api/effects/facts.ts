// Reduces responses, objects, admission reviews and audit events to lines of text that are equal on equal servers.
// An object is described by how it differs from a reference, usually its own state before the request.
import { isJsonObject, type JsonObject, type JsonValue, objectAt, objectsAt, stringAt } from "@keelson/api";
import { editsBetween, formatEdit, sortedJson } from "../edits.ts";
import type { AuditedResponse } from "./server.ts";

/** Returns the object that another is compared with. */
export type ReferenceOf = (object: JsonObject) => JsonObject | undefined;

/** Keelson warns about fields that it stores without acting on them. Upstream has no such warnings. */
const ownWarning = /Keelson|is stored and has no effect|its feature gate is disabled/;

const generatedTime = /\b(?!2020)\d{4}-\d\d-\d\dT[\d:.]+Z/g;

export function nameOf(object: JsonObject): string {
  return `${stringAt(object, "kind")} ${stringAt(object, "metadata", "name")}`.trim();
}

export function objectFacts(object: JsonObject, reference: JsonObject | undefined): string[] {
  const edits = editsBetween(withoutEmpty(reference ?? {}), withoutEmpty(object));
  return edits.filter(({ path }) => path[0] !== "kind" && path[0] !== "apiVersion").map(formatEdit);
}

/** Go writes some empty values that Keelson omits. The sequences compare resource versions and managed fields. */
function withoutEmpty(value: JsonValue): JsonValue {
  if (Array.isArray(value)) return value.map(withoutEmpty);
  // Whether two generated times are equal depends on the second in which each request arrived.
  if (typeof value === "string") return value.replaceAll(generatedTime, "<now>");
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).flatMap(([key, item = null]): [string, JsonValue][] => {
    if (key === "resourceVersion" || key === "managedFields" || item === null) return [];
    const kept = withoutEmpty(item);
    return typeof kept === "object" && Object.keys(kept ?? {}).length === 0 ? [] : [[key, kept]];
  });
  return Object.fromEntries(entries);
}

/** The field managers that `object` has and `reference` lacks. */
export function managerFacts(object: JsonObject, reference: JsonObject | undefined): string[] {
  const namesIn = (each: JsonObject | undefined): string[] =>
    objectsAt(each, "metadata", "managedFields").map((entry) =>
      ["manager", "operation", "subresource"].map((field) => stringAt(entry, field)).join("/"),
    );
  const known = namesIn(reference);
  // The controllers inside the API server write when they like.
  const added = namesIn(object).filter((name) => !known.includes(name) && !/apiserver|api-priority/.test(name));
  return added.sort().map((name) => `manager ${name}`);
}

export function responseFacts(response: AuditedResponse, referenceOf: ReferenceOf, hasMessage: boolean): string[] {
  const { code, body, warnings, text } = response;
  const head = [
    `code ${code}`,
    ...(text.startsWith("{\n") ? ["indented"] : []),
    ...warnings.filter((warning) => !ownWarning.test(warning)).map((warning) => `warning ${warning}`),
  ];
  if (code >= 300) {
    const fields = objectsAt(body, "details", "causes").map((cause) => `cause ${stringAt(cause, "field")}`);
    const message = hasMessage ? [`message ${inFixedOrder(stringAt(body, "message"))}`] : [];
    return [...head, `reason ${stringAt(body, "reason")}`, ...new Set(fields), ...message];
  }
  const kind = stringAt(body, "kind");
  if (kind === "Status") return [...head, "Status"];
  if (kind.endsWith("List")) return [...head, ...listFacts(body)];
  const described = objectFacts(withTokenClaims(body), referenceOf(body));
  return [...head, nameOf(body), ...described];
}

/** Upstream lists the problems with several resources in random order. */
function inFixedOrder(message: string): string {
  const sorted = (list: string): string =>
    list
      .split(/, (?!but)/)
      .sort()
      .join(", ");
  return message.replace(/(?<=(forbidden|invalid): \[).*(?=\]$)/, sorted);
}

function listFacts(list: JsonObject): string[] {
  const { continue: token = "", remainingItemCount } = objectAt(list, "metadata");
  const names = objectsAt(list, "items").map((item) => stringAt(item, "metadata", "name"));
  return [
    `${stringAt(list, "kind")} of ${names.sort().join()}`,
    ...(token === "" ? [] : ["continues"]),
    ...(remainingItemCount === undefined ? [] : [`remaining ${sortedJson(remainingItemCount)}`]),
  ];
}

/** Replaces an issued token by what it grants. The server in this process does not sign its claims. */
function withTokenClaims(body: JsonObject): JsonObject {
  const token = stringAt(body, "status", "token");
  if (token === "") return body;
  const json = token.startsWith("{") ? token : Buffer.from(token.split(".")[1] ?? "", "base64url").toString();
  const claims = JSON.parse(json) as JsonObject;
  const seconds = Number(claims["exp"]) - Number(claims["iat"]);
  const granted = { audiences: claims["aud"] ?? [], seconds, for: objectAt(claims, "kubernetes.io") };
  return { ...body, status: { ...objectAt(body, "status"), token: granted } };
}

/** `webhook` is `mutating` or `validating`. */
export function reviewFacts(webhook: string, review: JsonObject, referenceOf: ReferenceOf): string[] {
  const resource = [stringAt(review, "resource", "resource"), stringAt(review, "subResource")].join("/");
  const call = `${webhook} ${stringAt(review, "operation")} ${resource.replace(/\/$/, "")}`;
  const about = [stringAt(review, "kind", "kind"), stringAt(review, "namespace"), stringAt(review, "name")];
  const options = objectAt(review, "options");
  const objects = ["object", "oldObject"].flatMap((field) => {
    const object = review[field];
    if (!isJsonObject(object)) return [];
    return [nameOf(object), ...objectFacts(object, referenceOf(object))].map((fact) => `${field} ${fact}`);
  });
  const facts = [
    `called for ${about.join("/")}${review["dryRun"] === true ? ", dry run" : ""}`,
    ...[stringAt(options, "kind"), ...objectFacts(options, undefined)].map((fact) => `options ${fact}`),
    ...objects,
  ];
  return facts.map((fact) => `${call}: ${fact}`);
}

export function auditFacts(event: JsonObject): string[] {
  const { resource, subresource = "", namespace = "", name = "" } = objectAt(event, "objectRef");
  const annotations = Object.entries(objectAt(event, "annotations")).filter(([key]) => !key.includes("latency"));
  const bodies = ["requestObject", "responseObject"].filter((field) => event[field] !== undefined);
  return [
    `${stringAt(event, "verb")} ${sortedJson([resource, subresource, namespace, name])}`,
    `code ${sortedJson(objectAt(event, "responseStatus")["code"] ?? 0)}`,
    ...bodies.map((field) => `${field} ${stringAt(event, field, "kind")}`),
    ...annotations.map(([key, value]) => `annotation ${key}=${typeof value === "string" ? value : ""}`),
  ];
}

/** Masks what differs between any two servers. Allocated node ports are numbered, so that equal ones stay equal. */
export function masked(fact: string, nodePorts: Map<string, number>): string {
  const numbered = (port: string): string => {
    if (!nodePorts.has(port)) nodePorts.set(port, nodePorts.size + 1);
    return `<port ${nodePorts.get(port)}>`;
  };
  // Scenarios ask only for addresses and ports at the start of the ranges, which servers allocate last.
  return fact
    .replaceAll(generatedTime, "<now>")
    .replaceAll(/\b(?!0{8})[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, "<uid>")
    .replaceAll(/(?<=prefix-)[b-z2-9]{5}\b/g, "<suffix>")
    .replaceAll(/\b10\.96\.(?!0\.5\d\b)\d+\.\d+/g, "<IPv4>")
    .replaceAll(/\bfd00:96::(?!5\d\b)[\da-f]+/g, "<IPv6>")
    .replaceAll(/(?<="resourceVersion":")\d{2,}/g, "<version>")
    .replaceAll(/X509SHA256=\w+/g, "<certificate>")
    .replaceAll(/\b(?!3000\d)3[0-2]\d{3}\b/g, numbered)
    .replaceAll(/\s+/g, " ");
}
