// Flux's HelmReleases: which Helm release one stands for, and which objects belong to that.
import { createHash } from "node:crypto";
import { resourceId, textAt } from "@keelson/api";
import { inParallel } from "@keelson/control";
import { inventories } from "@keelson/history";
import { about } from "../../findings/caveat-phrases.ts";
import { isBuiltIn, uncopiedResources } from "../snapshot.ts";
import type { Application, GitOpsController, Inventory } from "./application.ts";
import { fluxKustomizations, isSuspended } from "./flux.ts";
import { policyAnnotation, releaseAnnotations } from "./helm.ts";
import type { Existing } from "./lists.ts";
import { annotationOf, subjectsOf, type ToolCluster } from "./tool.ts";

/** The rules of Flux's HelmReleases. */
export const fluxHelmReleases: GitOpsController = {
  group: "helm.toolkit.fluxcd.io",
  kind: "HelmRelease",
  inventory,
  isRemote: fluxKustomizations.isRemote,
  cascades: ({ object }) => !isSuspended(object),
  // The CRDs of a chart's `crds` folder are in the inventory, but not in the release.
  outlives: (live) =>
    annotationOf(live, policyAnnotation) === "keep" || annotationOf(live, releaseAnnotations.name) === "",
};

/** Returns the name and namespace of the Helm release. Flux shortens a name that is beyond Helm's 53 characters. */
export function releaseOf({ namespace, name, object }: Application): {
  readonly release: string;
  readonly namespace: string;
} {
  const target = textAt(object, "spec", "targetNamespace");
  const whole = textAt(object, "spec", "releaseName") || (target === "" ? name : `${target}-${name}`);
  const hash = createHash("sha256").update(whole).digest("hex");
  return {
    release: whole.length > 53 ? `${whole.slice(0, 40)}-${hash.slice(0, 12)}` : whole,
    namespace: target || namespace,
  };
}

/** A HelmRelease has an inventory only since Flux 2.8. Without one, its objects are found by Helm's annotations. */
async function inventory({ discovery, list }: ToolCluster, application: Application): Promise<Inventory> {
  const entries = inventories.flux(application.object);
  if (entries.length > 0) return { subjects: subjectsOf(discovery, entries), caveats: [] };
  const { release, namespace } = releaseOf(application);
  // An object with an owner has only inherited the annotations.
  const isMember = ({ live }: Existing): boolean =>
    annotationOf(live, releaseAnnotations.name) === release &&
    annotationOf(live, releaseAnnotations.namespace) === namespace &&
    (live.metadata.ownerReferences ?? []).length === 0;
  const skipped = new Set(uncopiedResources.map(resourceId));
  const lists = await inParallel(
    discovery.resources.filter((type) => !skipped.has(resourceId(type))),
    async (type) => ({ type, objects: (await list(type)) ?? (await list(type, { namespace })) }),
  );
  const unlisted = lists.flatMap(({ type, objects }) => (objects === undefined ? type : []));
  const start = `The Helm release ${release} may lose objects that you may not list`;
  const holdsData = unlisted.some((type) => isBuiltIn(type) && type.kind === "PersistentVolumeClaim");
  // Few may list Secrets, and a pod that needs one has a caveat of its own.
  const isUnknown = unlisted.some((type) => resourceId(type) !== "secrets");
  return {
    subjects: lists
      .flatMap(({ objects = [] }) => objects.filter(isMember))
      .map(({ live: _live, ...subject }) => subject),
    caveats: about(unlisted.map(resourceId), holdsData ? "incomplete" : "unlisted", start).map((one) => ({
      ...one,
      isUnknown,
    })),
  };
}
