// The writes of a GitOps controller: those of a sync, and the deletions that follow when an application is deleted. What an
// application manages is read from the inventory in its status.
import { type JsonObject, resourceId } from "@keelson/api";
import { AppError } from "@keelson/base";
import { inParallel } from "@keelson/control";
import type { Sync } from "../../change.ts";
import type { Caveat } from "../../report.ts";
import { readLive, subjectKey, type Write } from "../dry-runs.ts";
import { isBuiltIn } from "../snapshot.ts";
import { type Application, doubtsAbout, type GitOpsController } from "./application.ts";
import { argoCd } from "./argo-cd.ts";
import { fluxKustomizations, ownerLabels } from "./flux.ts";
import { fluxHelmReleases } from "./helm-release.ts";
import type { Existing } from "./lists.ts";
import {
  caveatAbout,
  isDeletion,
  labelOf,
  servedType,
  subjectsOf,
  type ToolCluster,
  type ToolWrites,
  tryRemovals,
} from "./tool.ts";

const syncing = { argocd: argoCd, flux: fluxKustomizations } as const;
const controllers: readonly GitOpsController[] = [argoCd, fluxKustomizations, fluxHelmReleases];

/** Returns the writes of a sync. Throws AppError `plan.invalid` if the application cannot be read or deploys elsewhere. */
export async function syncWrites(cluster: ToolCluster, sync: Sync): Promise<ToolWrites> {
  const controller = syncing[sync.tool];
  const { namespace, name } = sync.application;
  const described = `the ${controller.kind} "${name}" in the namespace "${namespace}"`;
  const [subject] = subjectsOf(cluster.discovery, [{ ...controller, namespace, name }]);
  const read = subject && (await readLive(cluster.send, subject));
  if (read?.forbidden !== undefined) throw new AppError("plan.unlisted", `you may not read ${described}`);
  if (sync.tool === "flux" && read !== undefined && (read.live ?? read.refusal) === undefined)
    return firstSync(cluster, sync);
  if (read?.live === undefined)
    throw new AppError(
      "plan.invalid",
      read?.refusal?.message ?? `${described} does not exist; name it as NAMESPACE/NAME`,
    );
  const application = { namespace, name, object: read.live as JsonObject };
  if (controller.isRemote(application))
    throw new AppError("plan.invalid", `${described} deploys to another cluster; plan its files there, with --prune`);
  return controller.sync(cluster, application, sync);
}

/** A Kustomization that does not exist yet prunes nothing. If its objects have another one, its name is probably mistyped. */
async function firstSync(cluster: ToolCluster, sync: Sync): Promise<ToolWrites> {
  const { namespace, name } = sync.application;
  const { writes, caveats } = await fluxKustomizations.sync(cluster, { namespace, name, object: {} }, sync);
  const start = `The Kustomization "${name}" in the namespace "${namespace}" does not exist`;
  const owner = writes
    .map(({ type, live }) => (type.kind === "Namespace" ? "" : labelOf(live, ownerLabels.name)))
    .find(Boolean);
  if (owner !== undefined || sync.objects.length === 0)
    throw new AppError(
      "plan.invalid",
      `${start}${owner === undefined ? "" : `, and these objects belong to "${owner}"`}; name it as NAMESPACE/NAME`,
    );
  return { writes, caveats: [{ topic: "input", message: `${start}, so it is planned as a new one.` }, ...caveats] };
}

/** Adds, before the deletion of each application, those that its controller then makes. Applications may nest. */
export async function withCascades(cluster: ToolCluster, planned: ToolWrites): Promise<ToolWrites> {
  const writes: Write[] = [];
  const caveats: Caveat[] = [...planned.caveats];
  // An application can list itself, or its parent. Each object is visited once.
  const seen = new Set(planned.writes.filter(isDeletion).map(subjectKey));
  const visit = async (write: Write): Promise<void> => {
    const controller = controllers.find(({ group, kind }) => group === write.type.group && kind === write.type.kind);
    if (isDeletion(write) && write.live !== undefined) {
      const deleted = { ...write, live: write.live };
      const cascade = await (controller === undefined
        ? containedApplications(cluster, deleted)
        : cascadeOf(cluster, controller, deleted));
      caveats.push(...cascade.caveats);
      const unseen = cascade.writes.filter((one) => !seen.has(subjectKey(one)));
      for (const one of unseen) seen.add(subjectKey(one));
      for (const one of unseen) await visit({ ...one, isPruned: write.isPruned });
    }
    writes.push(write);
  };
  for (const write of planned.writes) await visit(write);
  return { writes, caveats };
}

/** Returns the deletions of the applications that go with their namespace, or with an owner such as an ApplicationSet. */
async function containedApplications(cluster: ToolCluster, write: Write & Existing): Promise<ToolWrites> {
  const isNamespace = resourceId(write.type) === "namespaces";
  if (!isNamespace && (isBuiltIn(write.type) || write.propagation === "Orphan")) return { writes: [], caveats: [] };
  const types = controllers.flatMap((controller) => servedType(cluster.discovery, controller) ?? []);
  const lists = await inParallel(types, (type) =>
    cluster.list(type, { namespace: isNamespace ? write.name : write.namespace }),
  );
  const isOwned = ({ live }: Existing): boolean =>
    (live.metadata.ownerReferences ?? []).some(({ uid }) => uid === write.live.metadata.uid);
  const { writes } = await tryRemovals(
    cluster,
    lists.flatMap((list = []) => list.filter((one) => isNamespace || isOwned(one))),
  );
  const isBlind = types.some(({ group }, at) => group === write.type.group && lists[at] === undefined);
  return {
    writes,
    caveats: caveatAbout(isBlind ? [write] : [], "You may not list the applications that may be deleted with", {
      topic: "incomplete",
    }),
  };
}

async function cascadeOf(cluster: ToolCluster, controller: GitOpsController, write: Existing): Promise<ToolWrites> {
  const stored: Application = { namespace: write.namespace, name: write.name, object: write.live as JsonObject };
  const application = (await controller.asUnderstood?.(cluster, stored)) ?? stored;
  if (!controller.cascades(application)) return { writes: [], caveats: [] };
  const { subjects, caveats } = controller.isRemote(application)
    ? { subjects: [], caveats: [] }
    : await controller.inventory(cluster, application);
  if (subjects.length === 0) {
    const start = `Its controller deletes what it has deployed, which is in another cluster or not in the status of`;
    return { writes: [], caveats: [...caveats, ...caveatAbout([write], start, { isUnknown: true })] };
  }
  const { writes, kept } = await tryRemovals(cluster, subjects, (live) => controller.outlives(live, application));
  return {
    writes,
    caveats: [
      ...caveats,
      ...doubtsAbout(kept, application),
      ...caveatAbout(kept, `The deletion of ${resourceId(write.type)}/${write.name} leaves behind`),
    ],
  };
}
