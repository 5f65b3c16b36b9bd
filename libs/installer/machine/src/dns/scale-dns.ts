// One pass of DNS scaling, which every control plane runs. It marks the chosen workers, and publishes each as an
// endpoint of kube-dns once it answers, so that workers need no right to write. The control planes' DNS servers probe
// these endpoints as they probe each other, and remove a lost one within seconds.
import { type EndpointSlice, ipFamily, keyOf, type Node, resources } from "@keelson/api";
import type { ApiClient, ApiOutcome } from "@keelson/control";
import type { NetProbe } from "@keelson/ports";
import { refused } from "../api/api-access.ts";
import { chooseWorkers, defaultScaling, dnsAnnotation, parseScaling } from "./worker-selection.ts";

export type ScalingWorld = {
  readonly client: ApiClient;
  readonly netProbe: NetProbe;
  readonly version: string;
  readonly port: number;
  /** If so, no worker is chosen. */
  readonly isDisabled: boolean;
};

export type ScalingOutcome = {
  /** Chosen workers that do not answer yet. */
  readonly silent: readonly string[];
  readonly warnings: readonly string[];
};

const namespace = "kube-system";
const workerLabel = "keelson.dev/dns-worker";
const probeTimeoutMs = 1_000;

/** Throws AppError if the API server rejects a request or does not answer. */
export async function scaleDns(world: ScalingWorld): Promise<ScalingOutcome> {
  const { client, netProbe, port } = world;
  const nodes = required(await client.list(resources.nodes, { withoutOwners: true, transform: usedFields })).items;
  const settings = await client.get(resources.configmaps, `${namespace}/kube-dns-autoscaler`);
  const scaling =
    !settings.ok && settings.status.code === 404 ? defaultScaling : parseScaling(required(settings).data ?? {});
  if (typeof scaling === "string" && !world.isDisabled)
    return { silent: [], warnings: [`DNS does not scale: in the ConfigMap kube-dns-autoscaler, ${scaling}`] };
  const chosen = world.isDisabled || typeof scaling === "string" ? [] : chooseWorkers(nodes, scaling, world.version);
  const cause = { why: `DNS needs ${chosen.length} of the workers in a cluster of ${nodes.length} nodes` };
  const wanted = chosen.flatMap((node) => sliceOf(node, port) ?? []);
  const slices = required(await client.list(resources.endpointslices, { namespace, labelSelector: workerLabel })).items;
  const isSame = (a: EndpointSlice, b: EndpointSlice): boolean =>
    keyOf(a) === keyOf(b) && addressOf(a) === addressOf(b);
  // The endpoint goes before its server does.
  for (const slice of slices.filter((one) => wanted.every((other) => !isSame(one, other))))
    tolerateRace(await client.delete(resources.endpointslices, keyOf(slice), { cause, uid: slice.metadata.uid }));
  for (const node of nodes) {
    const isChosen = chosen.includes(node);
    if (isChosen === (node.metadata.annotations?.[dnsAnnotation] !== undefined)) continue;
    const patch = { metadata: { annotations: { [dnsAnnotation]: isChosen ? "true" : null } } };
    tolerateRace(await client.patch(resources.nodes, keyOf(node), patch, { type: "merge", cause }));
  }
  const silent: string[] = [];
  for (const slice of wanted.filter((one) => slices.every((other) => !isSame(one, other)))) {
    const host = slice.addressType === "IPv6" ? `[${addressOf(slice)}]` : addressOf(slice);
    if ((await netProbe.probe(`${host}:${port}`, probeTimeoutMs)) !== "accepted")
      silent.push(slice.endpoints[0]?.nodeName ?? "");
    else tolerateRace(await client.create(resources.endpointslices, slice, { cause }));
  }
  return { silent, warnings: [] };
}

/** At the node's primary address. */
function sliceOf({ metadata: { name = "", uid = "" }, status }: Node, port: number): EndpointSlice | undefined {
  const address = status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
  if (address === undefined) return undefined;
  const labels = { "kubernetes.io/service-name": "kube-dns", "endpointslice.kubernetes.io/managed-by": "keelson" };
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { namespace, name: `kube-dns-${uid}`, labels: { ...labels, [workerLabel]: "true" } },
    addressType: ipFamily(address) === 6 ? "IPv6" : "IPv4",
    endpoints: [
      { addresses: [address], nodeName: name, conditions: { ready: true, serving: true, terminating: false } },
    ],
    ports: [
      { name: "dns", protocol: "UDP", port },
      { name: "dns-tcp", protocol: "TCP", port },
    ],
  };
}

function addressOf({ endpoints }: EndpointSlice): string {
  return endpoints?.[0]?.addresses[0] ?? "";
}

function usedFields({ metadata, spec, status }: Node): Node {
  return { metadata, spec, status: { ...status, images: [] } };
}

function required<T>(outcome: ApiOutcome<T>): T {
  if (outcome.ok) return outcome.object;
  throw refused("a request of DNS scaling", outcome.status);
}

/** Another control plane may have been faster. */
function tolerateRace(outcome: ApiOutcome<unknown>): void {
  if (!outcome.ok && outcome.status.code !== 404 && outcome.status.code !== 409) required(outcome);
}
