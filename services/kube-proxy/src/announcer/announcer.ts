// Holds this node's share of the load balancer addresses that come from a pool, so that the node answers ARP and NDP
// for them and the proxy's rules receive their traffic. It does nothing while no Service has such an address.
import { ipFamily, type Service } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import type { EventRecorder } from "@keelson/control";
import type { Clock, HttpClient, Logger, NetProbe, Programs, Scope } from "@keelson/ports";
import { type VirtualIp, VirtualIps } from "@keelson/process";
import { portOf } from "../peer-proxies.ts";
import { decide, type Report } from "./election.ts";
import { guardInput } from "./input-guard.ts";
import * as limits from "./limits.ts";
import { readSubnets, type Subnet } from "./links.ts";
import { Peers } from "./peers.ts";
import { type PoolAddress, type PoolInformers, PoolView } from "./pool-view.ts";

export type AnnouncerWorld = {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly programs: Programs;
  readonly http: HttpClient;
  /** Without it, a stalled proxy counts as a lost node. */
  readonly netProbe?: NetProbe | undefined;
  readonly recorder: EventRecorder;
  readonly informers: PoolInformers;
  readonly nodeName: string;
  /** This proxy's health address (`host:port`); the others are assumed to use the same port. Empty if disabled. */
  readonly healthAddress: string;
  /** Whether this node's rules are in place. */
  readonly isForwarding: () => boolean;
  /** True in the mode nftables. In the others, a held address also reaches the node's own sockets. */
  readonly guardsInput: boolean;
};

type Held = VirtualIp & { readonly service: Service; announcementsLeft: number; isAnnouncing: boolean };

export class Announcer {
  readonly #world: AnnouncerWorld;
  readonly #view: PoolView;
  readonly #peers: Peers;
  readonly #ips: VirtualIps;
  readonly #held = new Map<string, Held>();
  #standsBy: readonly string[] = [];
  /** Addresses for which this node has reported that it is not attached to their subnet. */
  #reportedUnattached: ReadonlySet<string> = new Set();
  #links: { readonly subnets: readonly Subnet[]; readonly readMs: number } | undefined;
  #renewedMs = 0;
  #guardedMs = 0;
  #isGuardDamaged = false;
  #wake: () => void = () => undefined;

  constructor(world: AnnouncerWorld) {
    this.#world = world;
    this.#view = new PoolView(world.informers, () => this.#wake());
    this.#peers = new Peers(world.http, world.clock, world.netProbe);
    this.#ips = new VirtualIps(world.programs);
  }

