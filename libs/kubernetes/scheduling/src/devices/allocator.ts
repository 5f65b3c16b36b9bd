// Chooses devices on one node for all unallocated claims of a pod, by a depth-first search that tries alternatives and
// devices in order. The search is bounded, so a claim with too many combinations fails instead of blocking other pods.
import {
  type AllocationResult,
  type DeviceAllocationConfiguration,
  type DeviceRequest,
  deviceTaints,
  type ExactDeviceRequest,
  type Node,
  type NodeSelector,
  type ResourceResourceClaim as ResourceClaim,
  untolerated,
} from "@keelson/api";
import { allocationStepsMax, claimDevicesMax } from "../limits.ts";
import type { DeviceView } from "./device-view.ts";
import { type Consumption, consumptionOf, NodeDevices, type PoolDevice, propertyOf } from "./pools.ts";

/** One way to satisfy a request. `name` is `REQUEST` or `REQUEST/ALTERNATIVE`. */
export type Alternative = ExactDeviceRequest & { readonly name: string };

/** `consumption` is undefined for a device that cannot be shared. */
type Offer = { readonly from: PoolDevice; readonly consumption: Consumption | undefined };
type Choice = Offer & { readonly claim: ResourceClaim; readonly alternative: Alternative };

const cannotAllocate = "cannot allocate all claims";
export const searchTooLong = "too many device combinations to try";

export function alternativesOf({ name, exactly, firstAvailable = [] }: DeviceRequest): readonly Alternative[] {
  if (exactly !== undefined) return [{ ...exactly, name }];
  return firstAvailable.map((alternative) => ({ ...alternative, name: `${name}/${alternative.name}` }));
}

/** One allocation for each claim, in order, or why there is none. A shared device's `shareID` is left empty. */
export function allocate(claims: readonly ResourceClaim[], node: Node, view: DeviceView): AllocationResult[] | string {
  const search = new Search(claims, new NodeDevices(node, view), view);
  if (!search.satisfy(0)) return search.problem ?? cannotAllocate;
  return claims.map((claim) => {
    const choices = search.choices.filter((choice) => choice.claim === claim);
    const results = choices.map(({ from: { driver, pool, device }, alternative, consumption }) => ({
      request: alternative.name,
      driver,
      pool,
      device: device.name,
      ...(alternative.adminAccess === true ? { adminAccess: true } : {}),
      ...(alternative.tolerations === undefined ? {} : { tolerations: alternative.tolerations }),
      ...(consumption === undefined ? {} : { shareID: "", consumedCapacity: consumption }),
      ...((device.bindingConditions ?? []).length === 0
        ? {}
        : { bindingConditions: device.bindingConditions, bindingFailureConditions: device.bindingFailureConditions }),
    }));
    const [config, nodeSelector] = [configOf(claim, choices, view), selectorOf(choices, node)];
    return { devices: { results, config }, ...(nodeSelector === undefined ? {} : { nodeSelector }) };
  });
}

class Search {
  readonly choices: Choice[] = [];
  /** Set when the search was abandoned. */
  problem: string | undefined;
  readonly #requests: readonly { readonly claim: ResourceClaim; readonly alternatives: readonly Alternative[] }[];
  readonly #node: NodeDevices;
  readonly #view: DeviceView;
  readonly #offers = new Map<Alternative, readonly Offer[]>();
  #steps = 0;

