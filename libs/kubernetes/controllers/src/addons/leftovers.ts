// Deletes what a built-in add-on published, once it is disabled: its endpoints would swallow the traffic of its
// replacement, and the ingress's Service would keep ports 80 and 443 of the nodes. The Service kube-dns stays, since a
// replacement needs its address. Objects of the same name that others created are told apart by their contents.
import {
  type Action,
  type ControllerSpec,
  idlePlan,
  type ObjectLike,
  type ObjectView,
  type Plan,
  resources,
  type ResourceType,
  trigger,
  changed,
} from "@keelson/api";
import { deleteVersion } from "../shared/update.ts";

const namespace = "kube-system";
const serviceNames: Readonly<Record<string, string>> = { dns: "kube-dns", ingress: "ingress" };

/** `disabled`: `dns`, `ingress` or both. */
export function addOnCleaner(disabled: readonly string[]): ControllerSpec {
  return {
    name: "add-on-cleaner",
    component: "add-on-cleaner",
    triggers: [resources.endpointslices, resources.services, resources.ingressclasses].map((type: ResourceType) =>
      trigger(type, (change) => ((changed(change).metadata?.namespace ?? namespace) === namespace ? disabled : [])),
    ),
    plan: planCleanup,
  };
}

function planCleanup(view: ObjectView, addOn: string): Plan {
  const slices = view
    .list(resources.endpointslices, namespace)
    .filter(({ metadata }) => metadata.labels?.["endpointslice.kubernetes.io/managed-by"] === "keelson")
    .filter(({ metadata }) => metadata.labels?.["kubernetes.io/service-name"] === serviceNames[addOn]);
  const actions = deletionsOf(resources.endpointslices, slices);
  if (addOn === "ingress") {
    const service = view.get(resources.services, `${namespace}/ingress`);
    if (service?.metadata.labels?.["app.kubernetes.io/name"] === "keelson-ingress")
      actions.push(...deletionsOf(resources.services, [service]));
    const ingressClass = view.get(resources.ingressclasses, "keelson");
    if (ingressClass?.spec?.controller === "keelson.dev/ingress")
      actions.push(...deletionsOf(resources.ingressclasses, [ingressClass]));
  }
  return actions.length === 0 ? idlePlan() : { steps: [actions], why: `the built-in ${addOn} is disabled` };
}

function deletionsOf(type: ResourceType, objects: readonly ObjectLike[]): Action[] {
  return objects
    .filter(({ metadata }) => (metadata?.deletionTimestamp ?? null) === null)
    .map((object) => deleteVersion(type, object));
}
