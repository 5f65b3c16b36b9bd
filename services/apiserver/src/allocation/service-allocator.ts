// Allocates cluster IPs and node ports. Each is reserved by creating its own key in the store, so two API servers can
// never allocate the same one; the cache is only used to pick a likely free candidate. A reservation whose Service was
// never stored is released, either directly or by the repair loop. A cluster IP also gets an IPAddress object.
import { equalBytes, toHex, utf8 } from "@keelson/base";
import {
  canonicalAddress,
  childAt,
  type CidrRange,
  type FailureStatus,
  type FieldProblem,
  hasHealthCheck,
  internalError,
  invalid,
  type JsonObject,
  type KubeObject,
  numberAt,
  objectsAt,
  prepareServiceAllocation,
  Problems,
  type Service,
  stringAt,
  stringsAt,
} from "@keelson/api";
import type { EtcdClient } from "@keelson/feeds";
import type { Entropy, Telemetry } from "@keelson/ports";
import { withField } from "@keelson/rest";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { Outcome } from "../outcome.ts";
import { clusterIpsOf, type IpAddresses } from "./ip-addresses.ts";
import { candidateIps, ipInRange, portCandidates } from "./ip-range.ts";

export type ServiceAllocatorOptions = {
  readonly store: EtcdClient;
  readonly cache: WatchCache;
  readonly entropy: Entropy;
  readonly telemetry: Telemetry;
  readonly addresses: IpAddresses;
  /** The ranges to allocate from, in order of preference. */
  readonly ipRanges: () => readonly CidrRange[];
  /** `IPv4`, `IPv6` or both, the primary one first. */
  readonly families: readonly string[];
  readonly nodePorts: { readonly from: number; readonly to: number };
};

export const ipPrefix = "/registry/ranges/serviceips/";
const portPrefix = "/registry/ranges/servicenodeports/";
/** Candidates that look free and turn out to be taken, before an allocation fails. */
const attemptsMax = 64;

type Reserve = (key: string) => Promise<boolean>;

export class ServiceAllocator {
  readonly #options: ServiceAllocatorOptions;

  constructor(options: ServiceAllocatorOptions) {
    this.#options = options;
  }

  /** `old` is undefined on create. */
  async allocate(object: KubeObject, old: KubeObject | undefined, dryRun: boolean): Promise<Outcome<KubeObject>> {
    const problems = new Problems();
    const prepared = prepareServiceAllocation(
      object as Service,
      old as Service | undefined,
      problems,
      this.#options.families,
    );
    if (problems.found.length === 0) return this.#allocate(prepared, old, dryRun);
    return { ok: false, status: invalid({ group: "", kind: "Service" }, object.metadata.name ?? "", problems.found) };
  }

