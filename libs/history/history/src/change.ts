// A change as the history API returns it.
import { type JsonObject, textAt } from "@keelson/api";
import type { AuthorSource } from "@keelson/etcd-client";
import { displayName, type ObjectRef } from "@keelson/findings/object-ref";
import { attributionOf } from "./attribution.ts";
import { toolOf } from "./cause.ts";
import { describeChange } from "./describe-change.ts";
import { describeOrigin } from "./gitops/describe.ts";
import type { GitOpsOrigin } from "./gitops/tool.ts";
import { type Versions, withoutBookkeeping } from "./presentation.ts";
import type { LoadedChange, Reader } from "./reader.ts";
import type { ChangeType } from "./revision-index.ts";

/**
 * How a cause is known: one of the cluster's components `recorded` it, another client `claimed` it in a header, or it is
 * `inferred` from owner references and the order of changes.
 */
export type Link = "recorded" | "claimed" | "inferred";

export type Change = {
  readonly revision: number;
  /** The request time in Unix milliseconds; undefined when none was recorded. */
  readonly atMs: number | undefined;
  /** The authenticated user; empty for a write that did not come through an API server. */
  readonly user: string;
  /** The authenticated user, if that one only impersonated `user`. */
  readonly impersonator?: string | undefined;
  /** The ID of the trace that the write belongs to. */
  readonly traceId?: string | undefined;
  /** The user and their program, `ada (kubectl)`, or the GitOps application and revision in place of the program. */
  readonly who: string;
  /** Only in a recording of another cluster: how `user` is known. */
  readonly authorFrom?: AuthorSource;
  /** Set if Flux or Argo CD made the change, and the caller may read the application. */
  readonly gitOps?: GitOpsOrigin | undefined;
  /** Set if Helm made the change: the chart and its version, as the object's label has them, such as `shop-1.2.0`. */
  readonly chart?: string;
  /** As the client named it: `kubectl set image`. */
  readonly command: string | undefined;
  /** Equal for the changes of one run of a command; 0 if unknown. */
  readonly commandId: number;
  /** `deployment/web`. */
  readonly object: string;
  readonly ref: ObjectRef;
  readonly type: ChangeType;
  readonly did: string;
  /** Nothing but counts and conditions changed. */
  readonly isReport: boolean;
  /** The paths of the changed fields of an update, or of a creation that `replaces` an object. */
  readonly fields: readonly string[];
  /** Only for a cause or a suspect that created an object again: the revision at which its predecessor was removed. */
  readonly replaces?: { readonly revision: number };
  /** The writer's stated reason; empty when it gave none. */
  readonly because: string;
  /** The change that caused this one, if it is kept and the caller may read it. */
  readonly cause: { readonly revision: number; readonly link: Link } | undefined;
  /** Only if they were asked for. */
  readonly before?: JsonObject | undefined;
  readonly after?: JsonObject | undefined;
};

export type ChangeOptions = {
  /** Include the object before and after the change. */
  readonly hasPatch?: boolean;
  /** The revision of an inferred cause. */
  readonly inferred?: number | undefined;
};

/** The most fields that a change lists. */
export const fieldsMax = 50;

export async function changeOf(reader: Reader, loaded: LoadedChange, options: ChangeOptions = {}): Promise<Change> {
  const { row, cause } = loaded;
  const versions = await reader.present(row.ref, loaded);
  const { text, isReport, fields: changed } = describeChange(versions.before, versions.after);
  const fields = row.type === "update" ? changed : [];
  const { gitOps, because, parent: stated, isEviction } = await attributionOf(reader, loaded);
  const tool = gitOps !== undefined ? describeOrigin(gitOps) : row.isByComponent ? "" : toolOf(cause);
  const chart = toolOf(cause) === "Helm" ? chartOf(versions.after ?? versions.before) : "";
  const user = row.user === "" ? "(store)" : row.user;
  const revision = stated ?? options.inferred;
  const { authorFrom } = cause;
  const mark = authorFrom === "managedFields" || authorFrom === "context" ? " (inferred)" : "";
  const link =
    stated === undefined || authorFrom !== undefined ? "inferred" : row.isByComponent ? "recorded" : "claimed";
  return {
    revision: row.revision,
    atMs: cause.at,
    user: row.user,
    impersonator: cause.impersonator,
    traceId: /^00-([0-9a-f]{32})-/.exec(cause.trace ?? "")?.[1],
    who: tool === "" || (mark !== "" && gitOps === undefined) ? user + mark : `${user} (${tool})`,
    ...(authorFrom !== undefined && { authorFrom }),
    gitOps,
    ...(chart !== "" && { chart }),
    command: cause.command,
    commandId: row.command,
    object: displayName(row.ref),
    ref: plainRef(row.ref),
    type: row.type,
    did: isEviction ? "evicted it" : text,
    // Anybody can write the annotations in which controllers count.
    isReport: isReport && (row.isByComponent || fields.every((path) => /^status\b/.test(path))),
    fields: fields.slice(0, fieldsMax),
    because,
    cause: revision === undefined ? undefined : { revision, link },
    ...(options.hasPatch === true ? tidy(versions, { hasStatus: row.type === "update" }) : {}),
  };
}

export function tidy({ before, after }: Versions, options: { readonly hasStatus: boolean }): Versions {
  return { before: before && withoutBookkeeping(before, options), after: after && withoutBookkeeping(after, options) };
}

/** Without the fields that the index keeps beside a reference. */
export function plainRef({ group, resource, namespace, name }: ObjectRef): ObjectRef {
  return { group, resource, namespace, name };
}

/** Charts from before Helm 3 use the second label. */
function chartOf(object: JsonObject | undefined): string {
  return textAt(object, "metadata", "labels", "helm.sh/chart") || textAt(object, "metadata", "labels", "chart");
}