  constructor(claims: readonly ResourceClaim[], node: NodeDevices, view: DeviceView) {
    this.#requests = claims.flatMap((claim) =>
      (claim.spec.devices.requests ?? []).map((request) => ({ claim, alternatives: alternativesOf(request) })),
    );
    this.#node = node;
    this.#view = view;
  }

  /** Satisfies the requests from `index` on. On failure, `choices` is as before. */
  satisfy(index: number): boolean {
    const request = this.#requests[index];
    if (request === undefined) return true;
    const { claim, alternatives } = request;
    return alternatives.some((alternative) => {
      const isAll = alternative.allocationMode === "All";
      const matching = this.#offersFor(alternative);
      // Leaving out devices that are in use lets a request for more than are free fail without a search.
      const offers = isAll ? matching : matching.filter((offer) => this.#isFree({ ...offer, claim, alternative }));
      const count = isAll ? offers.length : Number(alternative.count ?? 1);
      const total = count + this.choices.filter((choice) => choice.claim === claim).length;
      if (count === 0 || total > claimDevicesMax || (isAll && !this.#node.isComplete)) return false;
      const pick = (first: number, left: number): boolean => {
        if (left === 0) return this.satisfy(index + 1);
        for (let at = first; at + left <= offers.length && this.#mayGoOn(); at++) {
          const choice = { ...(offers[at] as Offer), claim, alternative };
          if (!this.#take(choice)) continue;
          if (pick(at + 1, left - 1)) return true;
          this.#undo(choice);
        }
        return false;
      };
      return pick(0, count);
    });
  }

  #mayGoOn(): boolean {
    if (++this.#steps > allocationStepsMax) this.problem ??= searchTooLong;
    return this.problem === undefined;
  }

  #isFree(choice: Choice): boolean {
    if (!this.#take(choice)) return false;
    this.#undo(choice);
    return true;
  }

  #take(choice: Choice): boolean {
    if (!this.#meetsConstraints(choice)) return false;
    if (choice.alternative.adminAccess !== true && !this.#node.take(choice.from, choice.consumption)) return false;
    this.choices.push(choice);
    return true;
  }

  #undo({ from, consumption, alternative }: Choice): void {
    this.choices.pop();
    if (alternative.adminAccess !== true) this.#node.release(from, consumption);
  }

  #meetsConstraints(choice: Choice): boolean {
    return (choice.claim.spec.devices.constraints ?? []).every(({ matchAttribute, distinctAttribute, requests }) => {
      if (!appliesTo(requests, choice.alternative)) return true;
      const valueOf = ({ from }: Choice): string | undefined =>
        JSON.stringify(propertyOf(from.device.attributes, matchAttribute ?? distinctAttribute ?? "", from.driver));
      const own = valueOf(choice);
      const others = this.choices.filter(
        ({ claim, alternative }) => claim === choice.claim && appliesTo(requests, alternative),
      );
      return own !== undefined && others.every((other) => (valueOf(other) === own) === (matchAttribute !== undefined));
    });
  }

  /** The devices that the alternative selects, whether or not they are in use. */
  #offersFor(alternative: Alternative): readonly Offer[] {
    const known = this.#offers.get(alternative);
    if (known !== undefined) return known;
    const ofClass = this.#view.deviceClass(alternative.deviceClassName)?.spec.selectors ?? [];
    const expressions = [...ofClass, ...(alternative.selectors ?? [])].map(({ cel }) => cel?.expression ?? "");
    const rules = this.#view.taintRules();
    const offers = this.#node.devices.flatMap((from): Offer[] => {
      if (!expressions.every((expression) => this.#selects(expression, from, alternative))) return [];
      const taint = untolerated(deviceTaints(from, rules), alternative.tolerations ?? [], ["NoSchedule", "NoExecute"]);
      const consumption = consumptionOf(from, alternative.capacity?.requests);
      if (taint !== undefined || consumption === undefined) return [];
      return [{ from, consumption: from.device.allowMultipleAllocations === true ? consumption : undefined }];
    });
    this.#offers.set(alternative, offers);
    return offers;
  }

  #selects(expression: string, { driver, device }: PoolDevice, { name }: Alternative): boolean {
    if (this.problem !== undefined) return false;
    const result = this.#view.selects(expression, driver, device);
    if (typeof result === "boolean") return result;
    this.problem = `request ${name}: CEL runtime error: ${result.problem}`;
    return false;
  }
}

/** An empty list names all requests, and a request's name covers its alternatives. */
function appliesTo(requests: readonly string[] | undefined, { name }: Alternative): boolean {
  return (requests ?? []).length === 0 || (requests ?? []).some((own) => own === name || name.startsWith(`${own}/`));
}

/** The classes' configuration comes first, so that the claim's overrides it. An entry for all requests names none. */
function configOf(claim: ResourceClaim, choices: readonly Choice[], view: DeviceView): DeviceAllocationConfiguration[] {
  const chosen = [...new Set(choices.map(({ alternative }) => alternative))];
  const ofClasses = [...Map.groupBy(chosen, ({ deviceClassName }) => deviceClassName)].flatMap(([className, users]) =>
    (view.deviceClass(className)?.spec.config ?? []).map((config) => ({
      ...config,
      source: "FromClass",
      requests: users.map(({ name }) => name),
    })),
  );
  const own = (claim.spec.devices.config ?? []).filter(({ requests }) =>
    chosen.some((one) => appliesTo(requests, one)),
  );
  return [...ofClasses, ...own.map((config) => ({ ...config, source: "FromClaim" }))].map(({ requests, ...config }) =>
    chosen.every((one) => appliesTo(requests, one)) ? config : { ...config, requests },
  );
}

/** The nodes that reach all of the devices. A slice's selector has exactly one term. */
function selectorOf(choices: readonly Choice[], { metadata }: Node): NodeSelector | undefined {
  if (choices.some(({ from }) => (from.reach.nodeName ?? "") !== "" || from.device.bindsToNode === true))
    return {
      nodeSelectorTerms: [{ matchFields: [{ key: "metadata.name", operator: "In", values: [metadata.name ?? ""] }] }],
    };
  const terms = [...new Set(choices.flatMap(({ from }) => from.reach.nodeSelector?.nodeSelectorTerms ?? []))];
  const matchExpressions = terms.flatMap((term) => term.matchExpressions ?? []);
  const matchFields = terms.flatMap((term) => term.matchFields ?? []);
  return terms.length === 0 ? undefined : { nodeSelectorTerms: [{ matchExpressions, matchFields }] };
}
