// The copy calls no webhook. But one that fails closed and has no ready endpoint rejects whatever it would be asked about, and that
// much can be simulated.
import { internalError, type KubeObject, listAt, objectKey, type ResourceType, resources } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { isWebhookCalled, type Webhook } from "@keelson/findings";
import type { Snapshot } from "../cluster/snapshot.ts";
import { webhooksOf } from "../findings/webhooks.ts";
import type { Copy } from "./copy.ts";

/** Returns the copy's client, except that its creations fail where such a webhook is in the way. */
export function withWebhookOutages({ client, log, informers }: Copy, snapshot: Snapshot): ApiClient {
  // A Service that was not copied may well answer.
  if (snapshot.namespaces !== undefined || snapshot.unlisted.has("services")) return client;
  const isDown = ({ service }: Webhook): boolean => {
    if (service === undefined) return false;
    if (informers.get(resources.services, objectKey(service.namespace, service.name))?.spec?.type === "ExternalName")
      return false;
    return !informers
      .list(resources.endpointslices, service.namespace)
      .filter(({ metadata }) => metadata.labels?.["kubernetes.io/service-name"] === service.name)
      .some(({ endpoints }) => endpoints?.some(({ conditions }) => conditions?.ready !== false));
  };
  const rejecterOf = (type: ResourceType, object: KubeObject): Webhook | undefined => {
    const request = { ...type, subresource: "", name: object.metadata.name ?? "", operation: "CREATE" } as const;
    const namespace = log.current(resources.namespaces).get(object.metadata.namespace ?? "");
    const about = { namespaceLabels: namespace?.metadata.labels, objects: [object] };
    return webhooksOf((configurations) => log.current(configurations))
      .filter(({ failsClosed, definition }) => failsClosed && listAt(definition, "matchConditions").length === 0)
      .find((webhook) => isWebhookCalled(webhook.definition, request, about) && isDown(webhook));
  };
  const create: ApiClient["create"] = async (type, object, options) => {
    const webhook = rejecterOf(type, object as KubeObject);
    if (webhook === undefined) return client.create(type, object, options);
    const reason = `no endpoints available for service "${webhook.service?.name}"`;
    return { ok: false, status: internalError(`failed calling webhook "${webhook.name}": ${reason}`) };
  };
  return { ...client, create };
}
