// Chooses, for each reason of the model, how the change behind a finding is looked for. Where a decision of the cluster
// can be made again, that is the test. Any other finding is tested with the model itself, in `any-finding.ts`.
import { fieldAt, jsonEqual, listAt, textAt } from "@keelson/api";
import { type Finding, hasTargetPort, inventoryIn, isResource, type Reason, templatePathOf } from "@keelson/findings";
import { type Found, keyOfRef } from "@keelson/history";
import { whyRejected } from "./admission.ts";
import { whyFound } from "./any-finding.ts";
import { whyClaimIsUnbound, whyClaimLacks } from "./claims.ts";
import { whyImageFails, whyStartFails } from "./container-start.ts";
import { type DiagnosisContext, findCause } from "./counterfactual.ts";
import { whoDeleted, whoSet } from "./fields.ts";
import { timelineOf } from "./last-healthy.ts";
import { podNeedsOf, whyMissing } from "./references.ts";
import { checkFor } from "./rejection.ts";
import type { RunFailure } from "./run-dependencies.ts";
import { whyUnschedulable } from "./scheduling.ts";
import { selectedPods, whyPortLeadsNowhere, whySelectsNothing } from "./services.ts";
import { causedBy, noVerdict, type Verdict } from "./verdict.ts";
import { type Subject, subjectOf, templateDependency } from "./workload.ts";

/** A finding, and its place among the others. */
export type Placed = {
  readonly finding: Finding;
  readonly causes: readonly Finding[];
  /** The findings through which it was reached, the nearest first. */
  readonly effects: readonly Finding[];
};

/** What the search for a verdict is given. `whyRunFails` ranks the suspects for a container that has started. */
export type VerdictContext = DiagnosisContext & {
  readonly whyRunFails: (subject: Subject, failure: RunFailure) => Promise<Verdict>;
};

/** Looks for the change behind a finding. */
export type Search = (context: VerdictContext) => Promise<Verdict>;

const rejections: ReadonlySet<Reason> = new Set([
  "QuotaExceeded",
  "LimitRangeViolated",
  "PodSecurityViolated",
  "PolicyDenied",
  "WebhookDenied",
  "WebhookFailed",
]);

/** The causes that have a verdict of their own. Any other cause of a pod's problem only says it more precisely. */
const unmetNeeds: ReadonlySet<Reason> = new Set(["NotFound", "KeyNotFound", "ClaimUnbound", "Terminating"]);

/** The field of the spec whose value is the problem. */
const decidingFields: ReadonlyMap<Reason, string> = new Map([
  ["Paused", "paused"],
  ["Suspended", "suspend"],
  ["Cordoned", "unschedulable"],
  ["ScaledToZero", "replicas"],
]);

/** The states of machines and programs that no change in the cluster brings about, and findings that only link others. */
const uncaused: ReadonlySet<Reason> = new Set([
  "NodeNotReady",
  "NodeUnderPressure",
  "KubeletStopped",
  "RuntimeDown",
  "OnUnreadyNode",
  "InUse",
  "RollingOut",
  "PodsNotReady",
  "JobRunning",
]);

/** Undefined if another finding has the verdict, or if there can be none. */
export function searchFor(placed: Placed): Search | undefined {
  const { finding, causes, effects } = placed;
  const { ref, reason } = finding;
  const [effect] = effects;
  if (uncaused.has(reason)) return undefined;
  if (reason === "NotFound" || reason === "KeyNotFound") return (context) => whyAbsent(context, placed);
  if (reason === "Terminating") {
    // The deletion of a failing pod is not the cause of its failure.
    if (isResource(ref, "pods") && effect !== undefined && !isResource(effect.ref, "namespaces")) return undefined;
    return async ({ reader }) =>
      causedBy(await whoDeleted(reader, ref), { kind: "field", text: "it requested the deletion" });
  }
  if (isResource(ref, "pods")) return searchForPod(placed);
  // The pod's own finding weighs all the changes that could have brought it about, and this one among them.
  const isRefinement = effect !== undefined && (isResource(effect.ref, "pods") || effect.reason === "ClaimUnbound");
  if (isRefinement && !isResource(ref, "services") && reason !== "ClaimUnbound" && !isCall(effect)) return undefined;
  const field = decidingFields.get(reason);
  if (field !== undefined) return ({ reader }) => whoSet(reader, ref, ["spec", field]);
  if (reason === "ClaimUnbound")
    return causes.some(({ reason: own }) => unmetNeeds.has(own)) ? undefined : about(ref, whyClaimIsUnbound);
  const creator = [finding, effect].find((one) => one?.reason === "CannotCreatePods");
  // A webhook without a server is harmless until it is also called, and fails closed.
  const lacksServer =
    reason === "WebhookFailed" && causes.every((one) => /^(?:NotFound|SelectsNoPod)$/.test(one.reason));
  if (causes.length > 0 && !(lacksServer && creator !== undefined)) return undefined;
  if (creator !== undefined && (creator === finding || rejections.has(reason)))
    return aboutPods(creator.ref, async (context, subject) =>
      whyRejected(context, subject, await checkFor(context, subject, finding)),
    );
  if (reason === "SelectsNoPod") return (context) => whySelectsNothing(context, ref);
  if (reason === "PortNotServed")
    return about(ref, async (context, service) => {
      const port = listAt(service.object, "spec", "ports").find((one) => textAt(one, "port") === finding.facts.port);
      const pods = await selectedPods(context.present, service);
      // A declared port can be out of reach too: on the loopback address, or in only some of the pods.
      const isUndeclared = port !== undefined && !pods.some(({ object }) => hasTargetPort(object, port));
      return isUndeclared ? whyPortLeadsNowhere(context, ref, port) : whyFound(context, finding, effect);
    });
  return (context) => whyFound(context, finding, effect);
}

