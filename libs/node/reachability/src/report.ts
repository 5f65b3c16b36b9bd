// What a node's proxy tells the other programs of its machine about the nodes that it cannot reach, and the one rule by
// which all of them avoid endpoints.
import { canonicalAddress } from "@keelson/api";

/** The route of the report on the proxy's metrics port. With `?after=VERSION`, the reply waits for another version. */
export const reportPath = "/reachability";
/** The longest time that such a reply waits. */
export const reportWaitMs = 30_000;
/** The route on the health port that lists the nodes which the proxy misses, one on each line. */
export const missedNodesPath = "/missed-nodes";

/** The reasons of the Events that a proxy records on the Node of another. */
export const unreachableReason = "NodeUnreachable";
export const reachableReason = "NodeReachable";
/** The first is repeated at this interval while it holds, since Events expire. The message of both begins with "Node NAME", of the proxy. */
export const unreachableEventRepeatMs = 5 * 60_000;

/** A node whose verdict is not `reachable`. */
export type ReportedNode = {
  readonly name: string;
  readonly verdict: "unreachable" | "unknown";
  /** The node's own addresses, without those that a node which is not avoided has too. */
  readonly addresses: readonly string[];
  /** True if people should be told: the cluster takes the node for ready, it is not back yet, and this proxy's turn to say so has come. */
  readonly isAnnounced: boolean;
  /** True unless the other nodes that were asked all miss it too. Only this node's link to it may be broken. */
  readonly isUnconfirmed?: boolean;
};

export type Report = {
  readonly version: string;
  readonly nodes: readonly ReportedNode[];
  /** The long silent nodes of which this one is a witness, for its kubelet to report. Absent if the proxy does not probe. */
  readonly witnessed?: readonly string[];
  /** Why the proxy cannot probe any node, if it cannot. */
  readonly problem?: string;
};

/** Returns undefined for any other JSON value. Nodes with a verdict of a later release are left out. */
export function readReport(value: unknown): Report | undefined {
  const { version, nodes, witnessed, problem } = (value ?? {}) as Partial<Report>;
  if (typeof version !== "string" || !Array.isArray(nodes)) return undefined;
  return {
    version,
    nodes: nodes.filter(isReportedNode),
    ...(Array.isArray(witnessed) && { witnessed: witnessed.filter((name) => typeof name === "string") }),
    ...(typeof problem === "string" && { problem }),
  };
}

function isReportedNode(value: unknown): value is ReportedNode {
  const { name, verdict, addresses } = (value ?? {}) as Partial<ReportedNode>;
  const hasAddresses = Array.isArray(addresses) && addresses.every((address) => typeof address === "string");
  return typeof name === "string" && hasAddresses && (verdict === "unreachable" || verdict === "unknown");
}

/** Where an endpoint is. One of a process outside the pod network may have no `nodeName`. */
export type EndpointPlace = { readonly address: string; readonly nodeName?: string | undefined };

/** The nodes to which no new connections should go. */
export class AvoidedNodes {
  static readonly none = new AvoidedNodes([]);

  readonly #unreachable: readonly ReportedNode[];
  readonly #names: ReadonlySet<string>;
  readonly #addresses: ReadonlySet<string>;

  constructor(nodes: readonly ReportedNode[]) {
    const unreachable = nodes.filter(({ verdict }) => verdict === "unreachable");
    this.#unreachable = unreachable;
    this.#names = new Set(unreachable.map(({ name }) => name));
    this.#addresses = new Set(unreachable.flatMap(({ addresses }) => addresses.map(canonicalAddress)));
  }

  /** Those that other nodes miss too. Use them for a choice on behalf of a client that may be on another node. */
  confirmed(): AvoidedNodes {
    return new AvoidedNodes(this.#unreachable.filter(({ isUnconfirmed }) => isUnconfirmed !== true));
  }

  get isEmpty(): boolean {
    return this.#names.size === 0;
  }

  hasNode(name: string): boolean {
    return this.#names.has(name);
  }

  /** The endpoints on other nodes. If there are none, all stay in use: this node may be the one that is wrong. */
  without<Endpoint extends EndpointPlace>(endpoints: readonly Endpoint[]): readonly Endpoint[] {
    if (this.isEmpty) return endpoints;
    const reachable = endpoints.filter((endpoint) => !this.#has(endpoint));
    return reachable.length > 0 ? reachable : endpoints;
  }

  #has({ address, nodeName = "" }: EndpointPlace): boolean {
    return nodeName === "" ? this.#addresses.has(canonicalAddress(address)) : this.#names.has(nodeName);
  }
}
