// The admission webhooks that the cluster would call for a request. The copy cannot call them.
import { type JsonObject, type KubeObject, resources, type ResourceType } from "@keelson/api";
import { isWebhookCalled, type Webhook, webhooksIn } from "@keelson/findings";
import type { State } from "../simulation/object-log.ts";

/** Returns all webhooks. `objectsOf` gives the configurations of one type. */
export function webhooksOf(objectsOf: (type: ResourceType) => ReadonlyMap<string, KubeObject>): readonly Webhook[] {
  const types: readonly ResourceType[] = [
    resources.mutatingwebhookconfigurations,
    resources.validatingwebhookconfigurations,
  ];
  return webhooksIn(
    types.flatMap((type) =>
      [...objectsOf(type)].map(([name, object]) => ({
        ref: { group: type.group, resource: type.resource, namespace: "", name },
        object: object as JsonObject,
      })),
    ),
  );
}

/** Returns the webhooks that are asked about any of the objects. One with `matchConditions` is included, whatever they say. */
export function webhooksAbout(
  state: State,
  request: { readonly type: ResourceType; readonly operation: "CREATE" | "UPDATE" | "DELETE" },
  objects: readonly KubeObject[],
): readonly Webhook[] {
  const target = { ...request.type, subresource: "", name: "", operation: request.operation };
  return webhooksOf((type) => state.of(type)).filter(({ definition }) =>
    objects.some((object) => {
      const namespace =
        object.kind === "Namespace" ? object : state.of(resources.namespaces).get(object.metadata.namespace ?? "");
      return isWebhookCalled(definition, target, { namespaceLabels: namespace?.metadata.labels, objects: [object] });
    }),
  );
}
