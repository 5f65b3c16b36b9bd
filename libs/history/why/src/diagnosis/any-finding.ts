// The counterfactual test for a finding that has no test of its own: the model examines the cluster again, without
// recent changes of the objects that the finding is about. So a new rule of the model has its causes at once.
import { type Finding, isProblem, needsOf, referencesOf } from "@keelson/findings";
import {
  displayName,
  formatPath,
  type Found,
  inferenceWindowMs,
  isResource,
  keyOfRef,
  type ObjectRef,
} from "@keelson/history";
import { type DiagnosisContext, findCause, type Test } from "./counterfactual.ts";
import { type Edit, isCreation, isDeletion } from "./edits.ts";
import { examine } from "./examine.ts";
import { referencesMax } from "./limits.ts";
import { networkPoliciesOf } from "./network.ts";
import { backendDependencies, serversBehind } from "./services.ts";
import { type Dependency, type Lead, withoutOrigin } from "./steps.ts";
import { arrivalOfServer } from "./traffic-dependencies.ts";
import type { Verdict } from "./verdict.ts";
import { namesChange } from "./explained-finding.ts";
import { isScale, scaleWeight, workloadOf } from "./workload.ts";

/** `effect` is a finding that follows from this one. Its object is the one whose examination led here. */
export async function whyFound(
  context: DiagnosisContext,
  finding: Finding,
  effect: Finding | undefined,
): Promise<Verdict> {
  const examined = (effect ?? finding).ref;
  const now = await examine(context.present, examined);
  const others = new Set(now.findings.map(({ id }) => id).filter((id) => id !== finding.id));
  // Another problem in its place is no cure: without the creation of a Service, its port is no longer wrong.
  const passes: Test = async (state) =>
    (await examine(state, examined)).findings.every(
      (one) => others.has(one.id) || (one.id !== finding.id && !isProblem(one)),
    );
  const owners = new Set([finding, effect ?? finding].map(({ owner }) => keyOfRef(owner)));
  const needs = needsOf(now.input).filter(({ from }) => owners.has(keyOfRef(from)));
  const isService = isResource(finding.ref, "services") && finding.reason !== "NotFound";
  const service = { ref: finding.ref, object: (await context.present.get(finding.ref)) ?? {} };
  const servers = isService ? await serversBehind(context.present, service) : [];
  const refs = refsOf(finding, [(effect ?? finding).owner, ...serversOf(servers), ...needs.map(({ to }) => to)]);
  const own = refs.map((ref): Dependency => ({ ref, weigh: (edit) => weigh(edit, ref, finding) }));
  const question = {
    healthy: undefined,
    kind: "model",
    outcome: `${(effect ?? finding).object} does not have this problem`,
  } as const;
  const namespaces = new Set([finding, effect].map((one) => one?.ref.namespace ?? "").filter((name) => name !== ""));
  const policies = finding.reason === "TrafficDenied" ? [...namespaces].map((name) => networkPoliciesOf(name)) : [];
  const dependencies = [
    ...own,
    ...policies,
    ...(isService ? backendDependencies(finding.ref) : []),
    ...servers.slice(1).map((server) => arrivalOfServer(server, { service: finding.ref, share: 1 })),
  ];
  const verdict = await findCause(context, {
    ...question,
    // Every problem goes with its object. Its creation is to blame only for a field that does not fit.
    dependencies: finding.field === undefined ? dependencies.map(withoutOrigin) : dependencies,
    passes,
  });
  if (namesChange(verdict)) return finding.isInferred ? asSuspect(verdict) : verdict;
  // The finding rests on what a component has reported, and that stays when a change is taken back.
  const { sinceMs } = finding;
  if (sinceMs === undefined && finding.field === undefined) return verdict;
  // The times in a status have whole seconds.
  const isTimely = (atMs: number): boolean =>
    sinceMs === undefined ||
    (atMs < sinceMs + 1_000 && (finding.field !== undefined || atMs > sinceMs - inferenceWindowMs));
  return findCause(context, { ...question, dependencies: own, passes: undefined, isTimely });
}

/** The workloads of a Service's pods, and the ConfigMaps that can say where those listen. */
function serversOf(pods: readonly Found[]): readonly ObjectRef[] {
  const used = pods.flatMap(({ object }) => referencesOf(object)).map(({ ref }) => ref);
  return [...pods.map(workloadOf), ...used.filter((ref) => isResource(ref, "configmaps"))];
}

/** What the model only infers, a change cannot be proved to have caused. */
function asSuspect({ change, evidence, ...rest }: Verdict): Verdict {
  if (change === undefined || evidence === undefined) return { ...rest, change, evidence };
  const suspects = [{ change, reason: "contributes", text: evidence.text, isWeak: false } as const];
  return { ...rest, change: undefined, evidence: undefined, suspects };
}

function refsOf({ owner, field, evidence }: Finding, related: readonly ObjectRef[]): readonly ObjectRef[] {
  const cited = evidence.filter(({ source }) => source === "spec").map(({ ref }) => ref);
  const refs = [owner, field?.ref, ...cited, ...related].filter((ref) => ref !== undefined);
  return [...new Map(refs.map((ref) => [keyOfRef(ref), ref])).values()].slice(0, referencesMax);
}

function weigh(edit: Edit, ref: ObjectRef, { field }: Finding): Lead | undefined {
  const reason = isResource(ref, "services") ? "service" : "configuration";
  if (isCreation(edit)) return { weight: 3, reason, text: `it created ${displayName(ref)}`, isOrigin: true };
  if (isDeletion(edit)) return { weight: 8, reason, text: `it deleted ${displayName(ref)}` };
  const text = `it changed ${displayName(ref)}`;
  if (isScale(edit))
    return edit.after === 0 ? { weight: 6, reason, text } : { weight: scaleWeight(edit), reason: "scale", text };
  const [edited, wrong] = [formatPath(edit.path), field?.path ?? ""].map((path) => path.replaceAll(/\[[^\]]*\]/g, ""));
  const isField = field !== undefined && keyOfRef(field.ref) === keyOfRef(ref) && overlaps(edited, wrong);
  if (isField) return { weight: 8, reason, text: `it changed ${field.path}` };
  return { weight: edit.path.includes("metadata") ? 1 : 4, reason, text };
}

/** The model and the history number the items of a list differently, so paths are compared without them. */
function overlaps(a = "", b = ""): boolean {
  return `${a}.`.startsWith(`${b}.`) || `${b}.`.startsWith(`${a}.`);
}
