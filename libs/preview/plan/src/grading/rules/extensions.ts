// Grades what extends the API server: definitions and their custom resources, webhooks, admission policies and aggregated APIs.
import {
  childAt,
  fieldAt,
  type JsonObject,
  type KubeObject,
  objectsAt,
  resourceId,
  type ResourceType,
  stringAt,
  stringsAt,
} from "@keelson/api";
import { counted } from "@keelson/base";
import { valueAt } from "@keelson/history";
import { isBuiltIn } from "../../cluster/snapshot.ts";
import { assumptions } from "../assumptions.ts";
import type { Moment } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import { readyEndpoints } from "./services.ts";

const definitionKinds = ["CustomResourceDefinition"];
const webhookKinds = ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"];

/** A definition's name is the id of its resource. */
function objectCount({ ref }: Difference, moment: Moment): number {
  return moment.list(ref.name).length;
}

/** An API server accepts a CRD whose kind another one of its group has, and never serves it. */
function isNameTaken(definition: KubeObject, moment: Moment): boolean {
  return moment
    .types()
    .some(
      ({ group, kind }) =>
        group === stringAt(definition, "spec", "group") && kind === stringAt(definition, "spec", "names", "kind"),
    );
}

function covers(rule: JsonObject, { group, resource }: ResourceType): boolean {
  const resources = stringsAt(rule, "resources").map((one) => one.split("/")[0]);
  return (
    stringsAt(rule, "apiGroups").some((one) => one === "*" || one === group) &&
    resources.some((one) => one === "*" || one === resource)
  );
}

/** Returns whether any object exists of the resources that the webhooks are asked about. */
export function guardsObjects(configuration: KubeObject, moment: Moment): boolean {
  const rules = objectsAt(configuration, "webhooks").flatMap((webhook) => objectsAt(webhook, "rules"));
  return moment
    .types()
    .some((type) => rules.some((rule) => covers(rule, type)) && moment.list(resourceId(type)).length > 0);
}

/** A webhook with a URL is assumed to answer, and one with a Service answers if that has a ready endpoint. */
function answers(client: JsonObject | undefined, moment: Moment): boolean {
  const service = childAt(client, "service");
  return (
    service === undefined ||
    readyEndpoints(moment, { namespace: stringAt(service, "namespace"), name: stringAt(service, "name") }).length > 0
  );
}

function answering(configuration: KubeObject, moment: Moment): readonly JsonObject[] {
  return objectsAt(configuration, "webhooks").filter((webhook) => answers(childAt(webhook, "clientConfig"), moment));
}

function wasGuarding({ object }: Difference<"deleted">, { before, after }: Context): boolean {
  return answering(object, before).length > 0 && guardsObjects(object, after);
}

/** A new optional property or other words in a description leave every stored object valid and whole. */
function onlyAddsToSchema({ path, pattern, before, from }: Difference<"field">): boolean {
  if (/\.additionalPrinterColumns\b|^spec\.names\.(?:shortNames|categories)/.test(pattern)) return true;
  if (!pattern.includes(".openAPIV3Schema.")) return false;
  if (path.at(-1) === "description" && path.at(-2) !== "properties") return true;
  const isInNewProperty = path.some(
    (step, at) =>
      step === "properties" &&
      at + 1 < path.length &&
      valueAt(before as JsonObject, path.slice(0, at + 2)) === undefined,
  );
  return from === undefined && isInNewProperty;
}

/** Autoscalers are the callers of the metrics APIs. */
function isIdleMetricsApi({ object }: Difference<"deleted">, { after }: Context): boolean {
  return (
    stringAt(object, "spec", "group").endsWith("metrics.k8s.io") &&
    after.list("horizontalpodautoscalers.autoscaling").length === 0
  );
}

function operatorText({ resourceType, type }: Difference<"created" | "deleted" | "field">): string | false {
  return !isBuiltIn(resourceType) && `is ${type === "field" ? "updated" : type}, and no operator runs in a simulation`;
}

/** The rules about extensions of the API. */
export const extensionRules: readonly Rule[] = [
  {
    name: "definition-created",
    grade: "harmless",
    isProof: true,
    type: "created",
    kinds: definitionKinds,
    claim: ({ object }, { before }) => !isNameTaken(object, before) && "is created",
  },
  {
    name: "custom-resources-destroyed",
    grade: "data-lost",
    type: "deleted",
    kinds: definitionKinds,
    claim: (one, { before, simulation }) => {
      const named = simulation.replayed.filter(
        ({ write }) => resourceId(write.type) === one.ref.name && write.wanted === undefined,
      );
      const count = objectCount(one, before) - named.length;
      return count > 0 && `is deleted, and takes ${counted(count, "object")} with it`;
    },
  },
  {
    name: "empty-definition-deleted",
    grade: "harmless",
    assumption: assumptions.noHiddenUser,
    type: "deleted",
    kinds: definitionKinds,
    claim: (one, { before }) => objectCount(one, before) === 0 && "is deleted, and has no objects",
  },
  {
    name: "definition-extended",
    grade: "harmless",
    assumption: assumptions.compatibleSchema,
    type: "field",
    kinds: definitionKinds,
    pattern: /^spec\./,
    claim: (one, { after }) =>
      (onlyAddsToSchema(one) || objectCount(one, after) === 0) && "changes in a way that no stored object notices",
  },
  { name: "custom-resource-created", grade: "unknown", type: "created", claim: operatorText },
  { name: "custom-resource-deleted", grade: "unknown", type: "deleted", claim: operatorText },
  { name: "custom-resource-updated", grade: "unknown", type: "field", claim: operatorText },
  {
    name: "webhook-created",
    grade: "harmless",
    assumption: assumptions.workingServer,
    type: "created",
    kinds: webhookKinds,
    claim: ({ object }, { before, after }) =>
      answering(object, after).length === objectsAt(object, "webhooks").length &&
      !guardsObjects(object, before) &&
      "is created, for resources that had no objects",
  },
  {
    name: "webhook-may-reject",
    grade: "unknown",
    type: "created",
    kinds: webhookKinds,
    claim: () => "is created, and may change or reject later writes",
  },
  {
    name: "webhook-removed",
    grade: "degraded",
    type: "deleted",
    kinds: webhookKinds,
    claim: (one, context) =>
      wasGuarding(one, context) && "is deleted, and no longer checks or completes what is written",
  },
  {
    name: "idle-webhook-deleted",
    grade: "harmless",
    isProof: true,
    type: "deleted",
    kinds: webhookKinds,
    claim: (one, context) => !wasGuarding(one, context) && "is deleted, and guards nothing that remains",
  },
  {
    name: "aggregated-api-created",
    grade: "harmless",
    assumption: assumptions.workingServer,
    type: "created",
    kinds: ["APIService"],
    claim: ({ object }, { after }) =>
      fieldAt(object, "spec", "service") !== undefined &&
      answers(childAt(object, "spec"), after) &&
      "is created, and its Service has a ready endpoint",
  },
  {
    name: "idle-aggregated-api-deleted",
    grade: "harmless",
    assumption: assumptions.noHiddenUser,
    type: "deleted",
    kinds: ["APIService"],
    claim: (one, context) =>
      (isIdleMetricsApi(one, context) || !answers(childAt(one.object, "spec"), context.before)) &&
      "is deleted, and nothing that remains uses it",
  },
];
