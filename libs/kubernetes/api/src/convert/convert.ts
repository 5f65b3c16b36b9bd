// Conversion for kinds served at two group versions: Events (core and events.k8s.io) and HorizontalPodAutoscalers (v1
// and v2) are stored once and converted on request. All other kinds have one version.
import type { HorizontalPodAutoscaler as HpaV1 } from "../gen/autoscaling-v1.ts";
import type { HorizontalPodAutoscaler as HpaV2 } from "../gen/autoscaling-v2.ts";
import { hpaToV1, hpaToV2 } from "../groups/autoscaling/horizontal-pod-autoscaler/conversion.ts";
import { emptyObject } from "../object/json.ts";
import { formatApiVersion, type GroupVersion, type KubeObject } from "../object/kube-object.ts";

/** The object at another group version; unknown pairs only change apiVersion. */
export function convertTo(object: KubeObject, target: GroupVersion): KubeObject {
  const apiVersion = formatApiVersion(target);
  if (object.apiVersion === apiVersion) return object;
  if (object.kind === "Event")
    return { ...renamed(object, target.group === "" ? toCoreEvent : toGroupedEvent), apiVersion };
  if (object.kind === "HorizontalPodAutoscaler")
    return { ...(target.version === "v1" ? hpaToV1(object as HpaV2) : hpaToV2(object as HpaV1)), apiVersion };
  return { ...object, apiVersion };
}

const toGroupedEvent: Readonly<Record<string, string>> = {
  involvedObject: "regarding",
  message: "note",
  reportingComponent: "reportingController",
  source: "deprecatedSource",
  firstTimestamp: "deprecatedFirstTimestamp",
  lastTimestamp: "deprecatedLastTimestamp",
  count: "deprecatedCount",
};
const toCoreEvent: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(toGroupedEvent).map(([core, grouped]) => [grouped, core]),
);

function renamed(object: KubeObject, names: Readonly<Record<string, string>>): KubeObject {
  const out = emptyObject();
  for (const [field, value] of Object.entries(object)) out[names[field] ?? field] = value;
  return out as KubeObject;
}
