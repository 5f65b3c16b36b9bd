// The intended differences that the controller scenarios show.
import type { Difference } from "../scenario.ts";

export const differences: readonly Difference[] = [
  {
    reason:
      "A StatefulSet's `maxUnavailable` takes effect. Upstream 1.34, which the comparison runs, drops the field, because its feature gate was still disabled.",
    observed: { "a StatefulSet updates maxUnavailable pods at a time": { updated: 2 } },
  },
  {
    reason:
      "With the update strategy `OnDelete`, a StatefulSet's `status.currentRevision` advances once all pods are updated. Upstream 1.34 leaves it at the old revision.",
    observed: { "a StatefulSet with OnDelete updates only deleted pods": { "current revision": "v2" } },
  },
  {
    reason:
      "A pod certificate's `userAnnotations` are passed to its signer. Upstream 1.34 does not have the field yet.",
    observed: {
      "a pod's certificate request carries its annotations for the signer": {
        annotations: { "example.com/role": "web" },
      },
    },
  },
  {
    reason:
      "A projected `clusterTrustBundle` with a `signerName` and no `labelSelector` matches no bundle, as the API reference says. Upstream 1.34 matches all of the signer's.",
    observed: {
      "trust bundles are projected by name and by signer, and follow changes": {
        "certificates and modes": "absent 0 644\nall 2 644\napi 1 644\nlive 1 644\nnamed 1 644\nunselected 0 644",
      },
    },
  },
  {
    reason: "Suspending a Job clears its `status.startTime`, as in Kubernetes 1.36 and later. Upstream 1.34 keeps it.",
    observed: { "a suspended Job deletes its pods without counting them, and resumes": { "has a start time": false } },
  },
];
