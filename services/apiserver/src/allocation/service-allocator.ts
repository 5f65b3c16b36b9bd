// Chooses a Service's cluster IPs and node ports. It writes nothing: reservations.ts reserves them together with the
// Service, and if another request was faster, they are chosen again.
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
import type { Entropy } from "@keelson/ports";
import { withField } from "@keelson/rest";
import type { Outcome } from "../outcome.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { Transaction } from "../storage/transaction.ts";
import { candidateIps, ipInRange, portCandidates } from "./ip-range.ts";
import { ipPrefix, portPrefix, type Reservations, reservationsOf } from "./reservations.ts";

export type ServiceAllocatorOptions = {
  readonly objects: Pick<ObjectStore, "catchUp">;
  readonly entropy: Entropy;
  readonly reservations: Reservations;
  /** The ranges to allocate from, in order of preference. */
  readonly ipRanges: () => readonly CidrRange[];
  /** `IPv4`, `IPv6` or both, the primary one first. */
  readonly families: readonly string[];
  readonly nodePorts: { readonly from: number; readonly to: number };
};

/** The state of one Service's allocation. The sets hold reservation keys. */
type Allocation = {
  readonly transaction: Transaction;
  /** Undefined on create. */
  readonly old: KubeObject | undefined;
  /** What the stored Service has. */
  readonly held: ReadonlySet<string>;
  /** What the request names, and the candidates that were tried. None of these is a candidate again. */
  readonly excluded: Set<string>;
};

/** More than the default range of node ports. */
const recentChoicesMax = 4_096;

export class ServiceAllocator {
  readonly #options: ServiceAllocatorOptions;
  /**
   * The keys that requests have chosen, oldest first. Until a request is stored, the cache shows its choice as free. A
   * second request that chose the same would conflict, and go through admission again.
   */
  readonly #recent = new Set<string>();

  constructor(options: ServiceAllocatorOptions) {
    this.#options = options;
  }

  /** `old` is undefined on create. */
  async allocate(
    object: KubeObject,
    old: KubeObject | undefined,
    transaction: Transaction,
  ): Promise<Outcome<KubeObject>> {
    const problems = new Problems();
    const prepared = prepareServiceAllocation(
      object as Service,
      old as Service | undefined,
      problems,
      this.#options.families,
    );
    if (problems.found.length > 0)
      return { ok: false, status: invalid({ group: "", kind: "Service" }, object.metadata.name ?? "", problems.found) };
    const held = new Set(old && reservationsOf(old));
    const fill = (): Promise<Outcome<KubeObject>> =>
      this.#fill(prepared, { transaction, old, held, excluded: new Set(reservationsOf(prepared)) });
    const filled = await fill();
    // The cache may lack a new ServiceCIDR, or the deletion that made room in a full range.
    return filled.ok || !(await this.#options.objects.catchUp()) ? filled : fill();
  }

  async #isAvailable(key: string, { held, transaction }: Allocation): Promise<boolean> {
    return held.has(key) || this.#options.reservations.isFree(key, transaction);
  }

