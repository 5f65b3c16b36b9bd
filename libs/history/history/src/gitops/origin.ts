// Finds the GitOps application and the commit behind a change. An object's labels only say where to look. The proof is
// that the change has the same authenticated author as the application's last report of its progress, and the commit is
// the one that the controller had announced by then.
import { isTerminating, textAt } from "@keelson/api";
import type { WriteCause } from "@keelson/etcd-client";
import type { ObjectRef } from "@keelson/findings/object-ref";
import { mayBeReaction, toolOf } from "../cause.ts";
import { fieldChanges } from "../diff/field-changes.ts";
import { gitOpsDepthMax } from "../limits.ts";
import { keyOfRef } from "../object-keys.ts";
import { withoutBookkeeping } from "../presentation.ts";
import type { Found, LoadedChange, Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import { historyOf } from "./application-history.ts";
import { gitOpsTools } from "./applications.ts";
import type { GitOpsOrigin, GitOpsTool } from "./tool.ts";

/** Undefined for any other change, and if the caller may not read the application. */
export async function gitOpsOriginOf(
  reader: Reader,
  change: LoadedChange,
  depth = 0,
): Promise<GitOpsOrigin | undefined> {
  const { row, cause } = change;
  const object = change.after ?? change.before;
  if (object === undefined || row.isByComponent || row.isStatus) return undefined;
  const target = { ref: row.ref, object };
  const namespaces = [...new Set([serviceAccountNamespace(cause.impersonator ?? row.user) ?? "argocd", "argocd"])];
  for (const tool of gitOpsTools) {
    for (const ref of tool.candidates(target, namespaces)) {
      const origin = await originIn(reader, { tool, ref, change, target, depth });
      if (origin !== undefined) return origin;
    }
  }
  return undefined;
}

type Candidate = {
  readonly tool: GitOpsTool;
  readonly ref: ObjectRef;
  readonly change: LoadedChange;
  readonly target: Found;
  /** Applications can manage each other in a circle. */
  readonly depth: number;
};

async function originIn(
  reader: Reader,
  { tool, ref, change, target, depth }: Candidate,
): Promise<GitOpsOrigin | undefined> {
  // Most candidates come from a Helm chart's label, and do not exist.
  if (reader.index.changesOf(keyOfRef(ref)).next().done === true) return undefined;
  if (!isApplied(change) || !(await reader.mayGet(ref))) return undefined;
  const history = historyOf(reader, ref);
  const { earlier, later } = history.around(change.row);
  const byAuthor = (rows: IteratorObject<Row, undefined>) =>
    history.load(rows.filter(({ user }) => user === change.row.user || user === change.cause.impersonator));
  const report = await find(byAuthor(earlier()), tool.isReport);
  if (report === undefined || !isSameAuthor(report.cause, change.cause)) return undefined;
  const object = (await find(history.load(earlier().take(1)), () => true))?.after;
  if (object === undefined) return undefined;
  const write = { reader, change, target, application: { ref, object }, later: () => byAuthor(later()) };
  const applying = await tool.applying(write);
  if (applying === undefined) return undefined;
  const { isNewSpec = false, isReapplied = false, ...source } = applying;
  const edits = earlier().filter(({ isStatus }) => !isStatus);
  const edit = isNewSpec ? await find(history.load(edits), changesSpec) : undefined;
  const parent = edit && depth < gitOpsDepthMax ? await gitOpsOriginOf(reader, edit, depth + 1) : undefined;
  return { tool: tool.tool, application: ref, ...source, isReapplied, parent };
}

/** What a controller writes to an application that it reconciles, which may itself belong to another application. */
const ownFields =
  /^(?:status|operation|metadata\.finalizers)\b|^metadata\.annotations(?:$|\["argocd\.argoproj\.io\/(?:refresh|hydrate))/;

/** False for what a controller does without having read it in a repository. */
function isApplied({ before, after }: LoadedChange): boolean {
  if (before === undefined || after === undefined) return !isTerminating(before);
  if (isTerminating(after) && !isTerminating(before)) return true;
  const options = { hasStatus: false };
  const changes = fieldChanges(withoutBookkeeping(before, options), withoutBookkeeping(after, options));
  return changes.some(({ path }) => !ownFields.test(path));
}

function changesSpec({ before, after }: LoadedChange): boolean {
  return textAt(before, "metadata", "generation") !== textAt(after, "metadata", "generation");
}

/**
 * A controller applies as itself, or impersonates a tenant's service account. One that has no service account may share
 * its credentials with a person, so its program must be the same too.
 */
function isSameAuthor(report: WriteCause, write: WriteCause): boolean {
  const isSameUser = write.actor === report.actor && write.impersonator === report.impersonator;
  if (!isSameUser && (report.impersonator !== undefined || write.impersonator !== report.actor)) return false;
  if (serviceAccountNamespace(report.actor ?? "") !== undefined) return true;
  return mayBeReaction(report) && toolOf(report) === toolOf(write);
}

function serviceAccountNamespace(user: string): string | undefined {
  return /^system:serviceaccount:([^:]+):/.exec(user)?.[1];
}

async function find(
  changes: AsyncIterable<LoadedChange>,
  isWanted: (change: LoadedChange) => boolean,
): Promise<LoadedChange | undefined> {
  for await (const change of changes) if (isWanted(change)) return change;
  return undefined;
}
