// Flux's Kustomizations and HelmReleases. Before it applies, each controller sets the condition Reconciling and
// `status.lastAttemptedRevision`. `lastAppliedRevision` and the inventory still describe the previous run then.
import { conditionOf, isTerminating, type JsonObject, listAt, objectAt, textAt } from "@keelson/api";
import type { ResourceRef } from "@keelson/findings/object-ref";
import type { Found, Reader } from "../reader.ts";
import { type GitOpsSource, type GitOpsTool, isCommit, type Listed, withoutCredentials } from "./tool.ts";

export const kustomizations: GitOpsTool = {
  ...fluxTool({ group: "kustomize.toolkit.fluxcd.io", resource: "kustomizations" }),
  applying: async ({ reader, application, change }) => {
    const { object } = application;
    if (progressOf(object) === undefined) return {};
    const revision = textAt(object, "status", "lastAttemptedRevision");
    const source = await kustomizationSource(reader.at(change.row.revision), application, revision);
    return { ...source, isReapplied: revision !== "" && revision === textAt(object, "status", "lastAppliedRevision") };
  },
  source: (reader, found) => kustomizationSource(reader, found, textAt(found.object, "status", "lastAppliedRevision")),
};

export const helmReleases: GitOpsTool = {
  ...fluxTool({ group: "helm.toolkit.fluxcd.io", resource: "helmreleases" }),
  applying: ({ application: { object } }) => {
    // A rollback or a correction of drift applies an earlier release than the one last attempted.
    if (!/^Running '(?:install|upgrade)' action/.test(progressOf(object) ?? "")) return Promise.resolve({});
    const [attempted, observed] = ["lastAttemptedGeneration", "observedGeneration"].map((name) =>
      textAt(object, "status", name),
    );
    const isNewSpec = attempted !== observed && attempted === textAt(object, "metadata", "generation");
    return Promise.resolve({ revision: textAt(object, "status", "lastAttemptedRevision") || undefined, isNewSpec });
  },
  source: (_, { object }) =>
    Promise.resolve({ revision: textAt(listAt(object, "status", "history")[0], "chartVersion") || undefined }),
};

function fluxTool(resource: ResourceRef): Omit<GitOpsTool, "applying" | "source"> {
  return {
    tool: "flux",
    resource,
    candidates: ({ object }) => {
      const label = (key: string): string => textAt(object, "metadata", "labels", `${resource.group}/${key}`);
      const [namespace, name] = [label("namespace"), label("name")];
      return namespace === "" || name === "" ? [] : [{ ...resource, namespace, name }];
    },
    isReport: ({ row }) => row.isStatus,
    inventory: (object) =>
      listAt(object, "status", "inventory", "entries").flatMap((entry) => parseId(textAt(entry, "id"))),
  };
}

/** The message of the run that is under way; undefined if there is none. A failed run keeps the condition, for a retry. */
function progressOf(object: JsonObject): string | undefined {
  const condition = conditionOf(object, "Reconciling");
  const isRunning = textAt(condition, "status") === "True" && textAt(condition, "reason") !== "ProgressingWithRetry";
  return isRunning && !isTerminating(object) ? textAt(condition, "message") : undefined;
}

const sourceResources: ReadonlyMap<string, string> = new Map([
  ["GitRepository", "gitrepositories"],
  ["OCIRepository", "ocirepositories"],
]);

/** A revision is `REF@ALGORITHM:DIGEST`, or only the second part. The digest of an image or a bucket is no commit. */
async function kustomizationSource(reader: Reader, { ref, object }: Found, revision: string): Promise<GitOpsSource> {
  const sourceRef = objectAt(object, "spec", "sourceRef");
  const kind = textAt(sourceRef, "kind");
  const resource = sourceResources.get(kind);
  const [namespace, name] = [textAt(sourceRef, "namespace") || ref.namespace, textAt(sourceRef, "name")];
  const source =
    resource === undefined
      ? undefined
      : await reader.get({ group: "source.toolkit.fluxcd.io", resource, namespace, name });
  const digest = revision.slice(revision.lastIndexOf(":") + 1);
  return {
    revision: revision || undefined,
    commit: kind === "GitRepository" && isCommit(digest) ? digest : undefined,
    repository: withoutCredentials(textAt(source, "spec", "url")),
    path: textAt(object, "spec", "path") || undefined,
  };
}

/** `NAMESPACE_NAME_GROUP_KIND`. A colon in the name of a role or a binding is written as two underscores. */
function parseId(id: string): readonly Listed[] {
  const [, namespace = "", name, group = "", kind = ""] = /^([^_]*)_(.+)_([^_]*)_([^_]+)$/.exec(id) ?? [];
  return name === undefined ? [] : [{ namespace, name: name.replaceAll("__", ":"), group, kind }];
}
