// The resource claim controller. Its keys are `pod NAMESPACE/NAME` and `claim NAMESPACE/NAME`.
import {
  changed,
  type ControllerSpec,
  hasResourceClaims,
  keyOf,
  type Pod,
  resourceClaimsOf,
  resources,
  trigger,
  viewIndex,
} from "@keelson/api";
import { planPodClaims } from "./pod-claims.ts";
import { isDone, planRelease } from "./release.ts";

const podKey = (pod: Pod): string => `pod ${keyOf(pod)}`;
const claimKeysOf = (pod: Pod): string[] => resourceClaimsOf(pod).flatMap(({ key }) => key ?? []);

export const resourceClaimController: ControllerSpec = {
  name: "resourceclaim",
  component: "resource_claim",
  indexes: [
    viewIndex(resources.pods, "resourceClaim", claimKeysOf),
    viewIndex(resources.pods, "claimTemplate", ({ metadata, spec }) =>
      (spec?.resourceClaims ?? []).map((entry) => `${metadata.namespace}/${entry.resourceClaimTemplateName}`),
    ),
  ],
  triggers: [
    trigger(resources.pods, (change) => {
      const pod = changed(change);
      if (!hasResourceClaims(pod)) return [];
      return change.kind === "deleted" || isDone(pod) ? claimKeysOf(pod).map((key) => `claim ${key}`) : [podKey(pod)];
    }),
    trigger(resources.resourceclaims, (change, view) => {
      const { namespace, ownerReferences = [] } = changed(change).metadata;
      const owners = ownerReferences.filter(({ kind }) => kind === "Pod").map(({ name }) => `pod ${namespace}/${name}`);
      return [`claim ${change.key}`, ...owners, ...view.by(resources.pods, "resourceClaim", change.key).map(podKey)];
    }),
    trigger(resources.resourceclaimtemplates, ({ key }, view) =>
      view.by(resources.pods, "claimTemplate", key).map(podKey),
    ),
  ],
  plan: (view, key, context) => {
    const [kind, objectKey = ""] = key.split(" ");
    return (kind === "pod" ? planPodClaims : planRelease)(view, objectKey, context);
  },
};
