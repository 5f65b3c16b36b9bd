// Deletes PodCertificateRequests half an hour after their creation. By then the kubelet has read the certificate, or
// makes a new request.
import { type ControllerSpec, idlePlan, isTerminating, resources, trigger } from "@keelson/api";
import { createdMs } from "../shared/pods.ts";

const type = resources.podcertificaterequests;
const retentionMs = 30 * 60_000;

export const podCertificateRequestCleaner: ControllerSpec = {
  name: "podcertificaterequest-cleaner",
  component: "podcertificaterequest-cleaner",
  triggers: [trigger(type, (change) => (change.kind === "deleted" ? [] : [change.key]))],
  plan: (view, key, { nowMs }) => {
    const request = view.get(type, key);
    if (request === undefined || isTerminating(request)) return idlePlan();
    const dueMs = createdMs(request) + retentionMs;
    if (dueMs > nowMs) return { steps: [], wakeAtMs: dueMs, why: "" };
    return {
      steps: [[{ verb: "delete", type, key, uid: request.metadata.uid }]],
      why: "the request is past its retention period",
    };
  },
};
