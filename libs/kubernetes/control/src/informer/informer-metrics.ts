// How far each informer of a process has advanced, under client-go's metric name.
import type { Metrics } from "@keelson/ports";
import type { Informers } from "./contract.ts";

/** `name` is the component's, such as `kube-scheduler`. Returns the function that ends the reports. */
export function reportInformerRevisions(metrics: Metrics, informers: Informers, name: string): () => void {
  const gauge = metrics.gauge("informer_store_resource_version", "The revision that an informer's cache has reached.");
  return metrics.onCollect(() => {
    gauge.clear();
    for (const { type, revision } of informers.all())
      gauge.set(revision, { name, group: type.group, version: type.version, resource: type.resource });
  });
}