  /** Releases what `object` uses and `kept` does not. Never fails the request. */
  async release(object: KubeObject, kept: KubeObject | undefined): Promise<void> {
    const still = new Set(kept === undefined ? [] : reservationsOf(kept));
    const free = (key: string): Promise<void> =>
      this.#free(key, object).catch((error: unknown) =>
        this.#options.telemetry.logger.log("warn", "failed to release a Service IP or node port", {
          key,
          cause: error,
        }),
      );
    await Promise.all(reservationsOf(object).flatMap((key) => (still.has(key) ? [] : [free(key)])));
  }

  async #allocate(object: KubeObject, old: KubeObject | undefined, dryRun: boolean): Promise<Outcome<KubeObject>> {
    const held: string[] = [];
    const mine = new Set(old === undefined ? [] : reservationsOf(old));
    const owner = old?.metadata.uid ?? toHex(this.#options.entropy.bytes(16));
    const value = utf8(JSON.stringify({ owner, metadata: {} }));
    const reserveKey: Reserve = async (key) => {
      const written = await this.#options.store.create(key, value);
      // An update that is retried after a conflict finds its own earlier reservation.
      return written.ok || (written.current !== undefined && equalBytes(written.current.value, value));
    };
    const reserve: Reserve = async (key) => {
      if (mine.has(key) || held.includes(key)) return true;
      if (dryRun) return this.#looksFree(key);
      const own = await (key.startsWith(ipPrefix) ? this.#reserveIp(key, object, reserveKey) : reserveKey(key));
      if (own) held.push(key);
      return own;
    };
    const result = await this.#fill(object, reserve, mine);
    if (!result.ok) for (const key of held) await this.#free(key, object);
    return result;
  }

  /** Writes the reservation and the IPAddress concurrently, so that they cost one round trip. The reservation decides. */
  async #reserveIp(key: string, service: KubeObject, reserveKey: Reserve): Promise<boolean> {
    const { addresses } = this.#options;
    const ip = key.slice(ipPrefix.length);
    const [isReserved, isCreated] = await Promise.all([reserveKey(key), addresses.create(ip, service)]);
    if (isReserved && (isCreated || (await addresses.takeOver(ip, service)))) return true;
    if (isReserved) await this.#deleteKey(key);
    else if (isCreated) await addresses.delete(ip, service);
    return false;
  }

  /** According to the cache. */
  #looksFree(key: string): boolean {
    const { addresses, cache } = this.#options;
    if (cache.collection("ranges").objects.get(utf8(key)) !== undefined) return false;
    return !key.startsWith(ipPrefix) || !addresses.exists(key.slice(ipPrefix.length));
  }

  /** Reserves the first free one of the candidates. */
  async #reserveAny<T extends string | number>(
    prefix: string,
    candidates: Iterable<T>,
    reserve: Reserve,
  ): Promise<T | undefined> {
    let attempts = 0;
    for (const candidate of candidates) {
      if (!this.#looksFree(`${prefix}${candidate}`)) continue;
      if (await reserve(`${prefix}${candidate}`)) return candidate;
      if (++attempts >= attemptsMax) break;
    }
    return undefined;
  }

  async #fill(object: KubeObject, reserve: Reserve, mine: ReadonlySet<string>): Promise<Outcome<KubeObject>> {
    const spec: Record<string, JsonObject[keyof JsonObject]> = { ...childAt(object, "spec") };
    const type = stringAt(spec, "type") || "ClusterIP";
    const name = object.metadata.name ?? "";
    if (type !== "ExternalName") {
      const clusterIPs = await this.#clusterIps(spec, reserve, mine);
      if (!Array.isArray(clusterIPs)) return { ok: false, status: refusal(name, clusterIPs) };
      Object.assign(spec, { clusterIP: clusterIPs[0], clusterIPs });
    }
    if (type === "NodePort" || type === "LoadBalancer") {
      const ports: JsonObject[] = [];
      for (const [index, port] of objectsAt(spec, "ports").entries()) {
        const wanted = numberAt(port, "nodePort") ?? 0;
        if (wanted === 0 && spec["allocateLoadBalancerNodePorts"] === false) {
          ports.push(port);
          continue;
        }
        const nodePort =
          wanted === 0
            ? await this.#anyPort(reserve)
            : await this.#givenPort(wanted, { field: `spec.ports[${index}].nodePort`, reserve, before: ports });
        if (typeof nodePort !== "number") return { ok: false, status: refusal(name, nodePort) };
        ports.push({ ...port, nodePort });
      }
      spec["ports"] = ports;
    }
    if (hasHealthCheck(spec)) {
      const wanted = numberAt(spec, "healthCheckNodePort") ?? 0;
      const port =
        wanted === 0
          ? await this.#anyPort(reserve)
          : await this.#givenPort(wanted, { field: "spec.healthCheckNodePort", reserve, before: [] });
      if (typeof port !== "number") return { ok: false, status: refusal(name, port) };
      spec["healthCheckNodePort"] = port;
    }
    return { ok: true, value: withField(object, "spec", spec) };
  }

  /** One address for each of the Service's families. */
  async #clusterIps(spec: JsonObject, reserve: Reserve, mine: ReadonlySet<string>): Promise<string[] | FieldProblem> {
    const wanted = stringsAt(spec, "clusterIPs");
    if (wanted[0] === "None") return ["None"];
    const families = stringsAt(spec, "ipFamilies");
    const ips: string[] = [];
    for (let index = 0; index < Math.max(1, wanted.length, families.length); index++) {
      const given = wanted[index] ?? "";
      // A Service keeps its address even if no range contains it any more.
      if (mine.has(ipPrefix + canonicalAddress(given))) {
        ips.push(given);
        continue;
      }
      const family = families[index] ?? this.#options.families[0];
      const ip = await (given === "" ? this.#anyIp(family, reserve) : this.#givenIp(given, { wanted, reserve }));
      if (typeof ip !== "string") return ip;
      ips.push(ip);
    }
    return ips;
  }

  async #givenIp(
    ip: string,
    { wanted, reserve }: { readonly wanted: readonly string[]; readonly reserve: Reserve },
  ): Promise<string | FieldProblem> {
    const problem = (why: string): FieldProblem => ({
      type: "FieldValueInvalid",
      field: "spec.clusterIPs",
      message: `Invalid value: ${JSON.stringify(wanted)}: failed to allocate IP ${ip}: ${why}`,
    });
    if (!this.#options.ipRanges().some((range) => ipInRange(ip, range)))
      return problem("the provided network does not match the current range");
    return (await reserve(ipPrefix + canonicalAddress(ip))) ? ip : problem("provided IP is already allocated");
  }

  async #anyIp(family: string | undefined, reserve: Reserve): Promise<string | FieldProblem> {
    for (const range of this.#options.ipRanges()) {
      if (`IPv${range.family}` !== family) continue;
      const ip = await this.#reserveAny(
        ipPrefix,
        candidateIps(range, (below) => this.#random(below)),
        reserve,
      );
      if (ip !== undefined) return ip;
    }
    return { type: "InternalError", field: "spec.clusterIP", message: "failed to allocate a serviceIP: range is full" };
  }

  async #givenPort(
    port: number,
    {
      field,
      reserve,
      before,
    }: {
      readonly field: string;
      readonly reserve: Reserve;
      /** The Service's ports that already have a node port. */
      readonly before: readonly JsonObject[];
    },
  ): Promise<number | FieldProblem> {
    const { from, to } = this.#options.nodePorts;
    const problem = (why: string): FieldProblem => ({
      type: "FieldValueInvalid",
      field,
      message: `Invalid value: ${port}: ${why}`,
    });
    if (port < from || port > to)
      return problem(`provided port is not in the valid range. The range of valid ports is ${from}-${to}`);
    if (before.some((other) => numberAt(other, "nodePort") === port)) return port; // another protocol on the same port
    return (await reserve(`${portPrefix}${port}`)) ? port : problem("provided port is already allocated");
  }

  async #anyPort(reserve: Reserve): Promise<number | FieldProblem> {
    const candidates = portCandidates(this.#options.nodePorts, (below) => this.#random(below));
    const port = await this.#reserveAny(portPrefix, candidates, reserve);
    return (
      port ?? { type: "InternalError", field: "spec.ports", message: "failed to allocate a nodePort: range is full" }
    );
  }

  /** Reserves a key that a stored Service uses, or that the API server needs for its own. */
  async reserveUsed(key: string): Promise<void> {
    await this.#options.store.create(key, utf8(JSON.stringify({ owner: "apiserver", metadata: {} })));
  }

  async #free(key: string, service: KubeObject): Promise<void> {
    const address = key.startsWith(ipPrefix)
      ? this.#options.addresses.delete(key.slice(ipPrefix.length), service)
      : undefined;
    await Promise.all([this.#deleteKey(key), address]);
  }

  async #deleteKey(key: string): Promise<void> {
    const { entry } = await this.#options.store.get(key);
    if (entry !== undefined) await this.#options.store.delete(key, entry.modRevision);
  }

  #random(below: number): number {
    const [a = 0, b = 0, c = 0, d = 0] = this.#options.entropy.bytes(4);
    return (((a << 24) | (b << 16) | (c << 8) | d) >>> 0) % Math.max(1, below);
  }
}

/** Store keys of a Service's reservations. */
export function reservationsOf(service: KubeObject): string[] {
  const spec = childAt(service, "spec");
  const ips = clusterIpsOf(service);
  const ports = objectsAt(spec, "ports")
    .map((port) => numberAt(port, "nodePort") ?? 0)
    .concat(numberAt(spec, "healthCheckNodePort") ?? 0)
    .filter((port) => port > 0);
  return [...ips.map((ip) => ipPrefix + ip), ...new Set(ports.map((port) => portPrefix + String(port)))];
}

function refusal(name: string, problem: FieldProblem): FailureStatus {
  return problem.type === "InternalError"
    ? internalError(problem.message)
    : invalid({ group: "", kind: "Service" }, name, [problem]);
}
