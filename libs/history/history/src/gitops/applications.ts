// The GitOps applications that the history knows: what each one manages, and which one manages an object.
import { type ObjectRef, resourceName } from "@keelson/findings/object-ref";
import { gitOpsApplicationsMax } from "../limits.ts";
import { keyOfRef, refOfKind } from "../object-keys.ts";
import type { Found, Reader } from "../reader.ts";
import { argoApplications } from "./argo-cd.ts";
import { helmReleases, kustomizations } from "./flux.ts";
import type { GitOpsApplication, GitOpsTool } from "./tool.ts";

export const gitOpsTools: readonly GitOpsTool[] = [kustomizations, helmReleases, argoApplications];

/** These read the inventory in the status of an application. Flux's Kustomizations and HelmReleases have the same. */
export const inventories = { argocd: argoApplications.inventory, flux: kustomizations.inventory } as const;

/** The objects that a Kustomization, HelmRelease or Application lists as its own; none for any other object. */
export function inventoryOf(reader: Reader, { ref, object }: Found): readonly ObjectRef[] {
  const tool = gitOpsTools.find(({ resource }) => resourceName(resource) === resourceName(ref));
  return (tool?.inventory(object) ?? []).flatMap(({ group, kind, namespace, name }) => {
    const served = reader.kinds.all.find((one) => one.group === group && one.kind === kind);
    return served === undefined ? [] : [refOfKind(served, namespace, name)];
  });
}

/**
 * The application that manages an object in the reader's view, and what it last applied. The object's labels name it,
 * and its inventory confirms that. Undefined also if the caller may not read the application.
 */
export async function applicationOf(reader: Reader, target: Found): Promise<GitOpsApplication | undefined> {
  const key = keyOfRef(target.ref);
  for (const tool of gitOpsTools) {
    for await (const application of candidatesOf(reader, tool, target)) {
      const inventory = inventoryOf(reader, application);
      // HelmReleases have an inventory only since Flux 2.8.
      const isListed =
        inventory.some((ref) => keyOfRef(ref) === key) || (tool === helmReleases && inventory.length === 0);
      if (isListed)
        return { tool: tool.tool, application: application.ref, ...(await tool.source(reader, application)) };
    }
  }
  return undefined;
}

/** Tracking by Argo CD does not say in which namespace the controller runs. It is usually `argocd`. */
async function* candidatesOf(reader: Reader, tool: GitOpsTool, target: Found): AsyncGenerator<Found, void> {
  if (!reader.kinds.all.some((kind) => resourceName(kind) === resourceName(tool.resource))) return;
  for (const ref of tool.candidates(target, ["argocd"])) {
    const object = await reader.get(ref);
    if (object !== undefined) yield { ref, object };
  }
  const names = tool.candidates(target, [""]).flatMap(({ namespace, name }) => (namespace === "" ? [name] : []));
  if (names.length === 0) return;
  const all = await reader.list({ ...tool.resource, namespace: "", name: "" }, gitOpsApplicationsMax);
  yield* all.filter(({ ref }) => names.includes(ref.name));
}
