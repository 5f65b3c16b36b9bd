// Decides who is answered: this host, the cluster's nodes and pods, and the ranges of the flags. Anybody else could list the
// cluster's Services, and use the server as an open resolver.
//
// Most pods are known by their node's pod CIDR. A network plug-in with address pools of its own ignores those, so pods are watched
// too, but only once a query has come from an address that nothing else explains.
import {
  addressToNumber,
  canonicalAddress,
  type CidrRange,
  ipFamily,
  type Node,
  otherAddressesAnnotation,
  parseCidr,
  type Pod,
  resources,
  sourceAddressesOf,
} from "@keelson/api";
import type { Informer, Informers } from "@keelson/control";
import type { Clock, Logger, Scope } from "@keelson/ports";
import { heldClientsMax, holdMs, refusalLogEveryMs, verdictMs, verdictsMax } from "./limits.ts";

export type ClientsWorld = {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly scope: Scope;
  readonly informers: Informers;
  /** Informers that may read pods; called at most once. They are started already. */
  readonly podInformers: () => Informers;
  /** The addresses of this host, with or without prefix lengths. */
  readonly ownAddresses: () => readonly string[];
};

type Held = { readonly address: string; readonly finish: (isAllowed: boolean) => void };

const loopback = ["127.0.0.0/8", "::1/128"];

export class Clients {
  readonly #world: ClientsWorld;
  readonly #ranges: readonly CidrRange[];
  readonly #nodes: Informer<Node>;
  #pods: Informer<Pod> | undefined;
  /** These two are computed when they are first needed after a change. */
  #nodeRanges: readonly CidrRange[] | undefined;
  #ownAddresses: ReadonlySet<string> | undefined;
  /** By the address as the socket gives it, so that most queries cost one look-up. */
  readonly #verdicts = new Map<string, boolean>();
  #verdictsEndMs = 0;
  readonly #held = new Set<Held>();
  #loggedMs = Number.NEGATIVE_INFINITY;

  /** `cidrs` are allowed whatever the cluster holds. */
  constructor(world: ClientsWorld, cidrs: readonly string[]) {
    this.#world = world;
    this.#ranges = rangesOf([...loopback, ...cidrs]);
    const options = { transform: usedFieldsOfNode, indexes: { address: sourceAddressesOf } };
    this.#nodes = world.informers.of<Node>(resources.nodes, options);
    this.#nodes.onChange(({ object, previous }) => {
      if (String(placesOf(object)) === String(placesOf(previous))) return;
      this.#nodeRanges = undefined;
      this.#reconsider();
    });
    world.scope.onStop(() => this.#held.forEach(({ finish }) => finish(false)));
  }

  allows(address: string): boolean {
    const nowMs = this.#world.clock.monoMs();
    if (nowMs >= this.#verdictsEndMs) {
      // Nothing reports a change of the host's addresses.
      this.#ownAddresses = undefined;
      this.#verdicts.clear();
      this.#verdictsEndMs = nowMs + verdictMs;
    }
    const known = this.#verdicts.get(address);
    if (known !== undefined) return known;
    const verdict = this.#decide(canonicalAddress(address));
    if (this.#verdicts.size < verdictsMax) this.#verdicts.set(address, verdict);
    return verdict;
  }

  /**
   * For an address that is not allowed now: whether it becomes so within a moment. A new pod or node may ask before the API
   * has shown its address, and a resolver that gets no answer waits five seconds.
   */
  async allowsSoon(address: string): Promise<boolean> {
    const { clock, scope } = this.#world;
    if (scope.stopped || this.#held.size >= heldClientsMax) return false;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const held = { address, finish: resolve };
    const timer = clock.after(holdMs, () => resolve(false));
    this.#held.add(held);
    this.#pods ??= this.#followPods();
    const isAllowed = await promise;
    timer.cancel();
    this.#held.delete(held);
    if (!isAllowed) this.#logRefusal(address);
    return isAllowed;
  }

  #decide(address: string): boolean {
    if (isWithin(address, this.#ranges) || this.#nodes.by("address", address).length > 0) return true;
    if (this.#pods !== undefined && this.#pods.by("address", address).length > 0) return true;
    this.#ownAddresses ??= new Set(this.#world.ownAddresses().map((one) => canonicalAddress(one.replace(/\/.*/, ""))));
    this.#nodeRanges ??= rangesOf(this.#nodes.list().flatMap(podCidrsOf));
    return this.#ownAddresses.has(address) || isWithin(address, this.#nodeRanges);
  }

  #followPods(): Informer<Pod> {
    const options = { transform: usedFieldsOfPod, indexes: { address: addressesOfPod } };
    const pods = this.#world.podInformers().of<Pod>(resources.pods, options);
    pods.onChange(({ object, previous }) => {
      if (String(addressesOfPod(object)) !== String(addressesOfPod(previous))) this.#reconsider();
    });
    return pods;
  }

  #reconsider(): void {
    this.#verdicts.clear();
    for (const { address, finish } of this.#held) if (this.allows(address)) finish(true);
  }

  #logRefusal(address: string): void {
    const { clock, logger } = this.#world;
    if (clock.monoMs() - this.#loggedMs < refusalLogEveryMs) return;
    this.#loggedMs = clock.monoMs();
    logger.log("warn", "ignoring queries from an address of no node or pod; --allow-from admits others", { address });
  }
}

function rangesOf(cidrs: readonly string[]): readonly CidrRange[] {
  return cidrs.flatMap((cidr) => parseCidr(cidr) ?? []);
}

function isWithin(address: string, ranges: readonly CidrRange[]): boolean {
  const family = ipFamily(address);
  if (family === undefined) return false;
  const value = addressToNumber(address);
  return ranges.some((range) => range.family === family && range.first <= value && value <= range.last);
}

function podCidrsOf({ spec }: Node): readonly string[] {
  return spec?.podCIDRs ?? (spec?.podCIDR === undefined ? [] : [spec.podCIDR]);
}

function placesOf(node: Node | undefined): readonly string[] {
  return node === undefined ? [] : [...sourceAddressesOf(node), ...podCidrsOf(node)];
}

/** A finished pod keeps its addresses in its status, although they are free. */
function addressesOfPod(pod: Pod | undefined): readonly string[] {
  const { phase, podIPs = [] } = pod?.status ?? {};
  return phase === "Succeeded" || phase === "Failed" ? [] : podIPs.map(({ ip }) => canonicalAddress(ip));
}

function usedFieldsOfNode({ metadata: { name, uid, resourceVersion, annotations }, spec, status }: Node): Node {
  const others = annotations?.[otherAddressesAnnotation];
  return {
    metadata: {
      name,
      uid,
      resourceVersion,
      annotations: others === undefined ? undefined : { [otherAddressesAnnotation]: others },
    },
    spec: { podCIDR: spec?.podCIDR, podCIDRs: spec?.podCIDRs },
    status: { addresses: status?.addresses },
  };
}

function usedFieldsOfPod({ metadata: { name, namespace, uid, resourceVersion }, status }: Pod): Pod {
  return {
    metadata: { name, namespace, uid, resourceVersion },
    status: { phase: status?.phase, podIPs: status?.podIPs },
  };
}
