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
  /** What the stored Service has. */
  readonly held: ReadonlySet<string>;
  /** What the request names, and the candidates that were tried. None of these is a candidate again. */
  readonly excluded: Set<string>;
};

export class ServiceAllocator {
  readonly #options: ServiceAllocatorOptions;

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
      this.#fill(prepared, { transaction, held, excluded: new Set(reservationsOf(prepared)) });
    const filled = await fill();
    // The cache may lack a new ServiceCIDR, or the deletion that made room in a full range.
    return filled.ok || !(await this.#options.objects.catchUp()) ? filled : fill();
  }

  async #isAvailable(key: string, { held, transaction }: Allocation): Promise<boolean> {
    return held.has(key) || this.#options.reservations.isFree(key, transaction);
  }

  async #firstFree<T extends string | number>(
    prefix: string,
    candidates: Iterable<T>,
    allocation: Allocation,
  ): Promise<T | undefined> {
    for (const candidate of candidates) {
      const key = `${prefix}${candidate}`;
      if (allocation.excluded.has(key) || !this.#options.reservations.looksFree(key)) continue;
      allocation.excluded.add(key);
      if (await this.#isAvailable(key, allocation)) return candidate;
    }
    return undefined;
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
      const ports: JsonObject[] = [];
      for (const [index, port] of objectsAt(spec, "ports").entries()) {
        const wanted = numberAt(port, "nodePort") ?? 0;
        if (wanted === 0 && spec["allocateLoadBalancerNodePorts"] === false) {
          ports.push(port);
          continue;
        }
        const nodePort =
          wanted === 0
            ? await this.#anyPort(allocation)
            : await this.#givenPort(wanted, { field: `spec.ports[${index}].nodePort`, allocation, before: ports });
        if (typeof nodePort !== "number") return { ok: false, status: refusal(name, nodePort) };
        ports.push({ ...port, nodePort });
      }
      spec["ports"] = ports;
    }
    if (hasHealthCheck(spec)) {
      const wanted = numberAt(spec, "healthCheckNodePort") ?? 0;
      const port =
        wanted === 0
          ? await this.#anyPort(allocation)
          : await this.#givenPort(wanted, { field: "spec.healthCheckNodePort", allocation, before: [] });
      if (typeof port !== "number") return { ok: false, status: refusal(name, port) };
      spec["healthCheckNodePort"] = port;
    }
    return { ok: true, value: withField(object, "spec", spec) };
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
      const ip = await this.#firstFree(
        ipPrefix,
        candidateIps(range, (below) => this.#random(below)),
        allocation,
      );
      if (ip !== undefined) return ip;
    }
    return { type: "InternalError", field: "spec.clusterIP", message: "failed to allocate a serviceIP: range is full" };
  }

  async #givenPort(
    port: number,
    {
      field,
      allocation,
      before,
    }: {
      readonly field: string;
      readonly allocation: Allocation;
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
    return (await this.#isAvailable(`${portPrefix}${port}`, allocation))
      ? port
      : problem("provided port is already allocated");
  }

  async #anyPort(allocation: Allocation): Promise<number | FieldProblem> {
    const candidates = portCandidates(this.#options.nodePorts, (below) => this.#random(below));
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

function refusal(name: string, problem: FieldProblem): FailureStatus {
  return problem.type === "InternalError"
    ? internalError(problem.message)
    : invalid({ group: "", kind: "Service" }, name, [problem]);
}
