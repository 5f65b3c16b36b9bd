// Warns that Flux or Argo CD will revert an undo, and says what to change in git instead.
import { fieldAt, type JsonObject, textAt } from "@keelson/api";
import {
  applicationName,
  applicationOf,
  type Change,
  type GitOpsApplication,
  type GitOpsOrigin,
  keyOfRef,
} from "@keelson/history";
import type { Planner } from "./planner.ts";
import { managersOf } from "./revert-object.ts";

/** The names of their controllers, as programs and as field managers. */
const controllerName = /\b(?:kustomize-controller|helm-controller|argocd-[a-z-]*controller)\b/;

/** One note for each application. Without `changes`, the plan is a return to an earlier time. */
export async function noteGitOps(planner: Planner, changes: readonly Change[]): Promise<void> {
  const noted = new Set<string>();
  const byObject = new Map(changes.map((change) => [keyOfRef(change.ref), change]));
  for (const { step, before, after } of planner.planned) {
    const [change, object] = [byObject.get(keyOfRef(step.ref)), before ?? after ?? {}];
    // To take back a person's change is to return to what git says.
    const writers = changes.length > 0 ? [change?.who] : managersOf(object).map((one) => textAt(one, "manager"));
    const controller = controllerName.exec(writers.join(" "))?.[0];
    const managing = changes.length > 0 ? undefined : await applicationOf(planner.reader, { ref: step.ref, object });
    const application = change?.gitOps ?? managing;
    const name = application === undefined ? controller : applicationName(application);
    if (name === undefined || noted.has(name)) continue;
    noted.add(name);
    const message =
      application === undefined
        ? `${name} wrote it, and will probably revert this undo. Make the change in its git repository`
        : `${name} ${whenReverted(application, await planner.reader.get(application.application))}. ${remedy(application, change?.gitOps)}`;
    planner.note(step.ref, "gitops", message);
  }
}

function whenReverted({ application: { resource } }: GitOpsApplication, object: JsonObject | undefined): string {
  if (object === undefined) return "made this change, and will revert this undo if it is created again";
  if (fieldAt(object, "spec", "suspend") === true) return "will revert this undo when it is resumed";
  if (resource === "helmreleases" && textAt(object, "spec", "driftDetection", "mode") !== "enabled")
    return "will revert this undo at its next reconciliation or upgrade";
  if (resource === "applications" && fieldAt(object, "spec", "syncPolicy", "automated", "selfHeal") !== true)
    return "will revert this undo at its next sync";
  return "will revert this undo";
}

function remedy(application: GitOpsApplication, origin: GitOpsOrigin | undefined): string {
  const { commit, repository, path } = origin?.parent ?? application;
  const place = `${repository ?? "its source"}${path === undefined ? "" : ` (${path})`}`;
  const isNewCommit = origin !== undefined && !(origin.parent ?? origin).isReapplied;
  return commit !== undefined && isNewCommit
    ? `Revert the commit ${commit} in ${place}`
    : `Make the change in ${place}`;
}
