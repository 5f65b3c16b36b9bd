// Deletes old CSRs: an hour after they were decided, or a day after creation if they are still pending.
import {
  type CertificateSigningRequest,
  type ControllerSpec,
  idlePlan,
  isTerminating,
  type ObjectView,
  parseTime,
  type Plan,
  type PlanContext,
  resources,
  trigger,
} from "@keelson/api";
import { createdMs } from "../shared/pods.ts";
import { deleteVersion } from "../shared/update.ts";

const type = resources.certificatesigningrequests;
const hourMs = 3_600_000;
const pendingMs = 24 * hourMs;

export const certificateRequestCleaner: ControllerSpec = {
  name: "certificatesigningrequest-cleaner",
  component: "certificate-controller",
  triggers: [trigger(type, (change) => (change.kind === "deleted" ? [] : [change.key]))],
  plan: planCleaning,
};

function planCleaning(view: ObjectView, key: string, { nowMs }: PlanContext): Plan {
  const request = view.get(type, key);
  const dueMs = request === undefined || isTerminating(request) ? undefined : dueAtMs(request);
  if (request === undefined || dueMs === undefined) return idlePlan();
  if (dueMs > nowMs) return { steps: [], wakeAtMs: dueMs, why: "" };
  return {
    steps: [[deleteVersion(type, request)]],
    why: "the request is past its retention period",
  };
}

/** Undefined if the CSR is approved but not yet signed. */
function dueAtMs(request: CertificateSigningRequest): number | undefined {
  const { certificate, conditions = [] } = request.status ?? {};
  if (conditions.length === 0) return createdMs(request) + pendingMs;
  const decided = conditions.filter((one) => one.type !== "Approved" || certificate !== undefined);
  const times = decided.map(({ lastUpdateTime }) => parseTime(lastUpdateTime) ?? createdMs(request));
  return times.length === 0 ? undefined : Math.min(...times) + hourMs;
}
