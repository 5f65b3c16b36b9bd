// The API server needs the Services behind webhooks that fail closed, behind conversions and behind APIServices.
import { fieldAt, type JsonValue, type KubeObject, numberAt, objectsAt, parseCertificate, textAt } from "@keelson/api";
import { decodeBase64Loose, emptyBytes, pemBlocks, text } from "@keelson/base";
import { builtinRef, displayName, type ObjectRef } from "../cluster/object-ref.ts";
import { labelsOf } from "../cluster/pods.ts";
import { podsBehind, workloadsBehind } from "../cluster/services.ts";
import {
  isWebhookCalled,
  podCreation,
  serviceRefAt,
  type Webhook,
  webhookResources,
  webhooksIn,
} from "../cluster/webhooks.ts";
import { replicasOf, templateOf } from "../cluster/workloads.ts";
import type { Context, Problem, Rule } from "../rule.ts";
import { troubleOf } from "./conditions.ts";
import { portOf, portsText, serviceFaults } from "./service.ts";

/** The webhooks of the cluster. */
export function allWebhooks({ cluster }: Context): readonly Webhook[] {
  return cluster.once(allWebhooks, "", () => webhooksIn(webhookResources.flatMap((one) => cluster.list(one, ""))));
}

/** The webhooks of a configuration that reject every request, because they cannot be called. */
export const webhookProblems: Rule = (context, configuration) =>
  webhooksIn([configuration]).flatMap((webhook) => unreachableWebhook(context, webhook));

/** The problem of a webhook that fails closed, if the objects show that it cannot be called. */
export function unreachableWebhook(context: Context, webhook: Webhook): readonly Problem[] {
  if (!webhook.failsClosed) return [];
  if (isLockedOut(context, webhook)) {
    const summary = `has the webhook ${webhook.name}, which keeps out the pods that would answer it`;
    const field = { ref: webhook.configuration, path: `webhooks[${webhook.name}].namespaceSelector`, value: "" };
    return [{ ...failureOf(webhook), summary, field }];
  }
  const client = { owner: webhook.configuration, path: `webhooks[${webhook.name}].clientConfig` };
  const causes = clientFaults(context, { ...client, config: fieldAt(webhook.definition, "clientConfig") });
  return causes.length === 0 ? [] : [{ ...failureOf(webhook), causes }];
}

/** Whether a webhook's server has no pod, and could get one only with that webhook's consent. */
function isLockedOut({ cluster }: Context, { service: ref, definition }: Webhook): boolean {
  const service = ref && cluster.get(ref);
  if (service === undefined || podsBehind(cluster, service).length > 0) return false;
  if (!cluster.isListed("pods", service.ref.namespace)) return false;
  const namespaceLabels = labelsOf(cluster.get(builtinRef("namespaces", "", service.ref.namespace))?.object);
  return workloadsBehind(cluster, service)
    .filter(({ object }) => replicasOf(object) > 0)
    .some((server) =>
      isWebhookCalled(definition, podCreation, { namespaceLabels, objects: [templateOf(server) as KubeObject] }),
    );
}

/** The configuration of the webhook that denied a request, or that could not be called for it. */
export function webhookRejection(context: Context, name: string, message: string): readonly Problem[] {
  const webhook = allWebhooks(context).find((one) => one.name === name);
  if (webhook === undefined) return [];
  const own = {
    ...failureOf(webhook),
    detail: message.slice(message.indexOf(`"${name}"`) + name.length + 2).replace(/^\W+/, ""),
    facts: { webhook: name, error: message },
  };
  if (!message.includes("failed calling webhook"))
    return [{ ...own, reason: "WebhookDenied", summary: `denies pods with the webhook ${name}` }];
  const [known] = unreachableWebhook(context, webhook);
  return [{ ...own, ...known, facts: own.facts }];
}

function failureOf({ configuration: ref, name }: Webhook): Problem {
  const summary = `has the webhook ${name}, which cannot be called`;
  return { ref, reason: "WebhookFailed", part: name, summary, severity: "failing", facts: { webhook: name } };
}

/**
 * An APIService needs its Service. While it is unavailable, discovery is incomplete and no namespace can be deleted.
 */
export const apiServiceProblems: Rule = (context, { ref, object }) => {
  const causes = clientFaults(context, { owner: ref, path: "spec", config: fieldAt(object, "spec") });
  const trouble = troubleOf(object);
  if (trouble === undefined && causes.length === 0) return [];
  const reason = trouble === undefined ? "ApiUnavailable" : "ConditionUnmet";
  return [{ ref, reason, summary: "has no server that answers", ...trouble, severity: "failing", causes }];
};

/** A CustomResourceDefinition needs to be established, and needs the Service that converts between its versions. */
export const definitionProblems: Rule = (context, { ref, object }) => {
  const trouble = troubleOf(object);
  if (trouble !== undefined) return [{ ref, reason: "ConditionUnmet", ...trouble }];
  const path = ["spec", "conversion", "webhook", "clientConfig"];
  const causes = clientFaults(context, { owner: ref, path: path.join("."), config: fieldAt(object, ...path) });
  const summary = "has a conversion webhook that cannot be called";
  // With one version there is nothing to convert.
  const severity = objectsAt(object, "spec", "versions").length > 1 ? "failing" : "latent";
  return causes.length === 0 ? [] : [{ ref, reason: "WebhookFailed", summary, severity, causes }];
};

/** How the API server reaches a server: an object's field with a `service` and a `caBundle`. */
type Client = { readonly owner: ObjectRef; readonly path: string; readonly config: JsonValue | undefined };

function clientFaults(context: Context, { owner: ref, path, config }: Client): readonly Problem[] {
  const serviceRef = config === undefined ? undefined : serviceRefAt(config, "service");
  const port = numberAt(config, "service", "port") ?? 443;
  const faults = serviceRef === undefined ? [] : serviceFaults(context, serviceRef, port);
  if (faults.length > 0) return faults;
  const service = serviceRef && context.cluster.get(serviceRef);
  if (
    service !== undefined &&
    textAt(service.object, "spec", "type") !== "ExternalName" &&
    !portOf(service.object, port)
  ) {
    const summary = `calls the port ${port}, but ${displayName(service.ref)} has the port ${portsText(service.object)}`;
    return [
      { ref, reason: "AddressMismatch", summary, field: { ref, path: `${path}.service.port`, value: String(port) } },
    ];
  }
  const bundle = textAt(config, "caBundle");
  const expiresMs = context.cluster.once(clientFaults, bundle, () => latestExpiryMs(bundle));
  if (expiresMs > context.cluster.nowMs) return [];
  const field = { ref, path: `${path}.caBundle`, value: "" };
  return [
    {
      ref,
      reason: "CertificateInvalid",
      summary: "trusts only certificates that have expired",
      field,
      sinceMs: expiresMs,
    },
  ];
}

/** When the last certificate of a bundle expires. An empty bundle means the system's roots, which never do. */
function latestExpiryMs(bundle: string): number {
  const blocks = pemBlocks(text(decodeBase64Loose(bundle) ?? emptyBytes));
  const times = blocks.flatMap(({ bytes }) => parseCertificate(bytes)?.notAfterMs ?? []);
  return times.length === 0 ? Infinity : Math.max(...times);
}
