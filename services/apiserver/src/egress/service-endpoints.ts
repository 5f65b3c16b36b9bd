// Ready endpoints of a Service port: from its EndpointSlices, or from a manually created Endpoints object if it has
// none.
import { childAt, type KubeObject, numberAt, objectsAt, stringAt, stringsAt } from "@keelson/api";
import type { ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";

export type ServiceEndpoint = {
  readonly address: string;
  readonly port: string;
  readonly nodeName: string;
  /** The name in its `targetRef`, which the author of the endpoint is free to choose. */
  readonly targetName?: string;
};

export function endpointsOf(
  objects: Pick<ObjectStore, "cached" | "cachedBelow">,
  { metadata }: KubeObject,
  portName: string,
): readonly ServiceEndpoint[] {
  const { namespace = "", name = "" } = metadata;
  const slices = objects
    .cachedBelow(`/registry/endpointslices/${namespace}/`)
    .filter((slice) => slice.metadata.labels?.["kubernetes.io/service-name"] === name);
  if (slices.length > 0) return slices.flatMap((slice) => inSlice(slice, portName));
  const endpoints = objects.cached(`/registry/services/endpoints/${namespace}/${name}`)?.object;
  return objectsAt(endpoints, "subsets").flatMap((subset) => {
    const port = numberAt(
      objectsAt(subset, "ports").find((own) => stringAt(own, "name") === portName),
      "port",
    );
    if (port === undefined) return [];
    return objectsAt(subset, "addresses").map((one) => ({
      address: stringAt(one, "ip"),
      port: String(port),
      nodeName: stringAt(one, "nodeName"),
      targetName: stringAt(one, "targetRef", "name"),
    }));
  });
}

export type EndpointChooser = Pick<ApiserverWorld, "entropy" | "avoidance">;

/** Picks an endpoint at random, on a reachable node if there is one. Undefined if the list is empty. */
export function chooseEndpoint(
  { avoidance, entropy }: EndpointChooser,
  endpoints: readonly ServiceEndpoint[],
): ServiceEndpoint | undefined {
  const reachable = avoidance?.nodes.without(endpoints) ?? endpoints;
  const [dice = 0] = entropy.bytes(1);
  return reachable[dice % reachable.length];
}

function inSlice(slice: KubeObject, portName: string): readonly ServiceEndpoint[] {
  const port = numberAt(
    objectsAt(slice, "ports").find((own) => stringAt(own, "name") === portName),
    "port",
  );
  if (port === undefined) return [];
  return objectsAt(slice, "endpoints").flatMap((endpoint) => {
    const [address] = stringsAt(endpoint, "addresses");
    if (address === undefined || childAt(endpoint, "conditions")?.["ready"] === false) return [];
    const targetName = stringAt(endpoint, "targetRef", "name");
    return [{ address, port: String(port), nodeName: stringAt(endpoint, "nodeName"), targetName }];
  });
}
