// The operations of every action: its preview, its consequences, and its execution with the user's reason.
import type { Change } from "@keelson/history";
import type { Report } from "@keelson/plan/report";
import type { Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { reasonLengthMax } from "../limits.ts";
import type { Operation } from "../operation.ts";
import { resolveWhen } from "../views/clock.ts";
import { type Action, type Preview, Run } from "./action.ts";
import { remove } from "./delete.ts";
import { drain } from "./drain.ts";
import { edit } from "./edit.ts";
import { cordon, restart, scale } from "./patches.ts";
import { simulate } from "./simulate.ts";
import { type Consent, restore, undo } from "./undo.ts";

export type ActionRequest =
  | { readonly name: "restart" | "cordon" | "uncordon" | "drain" | "delete"; readonly target: Target }
  | { readonly name: "scale"; readonly target: Target; readonly replicas: number }
  | { readonly name: "edit"; readonly target: Target; readonly original: string; readonly edited: string }
  | { readonly name: "restore"; readonly target: Target; readonly to: number }
  | { readonly name: "undo"; readonly revision: number };

/** `revision` is that of the first write, for undo. It is undefined if nothing had to change. */
export type Outcome = { readonly revision: number | undefined; readonly notes: readonly string[] };

type Order = {
  readonly request: ActionRequest;
  readonly reason: string;
  readonly isForced: boolean;
  /** The ids of the losses that the user accepts. */
  readonly accepted?: readonly string[];
};

export const preview: Operation<ActionRequest, Preview> = async ({ user, emit }, request) =>
  emit(await actionOf(user, request, { isForced: false, accepted: [] }).preview());

export const consequences: Operation<ActionRequest, Report> = async ({ user, signal, emit }, request) => {
  const change = await actionOf(user, request, { isForced: false, accepted: [] }).change();
  await emit(await simulate(user, change, signal));
};

export const perform: Operation<Order, Outcome> = async (
  { user, emit },
  { request, reason, isForced, accepted = [] },
) => {
  if (reason.length > reasonLengthMax) throw new Error(`a reason has at most ${reasonLengthMax} characters`);
  const run = new Run(request.name, reason.trim());
  const since = (await resolveWhen(user.api, "now")).revision;
  const notes = await actionOf(user, request, { isForced, accepted }).perform(run);
  await emit({ revision: await firstWrite(user, run, since), notes });
};

async function firstWrite(user: User, run: Run, since: number): Promise<number | undefined> {
  const { api } = user;
  const by = await user.name();
  const until = (await resolveWhen(api, "now")).revision;
  for await (const { command, revision } of api.history.items<Change>("changes", {
    since,
    until,
    by,
    reverse: true,
    all: true,
  }))
    if (command === run.command) return revision;
  return undefined;
}

function actionOf(user: User, request: ActionRequest, consent: Consent): Action {
  const { isForced } = consent;
  switch (request.name) {
    case "scale":
      return scale(user, request.target, request.replicas);
    case "restart":
      return restart(user, request.target);
    case "cordon":
    case "uncordon":
      return cordon(user, request.target, request.name === "cordon");
    case "drain":
      return drain(user, request.target, isForced);
    case "delete":
      return remove(user, request.target);
    case "edit":
      return edit(user, request.target, { ...request, isForced });
    case "restore":
      return restore(user, request.target, request.to, consent);
    case "undo":
      return undo(user, request.revision, consent);
  }
}
