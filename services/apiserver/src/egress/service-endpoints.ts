// Ready endpoints of a Service port: from its EndpointSlices, or from a manually created Endpoints object if it has
// none.
import type { KubeObject } from "@keelson/api";
import { child, items, numberAt, strings, textAt } from "@keelson/rest";
import type { ObjectStore } from "../storage/object-store.ts";

export type ServiceEndpoint = { readonly address: string; readonly port: string; readonly nodeName: string };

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
  return items(endpoints, "subsets").flatMap((subset) => {
    const port = numberAt(
      items(subset, "ports").find((own) => textAt(own, "name") === portName),
      "port",
    );
    if (port === undefined) return [];
    return items(subset, "addresses").map((one) => ({
      address: textAt(one, "ip"),
      port: String(port),
      nodeName: textAt(one, "nodeName"),
    }));
  });
}

function inSlice(slice: KubeObject, portName: string): readonly ServiceEndpoint[] {
  const port = numberAt(
    items(slice, "ports").find((own) => textAt(own, "name") === portName),
    "port",
  );
  if (port === undefined) return [];
  return items(slice, "endpoints").flatMap((endpoint) => {
    const [address] = strings(endpoint, "addresses");
    if (address === undefined || child(endpoint, "conditions")?.["ready"] === false) return [];
    return [{ address, port: String(port), nodeName: textAt(endpoint, "nodeName") }];
  });
}
