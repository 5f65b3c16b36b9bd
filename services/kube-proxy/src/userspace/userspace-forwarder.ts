// The userspace mode, for nodes without a packet filter. It is slower, endpoints see the node as the client, and
// Services are down while the proxy is.
import { AppError } from "@keelson/base";
import { coversAddress, type Family, type Forward } from "@keelson/netrules";
import type { Clock, Connections, Datagrams, Programs } from "@keelson/ports";
import type { Forwarder } from "../forwarder.ts";
import { frontendsOf } from "./frontends.ts";
import { readAddresses, setAddresses, type NodeAddresses } from "./dummy-link.ts";
import { TcpProxy } from "./tcp-proxy.ts";
import { UdpProxy } from "./udp-proxy.ts";

export type UserspaceWorld = {
  readonly clock: Clock;
  readonly connections: Connections;
  readonly datagrams: Datagrams;
  readonly programs: Programs;
};

export class UserspaceForwarder implements Forwarder {
  readonly mode = "userspace";
  readonly #world: UserspaceWorld;
  readonly #services = new Map<string, readonly Forward[]>();
  /** By protocol and address. */
  readonly #frontends = new Map<string, TcpProxy | UdpProxy>();
  #nodePortCidrs: readonly string[] | undefined;
  /** The node's addresses at the last write; undefined if something changed since. */
  #addresses: string | undefined;

  constructor(world: UserspaceWorld) {
    this.#world = world;
  }

  begin(nodePortCidrs: readonly string[] | undefined): void {
    this.#nodePortCidrs = nodePortCidrs;
    this.#services.clear();
    this.#addresses = undefined;
  }

  replace(service: string, forwards: readonly Forward[]): void {
    if (forwards.length === 0) this.#services.delete(service);
    else this.#services.set(service, forwards);
    this.#addresses = undefined;
  }

  /** Not atomic: an address that another program uses is reported, and the others are still opened. */
  async write(): Promise<void> {
    if (this.#addresses !== undefined) return;
    const { programs } = this.#world;
    const before = await readAddresses(programs);
    const forwards = [...this.#services.values()].flat();
    await setAddresses(programs, before, [
      ...new Set(forwards.flatMap(({ clusterIp, externalIps }) => [clusterIp, ...externalIps])),
    ]);
    const frontends = frontendsOf(forwards, { 4: this.#answering(before, 4), 6: this.#answering(before, 6) });
    for (const [id, open] of this.#frontends)
      if (!frontends.has(id)) {
        open.stopListening();
        this.#frontends.delete(id);
      }
    const problems: AppError[] = [];
    for (const [id, frontend] of frontends) {
      const present = this.#frontends.get(id);
      if (present !== undefined) present.setFrontend(frontend);
      else {
        const made =
          frontend.protocol === "TCP" ? new TcpProxy(this.#world, frontend) : new UdpProxy(this.#world, frontend);
        try {
          await made.open();
          this.#frontends.set(id, made);
        } catch (error) {
          if (!(error instanceof AppError)) throw error;
          problems.push(error);
        }
      }
    }
    if (problems[0] !== undefined)
      throw new AppError("proxy.refused", problems[0].message, { retryable: true, cause: problems[0] });
    this.#addresses = JSON.stringify(await readAddresses(programs));
  }

  async check(isOutdated?: () => boolean): Promise<boolean> {
    const addresses = JSON.stringify(await readAddresses(this.#world.programs));
    if (isOutdated?.() === true) return true;
    if (addresses !== this.#addresses) this.#addresses = undefined;
    return this.#addresses !== undefined;
  }

  /** The node's addresses that serve node ports. */
  #answering({ node }: NodeAddresses, family: Family): readonly string[] {
    const cidrs = this.#nodePortCidrs;
    return cidrs === undefined ? node[family] : node[family].filter((address) => coversAddress(cidrs, address, family));
  }
}