  get report(): Report {
    return { holds: [...this.#held.keys()], standsBy: this.#standsBy, seesHeld: this.#peers.seenHeld };
  }

  /** Another program has changed the guard's table, or may have. The next round writes it again. */
  restoreGuard(): void {
    this.#isGuardDamaged = true;
  }

  /** The informers must be synced. When the scope stops, the addresses stay until their lifetime ends. */
  async run(scope: Scope): Promise<void> {
    const { clock, logger } = this.#world;
    scope.onStop(() => this.#wake());
    while (!scope.stopped) {
      const startedMs = clock.monoMs();
      try {
        await this.#round(scope);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        logger.log("warn", "cannot announce load balancer addresses", { reason: error.message });
        this.#held.clear();
        this.#standsBy = [];
        this.#links = undefined;
        await scope.sleep(limits.backOffMs);
      }
      await scope.sleep(Math.max(0, startedMs + limits.probePeriodMs - clock.monoMs()));
      if (this.#view.isEmpty && this.#held.size + this.#standsBy.length === 0 && !scope.stopped)
        await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    await this.#peers.probe(new Map());
  }

  async #round(scope: Scope): Promise<void> {
    const { nodeName: self, isForwarding } = this.#world;
    const all = this.#view.isEmpty ? [] : this.#view.addresses(await this.#subnets());
    this.#reportUnattached(all);
    const own = all.flatMap(({ link, ...rest }) =>
      link !== undefined && rest.candidates.includes(self) && isForwarding() ? [{ ...rest, link }] : [],
    );
    const known = new Set(this.#standsBy);
    this.#standsBy = own.map(({ address }) => address);
    await this.#peers.probe(this.#urlsOf(own));
    const wanted = new Map<string, Held>();
    for (const { address, link, service, candidates } of own) {
      // Better candidates get one round to learn of a new address.
      if (!known.has(address) && candidates[0] !== self) continue;
      const present = this.#held.get(address);
      const held = present?.link === link ? present : undefined;
      const candidacy = { address, candidates, self, isHeld: held !== undefined };
      const verdict = decide(candidacy, (node) => this.#peers.stateOf(node));
      if (verdict === "stand-by") continue;
      const next = held ?? { address, link, service, announcementsLeft: 0, isAnnouncing: false };
      if (held === undefined || verdict === "contested") next.announcementsLeft = limits.announcementsCount;
      wanted.set(address, next);
    }
    await this.#hold(wanted);
    this.#announce(scope);
  }

  /** Makes the kernel's addresses those of `wanted`. */
  async #hold(wanted: ReadonlyMap<string, Held>): Promise<void> {
    const { clock, nodeName, programs, guardsInput } = this.#world;
    const released = [...this.#held.values()].filter((held) => wanted.get(held.address) !== held);
    const taken = [...wanted.values()].filter((held) => this.#held.get(held.address) !== held);
    await this.#ips.remove(released);
    for (const { address } of released) this.#held.delete(address);
    const isDue = this.#isGuardDamaged || clock.monoMs() - this.#guardedMs >= limits.guardEveryMs;
    const isStale = wanted.size > 0 && isDue;
    this.#isGuardDamaged = false;
    if (guardsInput && (taken.length + released.length > 0 || isStale)) {
      await guardInput(programs, [...wanted.keys()]);
      this.#guardedMs = clock.monoMs();
    }
    if (taken.length === 0 && clock.monoMs() - this.#renewedMs < limits.renewEveryMs) return;
    for (const link of new Set(taken.filter(({ address }) => ipFamily(address) === 6).map((held) => held.link)))
      await this.#ips.advertiseIpv6On(link);
    this.#renewedMs = clock.monoMs();
    await this.#ips.add([...wanted.values()], limits.lifetimeSeconds);
    for (const held of taken) {
      this.#held.set(held.address, held);
      this.#record(held.service, "Normal", "Announcing", `Node ${nodeName} announces ${held.address} on ${held.link}`);
    }
  }

  /** In the background, since arping waits a second for replies. Addresses that were announced least go first. */
  #announce(scope: Scope): void {
    const ipv4 = [...this.#held.values()].filter(({ address }) => ipFamily(address) === 4);
    const due = ipv4
      .filter(({ announcementsLeft, isAnnouncing }) => announcementsLeft > 0 && !isAnnouncing)
      .sort((a, b) => b.announcementsLeft - a.announcementsLeft)
      .slice(0, limits.announcingMax - ipv4.filter(({ isAnnouncing }) => isAnnouncing).length);
    for (const held of due) {
      held.announcementsLeft--;
      held.isAnnouncing = true;
      scope.run("arping", async () => {
        await this.#ips.announce(held).catch((error: unknown) => {
          if (this.#held.get(held.address) === held && held.announcementsLeft === 0)
            this.#record(
              held.service,
              "Warning",
              "AnnouncementFailed",
              `Node ${this.#world.nodeName}: ${messageOf(error)}`,
            );
        });
        held.isAnnouncing = false;
      });
    }
  }

  /** Only the best candidate reports, so that a pool that is routed to the nodes does not cause an Event from each. */
  #reportUnattached(all: readonly PoolAddress[]): void {
    const { nodeName } = this.#world;
    const unattached = all.filter(({ link, candidates }) => link === undefined && candidates[0] === nodeName);
    for (const { address, service } of unattached.filter((one) => !this.#reportedUnattached.has(one.address))) {
      const message = `Node ${nodeName} is not attached to the subnet of ${address}. Unless another node is, clients need a route to it via a node`;
      this.#record(service, "Warning", "NotAnnouncing", message);
    }
    this.#reportedUnattached = new Set(unattached.map(({ address }) => address));
  }

  async #subnets(): Promise<readonly Subnet[]> {
    const { clock, programs } = this.#world;
    if (this.#links === undefined || clock.monoMs() - this.#links.readMs > limits.linksMaxAgeMs)
      this.#links = { subnets: await readSubnets(programs), readMs: clock.monoMs() };
    return this.#links.subnets;
  }

  #urlsOf(addresses: readonly PoolAddress[]): ReadonlyMap<string, string> {
    const { nodeName, healthAddress } = this.#world;
    const port = portOf(healthAddress) ?? 10_256;
    const others = new Set(addresses.flatMap(({ candidates }) => candidates).filter((node) => node !== nodeName));
    return new Map(
      [...others].flatMap((node) => {
        const host = this.#view.hostOf(node);
        return host === undefined
          ? []
          : [[node, `http://${ipFamily(host) === 6 ? `[${host}]` : host}:${port}`] as const];
      }),
    );
  }

  #record({ metadata }: Service, type: "Normal" | "Warning", reason: string, message: string): void {
    const { namespace, name = "", uid } = metadata;
    const subject = { apiVersion: "v1", kind: "Service", namespace, name, uid };
    this.#world.recorder.record({ subject, type, reason, message }, "keelson-proxy");
  }
}
