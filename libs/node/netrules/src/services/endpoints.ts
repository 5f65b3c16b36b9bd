// Selects the endpoints that get new connections: the ready ones or, if there are none, the terminating ones that are
// still serving. Of those, the ones on unreachable nodes are left out, unless no other remains. Slices may give the same port name different numbers.
import { type EndpointSlice, specialRangeOf } from "@keelson/api";
import type { AvoidedNodes } from "@keelson/reachability";
import { readAddress, type Family } from "./addresses.ts";
import type { Protocol } from "./protocol.ts";

/** The node that rules are made for. */
export type ThisNode = {
  readonly name: string;
  readonly zone: string | undefined;
  readonly addresses?: readonly string[];
  /** The nodes that it cannot reach. */
  readonly avoided?: AvoidedNodes;
};

export type Endpoint = { readonly address: string; readonly port: number };

type Candidate = Endpoint & {
  readonly isReady: boolean;
  readonly nodeName: string | undefined;
  readonly zones: readonly string[];
  readonly nodes: readonly string[];
};

type Wanted = {
  readonly family: Family;
  readonly portName: string;
  readonly protocol: Protocol;
  readonly node: ThisNode;
};

/** In a stable order, each once. */
export function chooseEndpoints(
  slices: readonly EndpointSlice[],
  wanted: Wanted,
): { readonly everywhere: readonly Endpoint[]; readonly here: readonly Endpoint[]; readonly isDrainingHere?: true } {
  const candidates = [...candidatesOf(slices, wanted).values()].sort(byAddress);
  const { node } = wanted;
  const here = usable(candidates.filter(({ nodeName }) => nodeName === node.name));
  // Unreachable nodes go first, so that a zone whose endpoints are all lost falls back to the other zones.
  const reachable = node.avoided?.without(usable(candidates)) ?? usable(candidates);
  return {
    everywhere: near(reachable, node).map(plain),
    here: here.map(plain),
    ...(here[0]?.isReady === false && { isDrainingHere: true }),
  };
}

function candidatesOf(slices: readonly EndpointSlice[], wanted: Wanted): ReadonlyMap<string, Candidate> {
  const found = new Map<string, Candidate>();
  for (const slice of slices) {
    if (slice.addressType !== `IPv${wanted.family}`) continue;
    for (const { name = "", port, protocol = "TCP" } of slice.ports ?? []) {
      if (name !== wanted.portName || protocol !== wanted.protocol || !isPort(port)) continue;
      for (const { addresses, conditions, hints, nodeName } of slice.endpoints ?? []) {
        const address = readAddress(addresses[0] ?? "");
        const isReady = conditions?.ready !== false;
        if (!isReady && !(conditions?.serving !== false && conditions?.terminating === true)) continue;
        if (address?.family !== wanted.family || !isUsable(address.text)) continue;
        // An endpoint that moves between slices is in both for a moment.
        const id = `${address.text} ${port}`;
        if (found.get(id)?.isReady === true) continue;
        const zones = hints?.forZones?.map((zone) => zone.name) ?? [];
        const nodes = hints?.forNodes?.map((node) => node.name) ?? [];
        found.set(id, { address: address.text, port, isReady, nodeName, zones, nodes });
      }
    }
  }
  return found;
}

/** Loopback endpoints occur in single-host clusters; elsewhere the API server rejects them. */
function isUsable(address: string): boolean {
  const range = specialRangeOf(address);
  return range === undefined || range === "loopback";
}

/**
 * Topology-aware routing: the endpoints hinted for this node or, failing that, for its zone. A kind of hint counts only
 * if every ready endpoint has it and at least one matches.
 */
function near(candidates: readonly Candidate[], { name, zone }: ThisNode): readonly Candidate[] {
  const ready = candidates.filter(({ isReady }) => isReady);
  for (const [kind, own] of [
    ["nodes", name],
    ["zones", zone],
  ] as const) {
    if (own === undefined || ready.some((candidate) => candidate[kind].length === 0)) continue;
    const ours = ready.filter((candidate) => candidate[kind].includes(own));
    if (ours.length > 0) return ours;
  }
  return candidates;
}

function usable(candidates: readonly Candidate[]): readonly Candidate[] {
  const ready = candidates.filter(({ isReady }) => isReady);
  return ready.length > 0 ? ready : candidates;
}

function plain({ address, port }: Candidate): Endpoint {
  return { address, port };
}

function byAddress(a: Endpoint, b: Endpoint): number {
  return a.address === b.address ? a.port - b.port : a.address < b.address ? -1 : 1;
}

export function isPort(port: number | undefined): port is number {
  return port !== undefined && Number.isInteger(port) && port > 0 && port < 65_536;
}
