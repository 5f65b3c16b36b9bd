// Deletes stale conntrack entries after a rule change: UDP flows, and TCP connection attempts that got no reply. The
// client's next packet then goes to a current endpoint. Established TCP connections are left alone, because an endpoint
// may leave its Service and still serve them. Needs the `conntrack` program.
import { AppError, messageOf } from "@keelson/base";
import { readAddress, staleFlows, type Flow, type Forward } from "@keelson/netrules";
import type { Logger, Programs } from "@keelson/ports";
import { deletedUnlistedMax, flowsDeletedMax } from "./limits.ts";
import type { ForwardChanges } from "./service-view.ts";

type Change = { readonly service: string; readonly before: readonly Forward[]; readonly now: readonly Forward[] };

type Kind = { readonly protocol: Forward["protocol"]; readonly words: readonly string[] };

const kinds = [
  { protocol: "UDP", words: ["-p", "udp"], concerns: () => true },
  {
    protocol: "TCP",
    words: ["-p", "tcp", "--state", "SYN_SENT"],
    concerns: (change: Change) => losesEndpoints(change) || gainsAddresses(change),
  },
] as const;

export class ConntrackCleaner {
  readonly #programs: Programs;
  readonly #logger: Logger;
  /** By Service, as the rules have them. */
  readonly #forwards = new Map<string, readonly Forward[]>();
  readonly #unwritten: Change[] = [];
  /** Changes that wait for their cleanup. */
  readonly #written: Change[] = [];
  /** Of the running cleanup: the addresses of endpoints that no Service has any more. */
  #retired = new Set<string>();
  #isCleaning = false;
  #isPossible = true;

  constructor(programs: Programs, logger: Logger) {
    this.#programs = programs;
    this.#logger = logger;
  }

  /** Records changes whose rules are about to be written. */
  note(changes: ForwardChanges): void {
    for (const [service, now] of changes) {
      this.#unwritten.push({ service, before: this.#forwards.get(service) ?? [], now });
      for (const address of now.flatMap(endpointAddressesOf)) this.#retired.delete(address);
      if (now.length === 0) this.#forwards.delete(service);
      else this.#forwards.set(service, now);
    }
  }

  /** To be called once the rules are written. Later changes need not wait for it: a running cleanup takes them over. */
  async clean(): Promise<void> {
    for (const change of this.#unwritten.splice(0)) this.#written.push(change);
    if (this.#isCleaning) return;
    this.#isCleaning = true;
    while (this.#written.length > 0) await this.#cleanAfter(this.#written.splice(0));
    this.#isCleaning = false;
  }

  async #cleanAfter(changes: readonly Change[]): Promise<void> {
    if (!this.#isPossible) return;
    try {
      for (const { protocol, words, concerns } of kinds) {
        const own = changes.map((change) => only(change, protocol)).filter(concerns);
        if (own.some(({ before, now }) => before.length + now.length > 0))
          await this.#forgetStale({ protocol, words }, own);
      }
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#isPossible = error.code !== "program.missing";
      this.#logger.log("warn", "failed to delete stale conntrack entries", { reason: messageOf(error) });
    }
  }

  async #forgetStale({ protocol, words }: Kind, changes: readonly Change[]): Promise<void> {
    const gone = changes.flatMap(({ before }) => before);
    const forwards = changes.flatMap(({ now }) => now);
    for (const family of [4, 6] as const) {
      if (![...gone, ...forwards].some((forward) => forward.family === family)) continue;
      const conntrack = (verb: string, filter: readonly string[] = []): ReturnType<Programs["run"]> =>
        this.#programs.run("conntrack", [verb, ...words, "-f", `ipv${family}`, ...filter]);
      // Each run reads the kernel's whole table, and an endpoint has flows from every address and port of its Services.
      // So one run deletes all flows of a retired endpoint. It exits with 1 if no entry matches.
      const retired = this.#retiredAmong(gone.filter((forward) => forward.family === family));
      this.#retired = retired;
      const forgetAllTo = (endpoint: string) => conntrack("-D", ["--dst-nat", "--reply-src", endpoint]);
      // A UDP client gets no reply until its flow is gone, so a few endpoints do not wait for the listing.
      if (protocol === "UDP" && retired.size <= deletedUnlistedMax) for (const one of retired) await forgetAllTo(one);
      const { stdout } = await conntrack("-L");
      // The listing may have flows to endpoints that were added while it ran.
      const current = changes
        .flatMap(({ service }) => this.#forwards.get(service) ?? [])
        .filter((forward) => forward.protocol === protocol);
      const flows = staleFlows(stdout, current, gone).slice(0, flowsDeletedMax);
      for (const [endpoint, own] of Map.groupBy(flows, (flow) => flow.endpoint)) {
        if (retired.has(readAddress(endpoint)?.text ?? "")) await forgetAllTo(endpoint);
        else for (const flow of own) await conntrack("-D", filterOf(flow));
      }
    }
  }

  /** The addresses of those endpoints that no Service has any more. */
  #retiredAmong(gone: readonly Forward[]): Set<string> {
    const retired = new Set(gone.flatMap(endpointAddressesOf));
    for (const forwards of this.#forwards.values()) {
      if (retired.size === 0) break;
      for (const { everywhere, here } of forwards)
        for (const endpoints of [everywhere, here]) for (const { address } of endpoints) retired.delete(address);
    }
    return retired;
  }
}

function filterOf({ address, port, endpoint, endpointPort }: Flow): readonly string[] {
  return [
    "--orig-dst",
    address,
    `--orig-port-dst=${port}`,
    "--reply-src",
    endpoint,
    `--reply-port-src=${endpointPort}`,
  ];
}

function endpointAddressesOf({ everywhere, here }: Forward): readonly string[] {
  return [...everywhere, ...here].map(({ address }) => address);
}

function only({ service, before, now }: Change, protocol: Forward["protocol"]): Change {
  const isOwn = (forward: Forward): boolean => forward.protocol === protocol;
  return { service, before: before.filter(isOwn), now: now.filter(isOwn) };
}

function losesEndpoints({ before, now }: Change): boolean {
  const left = new Set(now.flatMap(endpointsOf));
  return before.flatMap(endpointsOf).some((endpoint) => !left.has(endpoint));
}

/** Attempts that began before the rule existed have an entry without DNAT, which their retransmissions keep alive. */
function gainsAddresses({ before, now }: Change): boolean {
  const known = new Set(before.flatMap(servedAddressesOf));
  return now.flatMap(servedAddressesOf).some((address) => !known.has(address));
}

function servedAddressesOf({ clusterIp, externalIps, everywhere, port }: Forward): readonly string[] {
  return everywhere.length === 0 ? [] : [clusterIp, ...externalIps].map((ip) => `${ip} ${port}`);
}

function endpointsOf({ everywhere, here }: Forward): readonly string[] {
  return [...everywhere, ...here].map(({ address, port }) => `${address} ${port}`);
}
