// Builds the Scale object of a workload, for the scale subresource and for webhooks.
import {
  childAt,
  formatSelector,
  isJsonObject,
  type Kind,
  type KubeObject,
  type LabelSelector,
  numberAt,
  selectorOf,
  selectorOfSet,
} from "@keelson/api";

/** The Scale of a workload. A CRD specifies the paths of its fields. */
export function scaleOf(object: KubeObject, { custom }: Kind): KubeObject {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  const head = {
    kind: "Scale",
    apiVersion: "autoscaling/v1",
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
  };
  if (custom?.scale !== undefined) {
    const { replicas, current, selector: read } = custom.scale;
    const wanted = replicas(object);
    return {
      ...head,
      spec: wanted === undefined ? {} : { replicas: wanted },
      status: { replicas: current(object), ...(read === undefined ? {} : { selector: read(object) }) },
    };
  }
  const spec = childAt(object, "spec");
  const selector = childAt(spec, "selector");
  const controller = object.kind === "ReplicationController";
  const text = controller
    ? formatSelector(selectorOfSet(selector as Record<string, string> | undefined))
    : formatSelector(selectorOf(selector as LabelSelector | undefined));
  return {
    ...head,
    spec: { ...(numberAt(spec, "replicas") === undefined ? {} : { replicas: numberAt(spec, "replicas") }) },
    status: {
      replicas: numberAt(object, "status", "replicas") ?? 0,
      ...(isJsonObject(selector) ? { selector: text } : {}),
    },
  };
}
