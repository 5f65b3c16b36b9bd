// What a restore cannot do by itself: the restored objects describe machines, disks and files that may be gone.
import { existsSync } from "node:fs";
import { type Node, type PersistentVolume, resources } from "@keelson/api";
import { readCatalog } from "@keelson/components/images";
import type { ApiClient } from "@keelson/control";
import { refused } from "../api/api-access.ts";
import { controlPlaneLabel, standbyLabel } from "../api/role-labels.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

/** One line names at most this many Nodes or claims. */
const namesMax = 10;

export type RestoredCluster = {
  readonly settings: Pick<MachineSettings, "name" | "address" | "cluster">;
  /** The machine was in no cluster, so it has nothing that a backup does not carry. */
  readonly isNewMachine: boolean;
  /** The machine was a standby, so no client knows its address. */
  readonly wasStandby?: boolean;
  readonly nodes: readonly Node[];
  readonly volumes: readonly PersistentVolume[];
  /** The names of the images that `keelson image load` had brought. */
  readonly loadedImages: readonly string[];
  /** Looks for a path on this machine. */
  readonly exists: (path: string) => boolean;
};

/** Throws AppError `machine.refused`, or that of a request which failed. */
export async function readLeftToDo(
  client: ApiClient,
  machine: Pick<RestoredCluster, "settings" | "isNewMachine" | "wasStandby">,
): Promise<readonly string[]> {
  const nodes = await client.list<Node>(resources.nodes, { withoutOwners: true });
  if (!nodes.ok) throw refused("the list of Nodes", nodes.status);
  const volumes = await client.list<PersistentVolume>(resources.persistentvolumes, { withoutOwners: true });
  if (!volumes.ok) throw refused("the list of PersistentVolumes", volumes.status);
  return leftToDo({
    ...machine,
    nodes: nodes.object.items,
    volumes: volumes.object.items,
    loadedImages: (await readCatalog(client)).flatMap(({ references }) => references),
    exists: existsSync,
  });
}

/** Returns one paragraph for each thing to do. Its further lines are commands to paste. Pure. */
export function leftToDo(cluster: RestoredCluster): readonly string[] {
  const others = cluster.nodes.filter((node) => node.metadata.name !== cluster.settings.name);
  return [...lostNodes(others), ...taints(cluster, others), ...localVolumes(cluster), ...ofNewMachine(cluster)];
}

function* lostNodes(others: readonly Node[]): Iterable<string> {
  const controlPlanes = namesOfNodes(others.filter(isControlPlane));
  const workers = namesOfNodes(others.filter((node) => !isControlPlane(node)));
  if (controlPlanes.length > 0)
    yield [
      `These control planes are no longer members: ${listed(controlPlanes)}. Join each again, or remove its Node:`,
      ...controlPlanes.slice(0, namesMax).map((name) => `keelson leave ${name}`),
    ].join("\n");
  // Their Ready condition is the backup's, so it says nothing yet.
  if (workers.length > 0)
    yield `These workers return by themselves if they still run: ${listed(workers)}. Remove each one that is lost, so that its pods start elsewhere:\nkeelson leave NAME`;
}

function* taints({ settings, nodes }: RestoredCluster, others: readonly Node[]): Iterable<string> {
  const own = nodes.find((node) => node.metadata.name === settings.name);
  if (own === undefined || !isTainted(own)) return;
  const untainted = namesOfNodes(others.filter((node) => isControlPlane(node) && !isTainted(node)));
  const reason =
    untainted.length > 0
      ? `, but ${listed(untainted)} had none`
      : ", so ordinary pods stay Pending until a worker is Ready";
  yield `This Node has the control-plane taint${reason}. To run them here:\nkubectl taint node ${settings.name} ${controlPlaneLabel}-`;
}

function* localVolumes({ settings, nodes, volumes, exists }: RestoredCluster): Iterable<string> {
  const own = nodes.find((node) => node.metadata.name === settings.name);
  const ownHost = own?.metadata.labels?.["kubernetes.io/hostname"] ?? settings.name;
  const claimsByHost = new Map<string, string[]>();
  for (const { spec } of volumes) {
    const path = spec?.local?.path ?? spec?.hostPath?.path;
    const host = (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [])
      .flatMap((term) => term.matchExpressions ?? [])
      .find(({ key, operator }) => key === "kubernetes.io/hostname" && operator === "In")?.values?.[0];
    if (path === undefined || host === undefined || spec?.claimRef === undefined) continue;
    if (host === ownHost && exists(path)) continue;
    claimsByHost.set(host, [...(claimsByHost.get(host) ?? []), `${spec.claimRef.namespace}/${spec.claimRef.name}`]);
  }
  const missingHere = claimsByHost.get(ownHost);
  if (missingHere !== undefined)
    yield `The data of these claims are not in the backup, and not on this machine: ${listed(missingHere)}. Move them to the paths of their PersistentVolumes. A pod waits for the directory of a local volume, but may find a hostPath volume empty.`;
  claimsByHost.delete(ownHost);
  const elsewhere = [...claimsByHost].map(([host, claims]) => `${listed(claims)} on ${host}`);
  if (elsewhere.length > 0)
    yield `The data of these claims are on the disks of other machines, and not in the backup: ${listed(elsewhere, "; ")}. Join a machine of that name that has the data. Only if its disk is lost for good, delete the claim and its pod, which then starts with an empty volume.`;
}

function* ofNewMachine({
  settings,
  isNewMachine,
  wasStandby = false,
  loadedImages,
}: RestoredCluster): Iterable<string> {
  if (!isNewMachine && !wasStandby) return;
  const { controlPlaneEndpoint, floatingIp } = settings.cluster;
  if (controlPlaneEndpoint !== undefined) yield `Make ${controlPlaneEndpoint} lead to ${settings.address}.`;
  else if (floatingIp === undefined) yield `Kubeconfig files stay valid, if their server is ${settings.address}.`;
  if (isNewMachine && loadedImages.length > 0)
    yield `Loaded images are not in the backup: ${listed(loadedImages)}. Load them again:\nkeelson image load FILE`;
}

function isControlPlane({ metadata }: Node): boolean {
  return [controlPlaneLabel, standbyLabel].some((label) => metadata.labels?.[label] !== undefined);
}

function isTainted({ spec }: Node): boolean {
  return spec?.taints?.some(({ key, effect }) => key === controlPlaneLabel && effect === "NoSchedule") === true;
}

function namesOfNodes(nodes: readonly Node[]): readonly string[] {
  return nodes.map(({ metadata }) => metadata.name ?? "");
}

function listed(names: readonly string[], separator = ", "): string {
  const more = names.length - namesMax;
  return names.slice(0, namesMax).join(separator) + (more > 0 ? ` and ${more} more` : "");
}