function isCall({ reason }: Finding): boolean {
  return reason === "CallsBrokenService";
}

function searchForPod({ finding, causes, effects }: Placed): Search | undefined {
  const { ref, reason, facts } = finding;
  const { container = "", error = "", failure } = facts;
  if (failure !== undefined)
    return aboutPods(ref, (context, subject) => context.whyRunFails(subject, { container, kind: failure, error }));
  if (causes.some((cause) => unmetNeeds.has(cause.reason) && !isResource(cause.ref, "nodes"))) {
    // A pull secret that is gone is one of several things that a registry may mind.
    if (reason !== "ImagePullFailed") return undefined;
  }
  switch (reason) {
    case "SchedulingGated":
      return aboutPods(ref, (context, subject) => whoSetInTemplate(context, subject, "schedulingGates"));
    case "AwaitingScheduler":
      return aboutPods(ref, async (context, subject) => {
        const isDefault = textAt(subject.pod, "spec", "schedulerName") === "default-scheduler";
        return isDefault ? noVerdict : whoSetInTemplate(context, subject, "schedulerName");
      });
    case "Unschedulable":
      return aboutPods(ref, (context, subject) => whyUnschedulable(context, subject, error));
    case "ImagePullFailed":
      return aboutPods(ref, (context, subject) => whyImageFails(context, subject, { container, error }));
    case "NotStarted":
    case "MountFailed":
      if (error === "") return undefined;
      return aboutPods(ref, (context, subject) => whyStartFails(context, subject, { container, error }));
    default:
      return causes.length > 0 ? undefined : (context) => whyFound(context, finding, effects[0]);
  }
}

/** Who removed an object or a key, or made something need it. */
async function whyAbsent(context: VerdictContext, { finding, effects: [effect] }: Placed): Promise<Verdict> {
  const { ref, facts } = finding;
  const object = effect && (await context.present.get(effect.ref));
  if (effect === undefined || object === undefined) return noVerdict;
  const user = { ref: effect.ref, object };
  if (effect.reason === "ClaimUnbound") return whyClaimLacks(context, user, ref);
  // An application's inventory lists what it has applied, so the object was there.
  if (inventoryIn(user).some(({ name }) => name === ref.name))
    return causedBy(await whoDeleted(context.reader, ref), { kind: "reference", text: "it deleted the object" });
  if (templatePathOf(user.ref) !== undefined) {
    const subject = await subjectOf(context.reader, user);
    const need = podNeedsOf(subject.pod).find(
      (one) => keyOfRef(one.ref) === keyOfRef(ref) && one.key === (facts.key ?? ""),
    );
    if (need !== undefined) return whyMissing(context, subject, need);
    // The pod's own finding has the verdict for what only may be needed, such as a pull secret or a volume's node.
    if (effect.reason === "ImagePullFailed" || effect.reason === "Unschedulable") return noVerdict;
  }
  return whyFound(context, finding, effect);
}

/** For a problem that is the value of a field of the pod's spec. */
async function whoSetInTemplate(context: DiagnosisContext, subject: Subject, field: string): Promise<Verdict> {
  const lead = { weight: 8, reason: "template", text: `it set ${field}` } as const;
  const { started } = await timelineOf(context.reader, subject);
  const weigh = (edit: { readonly field: string }) => (edit.field === field ? lead : undefined);
  return findCause(context, {
    healthy: started,
    dependencies: [templateDependency(subject, { healthy: started?.pod, weigh })],
    passes: async (state) =>
      !jsonEqual(fieldAt(state.podOf(subject), "spec", field), fieldAt(subject.pod, "spec", field)),
    kind: "field",
    outcome: `the pod does not have this ${field}`,
  });
}

function about(ref: Found["ref"], search: (context: VerdictContext, found: Found) => Promise<Verdict>): Search {
  return async (context) => {
    const object = await context.present.get(ref);
    return object === undefined ? noVerdict : search(context, { ref, object });
  };
}

/** `ref` is a pod, or a controller that cannot create one. */
function aboutPods(ref: Found["ref"], search: (context: VerdictContext, subject: Subject) => Promise<Verdict>): Search {
  return about(ref, async (context, found) => search(context, await subjectOf(context.reader, found)));
}
