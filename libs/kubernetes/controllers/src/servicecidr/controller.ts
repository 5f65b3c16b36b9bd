// Protects a ServiceCIDR with a finalizer while Services have addresses that only it covers, and reports whether it is
// used for new addresses.
import {
  type Condition,
  type ControllerSpec,
  formatTime,
  idlePlan,
  isStrictlyWithin,
  isTerminating,
  type ObjectView,
  parseTime,
  type Plan,
  type PlanContext,
  resources,
  type ServiceCIDR,
  trigger,
} from "@keelson/api";
import { statusUpdate, withStatus } from "../shared/status.ts";
import { updateOf } from "../shared/update.ts";

const type = resources.servicecidrs;
const finalizer = "networking.k8s.io/service-cidr-finalizer";
/** Time for every API server to see the deletion and stop allocating from the range. */
const deletionGraceMs = 10_000;

const ready = { status: "True", reason: "", message: "Kubernetes Service CIDR is ready" };
const inUse = {
  status: "False",
  reason: "Terminating",
  message: "There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR",
};

export const serviceCidrController: ControllerSpec = {
  name: "service-cidr",
  component: "service-cidr-controller",
  triggers: [
    trigger(type, (change, view) => [change.key, ...terminatingNames(view)]),
    trigger(resources.ipaddresses, (_change, view) => terminatingNames(view)),
  ],
  plan: planServiceCidr,
};

function terminatingNames(view: ObjectView): string[] {
  return view.list(type).flatMap((cidr) => (isTerminating(cidr) ? [cidr.metadata?.name ?? ""] : []));
}

function planServiceCidr(view: ObjectView, key: string, { nowMs }: PlanContext): Plan {
  const cidr = view.get(type, key);
  if (cidr === undefined) return idlePlan();
  const { finalizers = [], deletionTimestamp } = cidr.metadata ?? {};
  const setFinalizers = (next: readonly string[], why: string): Plan => ({
    steps: [[updateOf(type, { ...cidr, metadata: { ...cidr.metadata, finalizers: next } })]],
    why,
  });
  const deletedMs = parseTime(deletionTimestamp);
  if (deletedMs === undefined) {
    if (!finalizers.includes(finalizer)) return setFinalizers([...finalizers, finalizer], "the range has no finalizer");
    return setReady(cidr, ready, nowMs);
  }
  if (!finalizers.includes(finalizer)) return idlePlan();
  if (isNeeded(view, cidr)) return setReady(cidr, inUse, nowMs);
  if (nowMs < deletedMs + deletionGraceMs) return { steps: [], wakeAtMs: deletedMs + deletionGraceMs, why: "" };
  return setFinalizers(
    finalizers.filter((name) => name !== finalizer),
    "no Service address depends on the range",
  );
}

/** Whether an allocated address lies in this ServiceCIDR and in no other that stays. */
function isNeeded(view: ObjectView, cidr: ServiceCIDR): boolean {
  const others = view.list(type).filter((other) => !isTerminating(other));
  const covers = ({ spec }: ServiceCIDR, ip: string): boolean =>
    (spec?.cidrs ?? []).some((range) => isStrictlyWithin(`${ip}/${ip.includes(":") ? 128 : 32}`, range));
  return view.list(resources.ipaddresses).some(({ metadata }) => {
    if (metadata?.labels?.["ipaddress.kubernetes.io/managed-by"] !== "ipallocator.k8s.io") return false;
    const ip = metadata.name ?? "";
    return covers(cidr, ip) && !others.some((other) => covers(other, ip));
  });
}

function setReady(cidr: ServiceCIDR, wanted: Pick<Condition, "status" | "reason" | "message">, nowMs: number): Plan {
  const conditions = cidr.status?.conditions ?? [];
  if (conditions.some((one) => one.type === "Ready" && one.status === wanted.status)) return idlePlan();
  const condition = { type: "Ready", ...wanted, lastTransitionTime: formatTime(nowMs) };
  const status = { conditions: [...conditions.filter((one) => one.type !== "Ready"), condition] };
  return { steps: [], ...withStatus(statusUpdate(type, cidr, status)), why: wanted.message };
}
