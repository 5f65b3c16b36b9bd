// The steps of a plan that go through the Kubernetes API, and what plans need to know of a Node.
import { type Node, resources } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { type ApiStep, disabledPartsOf, type MachineSettings, type NodeFacts } from "@keelson/lifecycle";
import { eventually, refused, retrying } from "../api/api-access.ts";
import { publishSettings } from "../api/join-objects.ts";
import { internalIps, isReady, machineAddressOf, readyCondition } from "../api/nodes.ts";
import { controlPlaneLabel, standbyLabel } from "../api/role-labels.ts";
import { grantAdmins } from "../credentials/grant-admins.ts";
import type { MachineFiles } from "../files.ts";
import { awaitProcesses } from "../host/service.ts";
import { notifyNodes } from "./survey.ts";
import { loadSettings } from "../settings/machine-settings.ts";

const ingressService = "kube-system/ingress";
/** A busy machine gets longer: see `Deadline`. */
const readyLimitMs = 180_000;

/** Calls `use` with a client that is closed afterwards. */
export type WithApi = <T>(use: (client: ApiClient) => Promise<T>) => Promise<T>;

export type ApiInputs = {
  /** Any API server of the cluster, with the most rights that this machine has. */
  readonly withCluster: WithApi;
  /** Through this machine's own load balancer, with the credentials on its disk. */
  readonly withOwn: WithApi;
  readonly publishJoinObjects?: (settings: MachineSettings) => Promise<void>;
};

export async function performApiStep(files: MachineFiles, inputs: ApiInputs, step: ApiStep): Promise<void> {
  const { withCluster, withOwn } = inputs;
  switch (step.kind) {
    case "await-api":
      await awaitProcesses(files, ({ kind }) => kind === "store" || kind === "apiserver");
      return awaitApi(withOwn);
    case "label-control-plane":
      return withOwn(async (client) => {
        await labelControlPlane(client, step.name, loadSettings(files.settings));
        await grantAdmins(client, files);
      });
    case "await-node-ready":
      // The Ready condition alone may be that of an earlier machine with this name.
      await awaitProcesses(files);
      return awaitNodeReady(withOwn, step.name, disabledPartsOf(loadSettings(files.settings)).includes("pod-network"));
    case "delete-node":
      return withCluster((client) => deleteNode(client, step.name));
    case "publish-settings":
      return withOwn(async (client) => {
        await publishSettings(client, step.settings.cluster);
        if (step.formerFloatingIp !== undefined) await removeExternalIp(client, step.formerFloatingIp);
      });
    case "publish-join-objects":
      return inputs.publishJoinObjects?.(step.settings);
    case "notify-nodes":
      return notifyNodes(files, await withOwn(nodeAddresses));
  }
}

/** Throws AppError `machine.not-ready`. */
async function awaitApi(withApi: WithApi): Promise<void> {
  await eventually("answer of the API server", readyLimitMs, () =>
    withApi(async (client) => ((await client.get(resources.namespaces, "kube-system")).ok ? true : undefined)),
  );
}

/** A kubelet may not give its own Node this role. */
export async function labelControlPlane(
  client: ApiClient,
  name: string,
  { isStandby }: Pick<MachineSettings, "isStandby"> = {},
): Promise<void> {
  const label = isStandby === true ? standbyLabel : controlPlaneLabel;
  const patch = { metadata: { labels: { [controlPlaneLabel]: null, [standbyLabel]: null, [label]: "" } } };
  await eventually(`Node ${name}`, readyLimitMs, async () => {
    const labelled = await client.patch<Node>(resources.nodes, name, patch, { type: "merge" });
    if (labelled.ok) return true;
    throw refused(`to label Node ${name}`, labelled.status);
  });
}

/** `hasNetworkAddOn`: the user installs the pod network afterwards, so a node that only lacks that counts as ready. */
async function awaitNodeReady(withApi: WithApi, name: string, hasNetworkAddOn: boolean): Promise<void> {
  await eventually(`Ready condition of Node ${name}`, readyLimitMs, async () => {
    const found = await withApi((client) => client.get(resources.nodes, name));
    if (!found.ok) throw refused(`Node ${name}`, found.status);
    const ready = readyCondition(found.object);
    if (ready?.status === "True") return true;
    if (hasNetworkAddOn && ready?.message?.startsWith("container runtime network not ready") === true) return true;
    throw new AppError("machine.not-ready", ready?.message ?? "its kubelet has not reported yet");
  });
}

export async function findNode(client: ApiClient, name: string): Promise<NodeFacts | undefined> {
  const found = await client.get(resources.nodes, name);
  if (found.ok)
    return {
      address: machineAddressOf(found.object),
      isReady: isReady(found.object),
      isControlPlane: [controlPlaneLabel, standbyLabel].some(
        (label) => found.object.metadata?.labels?.[label] !== undefined,
      ),
    };
  if (found.status.code !== 404) throw refused(`Node ${name}`, found.status);
  return undefined;
}

async function deleteNode(client: ApiClient, name: string): Promise<void> {
  const node = await client.get(resources.nodes, name);
  if (!node.ok && node.status.code === 404) return;
  if (!node.ok) throw refused(`Node ${name}`, node.status);
  // Every attempt names the same UID, because a replacement may register between two of them.
  await retrying(async () => {
    const deleted = await client.delete(resources.nodes, name, { uid: node.object.metadata.uid });
    if (!deleted.ok && deleted.status.code === 409) return;
    if (!deleted.ok && deleted.status.code !== 404) throw refused(`to delete Node ${name}`, deleted.status);
    // Or pods could not reach ports 80 and 443 of the next host with this address. It is no reason to fail.
    for (const address of internalIps(node.object)) await removeExternalIp(client, address);
  });
}

async function removeExternalIp(client: ApiClient, address: string): Promise<void> {
  const ingress = await client.get(resources.services, ingressService);
  const index = ingress.ok ? (ingress.object.spec?.externalIPs?.indexOf(address) ?? -1) : -1;
  if (index < 0) return;
  const path = `/spec/externalIPs/${index}`;
  const patch = [
    { op: "test", path, value: address },
    { op: "remove", path },
  ];
  await client.patch(resources.services, ingressService, patch, { type: "json" });
}

export async function nodeDeletionProblem(client: ApiClient, name: string): Promise<string | undefined> {
  try {
    const tried = await client.delete(resources.nodes, name, { dryRun: true });
    return tried.ok || tried.status.code === 404 ? undefined : tried.status.message;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return messageOf(error);
  }
}

async function nodeAddresses(client: ApiClient): Promise<readonly string[]> {
  const nodes = await client.list(resources.nodes, { withoutOwners: true });
  if (!nodes.ok) throw refused("the list of Nodes", nodes.status);
  return nodes.object.items.flatMap((node) => machineAddressOf(node) ?? []);
}