  /** `bands` returns the candidates, the preferred ones first. */
  async #firstFree<T extends string | number>(
    prefix: string,
    bands: () => readonly Iterable<T>[],
    allocation: Allocation,
  ): Promise<T | undefined> {
    for (const index of bands().keys()) {
      // What another request has chosen is taken only if the band has nothing else. That request may have been rejected.
      for (const avoidsRecent of [true, false]) {
        for (const candidate of bands()[index] ?? []) {
          const key = `${prefix}${candidate}`;
          if (allocation.excluded.has(key) || (avoidsRecent && this.#recent.has(key))) continue;
          if (!this.#options.reservations.looksFree(key)) continue;
          if (!avoidsRecent) this.#forget(prefix);
          this.#remember(key);
          allocation.excluded.add(key);
          if (await this.#isAvailable(key, allocation)) return candidate;
        }
      }
    }
    return undefined;
  }

  #remember(key: string): void {
    this.#recent.add(key);
    const [oldest = ""] = this.#recent;
    if (this.#recent.size > recentChoicesMax) this.#recent.delete(oldest);
  }

  /** Forgets the older half of the choices from one range, whose requests are the most likely to have ended. */
  #forget(prefix: string): void {
    const keys = [...this.#recent].filter((key) => key.startsWith(prefix));
    for (const key of keys.slice(0, Math.ceil(keys.length / 2))) this.#recent.delete(key);
  }

  async #fill(object: KubeObject, allocation: Allocation): Promise<Outcome<KubeObject>> {
    const spec: Record<string, JsonObject[keyof JsonObject]> = { ...childAt(object, "spec") };
    const type = stringAt(spec, "type") || "ClusterIP";
    const name = object.metadata.name ?? "";
    if (type !== "ExternalName") {
      const clusterIPs = await this.#clusterIps(spec, allocation);
      if (!Array.isArray(clusterIPs)) return { ok: false, status: refusal(name, clusterIPs) };
      Object.assign(spec, { clusterIP: clusterIPs[0], clusterIPs });
    }
    if (type === "NodePort" || type === "LoadBalancer") {
      const ports = await this.#nodePorts(spec, allocation);
      if (!Array.isArray(ports)) return { ok: false, status: refusal(name, ports) };
      spec["ports"] = ports;
    }
    if (hasHealthCheck(spec)) {
      const wanted = numberAt(spec, "healthCheckNodePort") ?? 0;
      // Earlier releases stored such Services, and those can still be updated.
      const isTaken = sharesHealthCheck(spec) && !sharesHealthCheck(childAt(allocation.old, "spec"));
      const port =
        wanted === 0
          ? await this.#anyPort(allocation)
          : await this.#givenPort(wanted, { field: "spec.healthCheckNodePort", allocation, isTaken });
      if (typeof port !== "number") return { ok: false, status: refusal(name, port) };
      spec["healthCheckNodePort"] = port;
    }
    return { ok: true, value: withField(object, "spec", spec) };
  }

  /** The Service's ports with their node ports. In a new Service, the protocols of one port share a node port. */
  async #nodePorts(spec: JsonObject, allocation: Allocation): Promise<JsonObject[] | FieldProblem> {
    const asked = objectsAt(spec, "ports");
    const isNew = allocation.old === undefined;
    const shared = new Map<number | undefined, number>();
    for (const port of isNew ? asked.toReversed() : []) {
      const given = numberAt(port, "nodePort") ?? 0;
      if (given !== 0) shared.set(numberAt(port, "port"), given);
    }
    const ports: JsonObject[] = [];
    for (const [index, port] of asked.entries()) {
      const given = numberAt(port, "nodePort") ?? 0;
      if (given === 0 && spec["allocateLoadBalancerNodePorts"] === false) {
        ports.push(port);
        continue;
      }
      const isOtherPort = (other: JsonObject): boolean => numberAt(other, "port") !== numberAt(port, "port");
      const isTaken = isNew && ports.some((other) => numberAt(other, "nodePort") === given && isOtherPort(other));
      const wanted = given === 0 ? shared.get(numberAt(port, "port")) : given;
      const nodePort =
        wanted === undefined
          ? await this.#anyPort(allocation)
          : await this.#givenPort(wanted, { field: `spec.ports[${index}].nodePort`, allocation, isTaken });
      if (typeof nodePort !== "number") return nodePort;
      if (isNew && given === 0) shared.set(numberAt(port, "port"), nodePort);
      ports.push({ ...port, nodePort });
    }
    return ports;
  }

  /** One address for each of the Service's families. */
  async #clusterIps(spec: JsonObject, allocation: Allocation): Promise<string[] | FieldProblem> {
    const wanted = stringsAt(spec, "clusterIPs");
    if (wanted[0] === "None") return ["None"];
    const families = stringsAt(spec, "ipFamilies");
    const ips: string[] = [];
    for (let index = 0; index < Math.max(1, wanted.length, families.length); index++) {
      const given = wanted[index] ?? "";
      // A Service keeps its address even if no range contains it any more.
      if (allocation.held.has(ipPrefix + canonicalAddress(given))) {
        ips.push(given);
        continue;
      }
      const family = families[index] ?? this.#options.families[0];
      const ip = await (given === "" ? this.#anyIp(family, allocation) : this.#givenIp(given, { wanted, allocation }));
      if (typeof ip !== "string") return ip;
      ips.push(ip);
    }
    return ips;
  }

  async #givenIp(
    ip: string,
    { wanted, allocation }: { readonly wanted: readonly string[]; readonly allocation: Allocation },
  ): Promise<string | FieldProblem> {
    const problem = (why: string): FieldProblem => ({
      type: "FieldValueInvalid",
      field: "spec.clusterIPs",
      message: `Invalid value: ${JSON.stringify(wanted)}: failed to allocate IP ${ip}: ${why}`,
    });
    if (!this.#options.ipRanges().some((range) => ipInRange(ip, range)))
      return problem("the provided network does not match the current range");
    return (await this.#isAvailable(ipPrefix + canonicalAddress(ip), allocation))
      ? ip
      : problem("provided IP is already allocated");
  }

  async #anyIp(family: string | undefined, allocation: Allocation): Promise<string | FieldProblem> {
    for (const range of this.#options.ipRanges()) {
      if (`IPv${range.family}` !== family) continue;
      const ip = await this.#firstFree(ipPrefix, () => candidateIps(range, (below) => this.#random(below)), allocation);
      if (ip !== undefined) return ip;
    }
    return { type: "InternalError", field: "spec.clusterIP", message: "failed to allocate a serviceIP: range is full" };
  }

  async #givenPort(
    port: number,
    {
      field,
      allocation,
      isTaken,
    }: {
      readonly field: string;
      readonly allocation: Allocation;
      /** The Service uses the port for something else. */
      readonly isTaken: boolean;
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
    return !isTaken && (await this.#isAvailable(`${portPrefix}${port}`, allocation))
      ? port
      : problem("provided port is already allocated");
  }

  async #anyPort(allocation: Allocation): Promise<number | FieldProblem> {
    const candidates = (): Iterable<number>[] =>
      portCandidates(this.#options.nodePorts, (below) => this.#random(below));
    const port = await this.#firstFree(portPrefix, candidates, allocation);
    return (
      port ?? { type: "InternalError", field: "spec.ports", message: "failed to allocate a nodePort: range is full" }
    );
  }

  #random(below: number): number {
    const [a = 0, b = 0, c = 0, d = 0] = this.#options.entropy.bytes(4);
    return (((a << 24) | (b << 16) | (c << 8) | d) >>> 0) % Math.max(1, below);
  }
}

function sharesHealthCheck(spec: JsonObject | undefined): boolean {
  const healthCheck = numberAt(spec, "healthCheckNodePort") ?? 0;
  return healthCheck !== 0 && objectsAt(spec, "ports").some((port) => numberAt(port, "nodePort") === healthCheck);
}

function refusal(name: string, problem: FieldProblem): FailureStatus {
  return problem.type === "InternalError"
    ? internalError(problem.message)
    : invalid({ group: "", kind: "Service" }, name, [problem]);
}
