// Finds the open TCP connections that have one end on a lost node, in the output of `conntrack -L -p tcp`.
import { parseCidr } from "@keelson/api";
import { ipToNumber, must, parseIp } from "@keelson/base";
import type { TcpChallenge, TcpEnd } from "@keelson/ports";
import { readAddress } from "../services/addresses.ts";

/** Where the pods and endpoints of a node are. */
export type NodePlaces = {
  /** Every connection from or to these prefixes is a pod's. */
  readonly podCidrs: readonly string[];
  /** The node's own addresses. Only connections through a Service or to an endpoint count, so SSH or NFS do not. */
  readonly addresses: readonly string[];
  /** The endpoints on those addresses. */
  readonly endpoints: readonly TcpEnd[];
};

/** A connection as one of its sockets sees it. With NAT, its `peer` is not the other socket's `own`. */
export type TcpSocket = { readonly role: "client" | "server"; readonly own: TcpEnd; readonly peer: TcpEnd };

export type LostConnection = { readonly survivor: TcpSocket; readonly lost: TcpSocket };

const tuple = String.raw`src=(\S+) dst=(\S+) sport=(\d+) dport=(\d+)`;
/** In the two later states, one side has finished sending and may still wait for the other. */
const entryPattern = new RegExp(` (?:ESTABLISHED|FIN_WAIT|CLOSE_WAIT) ${tuple} .*?${tuple}`, "g");

/** Yields each connection with the key of its node in `nodes`. */
export function* lostConnectionsIn<Key>(
  listing: string,
  nodes: ReadonlyMap<Key, NodePlaces>,
): Generator<readonly [Key, LostConnection]> {
  const places = new PlaceIndex(nodes);
  for (const fields of listing.matchAll(entryPattern)) {
    const client = readSocket("client", fields.slice(1, 5));
    const server = readSocket("server", fields.slice(5));
    if (client === undefined || server === undefined) continue;
    const serverNode = places.nodeOfServer(server.own, client.peer);
    const clientNode = places.nodeOfPod(client.own.address);
    if (serverNode !== undefined) yield [serverNode, { survivor: client, lost: server }];
    else if (clientNode !== undefined) yield [clientNode, { survivor: server, lost: client }];
  }
}

export function challengeOf({ role, own, peer }: TcpSocket): TcpChallenge {
  return { from: peer, to: own, receiver: role };
}

function readSocket(role: TcpSocket["role"], fields: readonly string[]): TcpSocket | undefined {
  const [source = "", destination = "", sourcePort, destinationPort] = fields;
  const own = readAddress(source)?.text;
  const peer = readAddress(destination)?.text;
  if (own === undefined || peer === undefined) return undefined;
  return {
    role,
    own: { address: own, port: Number(sourcePort) },
    peer: { address: peer, port: Number(destinationPort) },
  };
}

type PodRange<Key> = { readonly node: Key; readonly family: 4 | 6; readonly first: bigint; readonly last: bigint };

class PlaceIndex<Key> {
  readonly #podRanges: PodRange<Key>[] = [];
  /** By `ADDRESS`, and by `ADDRESS PORT` for an endpoint. */
  readonly #hosts = new Map<string, Key>();
  /** The addresses that have been looked up. A large table has few different ones. */
  readonly #pods = new Map<string, Key | undefined>();

  constructor(nodes: ReadonlyMap<Key, NodePlaces>) {
    for (const [node, { podCidrs, addresses, endpoints }] of nodes) {
      for (const range of podCidrs.flatMap((cidr) => parseCidr(cidr) ?? [])) this.#podRanges.push({ ...range, node });
      for (const address of addresses) this.#hosts.set(`${readAddress(address)?.text}`, node);
      for (const { address, port } of endpoints) this.#hosts.set(`${readAddress(address)?.text} ${port}`, node);
    }
  }

  nodeOfServer({ address, port }: TcpEnd, dialed: TcpEnd): Key | undefined {
    const isThroughService = dialed.address !== address;
    return this.nodeOfPod(address) ?? this.#hosts.get(isThroughService ? address : `${address} ${port}`);
  }

  nodeOfPod(address: string): Key | undefined {
    if (!this.#pods.has(address)) {
      const ip = must(parseIp(address), "a socket has an IP address");
      const family = ip.length === 4 ? 4 : 6;
      const number = ipToNumber(ip);
      const range = this.#podRanges.find((one) => one.family === family && one.first <= number && number <= one.last);
      this.#pods.set(address, range?.node);
    }
    return this.#pods.get(address);
  }
}
