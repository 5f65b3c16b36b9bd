// The operations of every action: its preview, its consequences, and its execution. The browser confirms a preview by
// its id. The execution plans again, and goes ahead only if that plan has the same id.
import { createHmac, randomBytes } from "node:crypto";
import { once } from "node:events";
import { messageOf } from "@keelson/base";
import type { Report } from "@keelson/plan/report";
import type { Target } from "../cluster/kinds.ts";
import { invalidInput } from "../cluster/unavailable.ts";
import type { User } from "../cluster/user.ts";
import { planAttemptsMax, previewIntervalMs, progressIntervalMs, reasonLengthMax } from "../limits.ts";
import { type Operation, poll } from "../operation.ts";
import { ClusterChanged, type Plan } from "./action.ts";
import { planDelete } from "./delete.ts";
import { planDrain } from "./drain.ts";
import { planEdit } from "./edit.ts";
import { type Ending, type Outcome, outcomeOf } from "./outcome.ts";
import { planCordon, planRestart, planScale } from "./patches.ts";
import { watchRecord } from "./record.ts";
import { type Progress, Run } from "./run.ts";
import { simulate } from "./simulate.ts";
import { planRestore, planUndo, UndoFailed } from "./undo.ts";

export type ActionRequest =
  | { readonly name: "cordon" | "uncordon" | "drain" | "delete"; readonly target: Target }
  /** `time` is the value of the annotation that starts the rollout. */
  | { readonly name: "restart"; readonly target: Target; readonly time: string }
  | { readonly name: "scale"; readonly target: Target; readonly replicas: number | undefined }
  | { readonly name: "edit"; readonly target: Target; readonly original: string; readonly edited: string }
  | { readonly name: "restore"; readonly target: Target; readonly to: number }
  | { readonly name: "undo"; readonly revision: number };

/** The `id` changes with everything that the user's consent depends on. */
export type Preview = Required<Omit<Plan, "basis" | "change" | "execute">> & { readonly id: string };

export type Order = {
  readonly request: ActionRequest;
  /** Of the preview that the user has confirmed. */
  readonly previewId: string;
  /** The user has accepted that preview's conflicts, and the data that it destroys. */
  readonly acceptsLosses: boolean;
  readonly reason: string;
};

/** The outcome comes last. */
export type RunReport = { readonly progress: Progress } | { readonly outcome: Outcome };

/** An id is no means to guess the value of a Secret. */
const idKey = randomBytes(32);

export const preview: Operation<ActionRequest, Preview> = (context, request) =>
  poll(context, { at: undefined, intervalMs: previewIntervalMs }, async () =>
    previewOf(await planOf(context.user, request)),
  );

/** The browser starts it again for each `previewId`. */
export const consequences: Operation<Pick<Order, "request" | "previewId">, Report> = async (context, { request }) => {
  const { user, signal, emit } = context;
  const plan = await planOf(user, request);
  await emit(await simulate(user, await plan.change(), signal));
};

/** The input `stop` ends it like Ctrl-C: no further write is sent, and the earlier ones stay. */
export const perform: Operation<Order, RunReport, "stop"> = async (context, order) => {
  const { user, emit } = context;
  if (order.reason.length > reasonLengthMax) throw invalidInput(`a reason has at most ${reasonLengthMax} characters`);
  const stop = new AbortController();
  context.onInput(() => stop.abort());
  const run = new Run(user.api, {
    name: order.request.name,
    reason: order.reason.trim(),
    signal: AbortSignal.any([context.signal, stop.signal]),
  });
  const findRecord = await watchRecord(user, run);
  const seen = { steps: 0 };
  let reported = run.progress;
  const reporting = setInterval(() => {
    if (run.progress !== reported) void emit({ progress: (reported = run.progress) });
  }, progressIntervalMs);
  const ending = await Promise.race([execute(user, order, { run, seen }), stopped(run)]);
  clearInterval(reporting);
  await emit({ outcome: outcomeOf(ending, { run, steps: seen.steps, record: await findRecord() }) });
};

/** A read that hangs does not delay it. */
async function stopped(run: Run): Promise<Ending> {
  if (!run.signal.aborted) await once(run.signal, "abort");
  await run.settled();
  return { state: "stopped", notes: run.progress.waiting };
}

/** A write fails its precondition after any change of its object, also of the status. Only the id tells if that matters. */
async function execute(
  user: User,
  { request, previewId, acceptsLosses }: Order,
  { run, seen }: { readonly run: Run; readonly seen: { steps: number } },
): Promise<Ending> {
  for (let attempt = 1; attempt <= planAttemptsMax; attempt++) {
    try {
      const plan = await planOf(user, request);
      const { id, steps, conflicts, destroys } = previewOf(plan);
      if (id !== previewId) return { state: "changed", notes: [] };
      const [loss] = acceptsLosses ? [] : [...conflicts, ...destroys];
      if (loss !== undefined) return { state: "failed", notes: [loss] };
      seen.steps = steps.length;
      return { state: "done", notes: await plan.execute(run) };
    } catch (error) {
      if (run.signal.aborted) return stopped(run);
      if (error instanceof UndoFailed) return { state: "failed", notes: [error.message], isExplained: true };
      if (!(error instanceof ClusterChanged)) return { state: "failed", notes: [messageOf(error)] };
      if (run.accepted + run.unanswered > 0) return { state: "changed", notes: [error.message] };
    }
  }
  return { state: "failed", notes: ["other clients write the object too often"] };
}

function previewOf(plan: Plan): Preview {
  const { command, steps, dependents = [], notes = [], conflicts = [], destroys = [], basis } = plan;
  const consent = [command, steps.map(({ verb, target }) => [verb, target]), conflicts, destroys, basis];
  const id = createHmac("sha256", idKey).update(JSON.stringify(consent)).digest("base64url");
  return { id, command, steps, dependents, notes, conflicts, destroys };
}

function planOf(user: User, request: ActionRequest): Promise<Plan> {
  switch (request.name) {
    case "scale":
      return planScale(user, request.target, request.replicas);
    case "restart":
      return planRestart(user, request.target, request.time);
    case "cordon":
    case "uncordon":
      return planCordon(user, request.target, request.name === "cordon");
    case "drain":
      return planDrain(user, request.target);
    case "delete":
      return planDelete(user, request.target);
    case "edit":
      return planEdit(user, request.target, request);
    case "restore":
      return planRestore(user, request.target, request.to);
    case "undo":
      return planUndo(user, request.revision);
  }
}
