// Provides the scheduler's view of resource claims, slices and device classes. An allocation counts as soon as it is
// chosen (assumed), until the informer shows it or its write has certainly failed.
import {
  type AllocationResult,
  type Device,
  type DeviceClass,
  deviceClassResourcePrefix,
  type DeviceRequestAllocationResult,
  type DeviceTaintRule,
  isExtendedResourceClaim,
  keyOf,
  type ObjectKey,
  parseTime,
  poolKey,
  type ResourceResourceClaim as ResourceClaim,
  resources,
  type ResourceSlice,
} from "@keelson/api";
import type * as Cel from "@keelson/cel";
import type { Informer, Informers } from "@keelson/control";
import type { ClaimPlan, DeviceView } from "@keelson/scheduling";
import { deviceSelectorsMax } from "./limits.ts";

type Selection = ReturnType<DeviceView["selects"]>;
/** A device object is replaced when its slice changes, so its results stay valid. */
type Selector = { readonly compiled: Cel.CompileResult; readonly results: WeakMap<Device, Selection> };

export type DeviceListeners = {
  /** A pod with claims may have become schedulable. */
  readonly onChange: () => void;
  /** A class has changed, and with it perhaps the extended resources that devices provide. */
  readonly onClass: () => void;
  /** A claim has changed that is or was reserved for this pod. */
  readonly onReserved: (pod: ObjectKey) => void;
};

export class DeviceFollower implements DeviceView {
  readonly #claims: Informer<ResourceClaim>;
  readonly #slices: Informer<ResourceSlice>;
  readonly #classes: Informer<DeviceClass>;
  readonly #rules: Informer<DeviceTaintRule>;
  readonly #onChange: () => void;
  /** One entry for each pod that is being bound with the claim. */
  readonly #assumed = new Set<ClaimPlan>();
  readonly #selectors = new Map<string, Selector>();
  #cel: typeof Cel | undefined;

  constructor(informers: Informers, { onChange, onClass, onReserved }: DeviceListeners) {
    this.#claims = informers.of(resources.resourceclaims, {
      indexes: { pool: ({ status }) => [...new Set(resultsOf(status?.allocation).map(poolOf))] },
    });
    this.#slices = informers.of(resources.resourceslices, {
      indexes: {
        node: ({ spec }) => [spec.nodeName ?? ""],
        pool: ({ spec }) => [poolKey(spec.driver, spec.pool.name)],
      },
    });
    this.#classes = informers.of(resources.deviceclasses, {
      indexes: { resource: ({ spec }) => (spec.extendedResourceName === undefined ? [] : [spec.extendedResourceName]) },
    });
    this.#rules = informers.of(resources.devicetaintrules);
    this.#onChange = onChange;
    this.#classes.onChange(onClass);
    this.#claims.onChange(({ object, previous }) => {
      for (const claim of [previous, object])
        for (const { name } of claim?.status?.reservedFor ?? []) onReserved(`${claim?.metadata.namespace}/${name}`);
    });
    for (const informer of [this.#claims, this.#slices, this.#classes, this.#rules]) informer.onChange(onChange);
  }

  /** Whether `selects` may be called. */
  get isLoaded(): boolean {
    return this.#cel !== undefined;
  }

  /** CEL is loaded only in clusters that use devices. */
  async load(): Promise<void> {
    this.#cel ??= await import("@keelson/cel");
  }

  claim(key: ObjectKey): ResourceClaim | undefined {
    const claim = this.#claims.get(key);
    if (claim === undefined || claim.status?.allocation !== undefined) return claim;
    const assumed = this.#assumed.values().find((plan) => plan.claim.metadata.uid === claim.metadata.uid);
    return assumed === undefined ? claim : { ...claim, status: { allocation: assumed.allocation } };
  }

  deviceClass(name: string): DeviceClass | undefined {
    return this.#classes.get(name);
  }

  /** Of several classes with the same `extendedResourceName`, the newest counts, and then the first by name. */
  classOfResource(resource: string): DeviceClass | undefined {
    if (resource.startsWith(deviceClassResourcePrefix))
      return this.#classes.get(resource.slice(deviceClassResourcePrefix.length));
    const createdMs = ({ metadata }: DeviceClass): number => parseTime(metadata.creationTimestamp) ?? 0;
    const named = this.#classes.by("resource", resource);
    return named.toSorted((a, b) => createdMs(b) - createdMs(a) || (keyOf(a) < keyOf(b) ? -1 : 1))[0];
  }

  extendedClaimOf(pod: { readonly namespace: string; readonly uid: string }): ResourceClaim | undefined {
    const owned = this.#claims.by("owner", pod.uid).filter(({ metadata }) => metadata.namespace === pod.namespace);
    const claim = owned.find(isExtendedResourceClaim);
    return claim === undefined ? undefined : this.claim(keyOf(claim));
  }

  slicesOfNode(name: string): readonly ResourceSlice[] {
    return this.#slices.by("node", name);
  }

  slicesOfPool(pool: string): readonly ResourceSlice[] {
    return this.#slices.by("pool", pool).toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  }

  allocated(pool: string): readonly DeviceRequestAllocationResult[] {
    const byClaim = new Map<string | undefined, AllocationResult | undefined>();
    // A claim that is still to be created has no UID. Its devices count twice from its allocation until the assumption ends.
    for (const { claim, allocation } of this.#assumed) byClaim.set(claim.metadata.uid ?? keyOf(claim), allocation);
    for (const { metadata, status } of this.#claims.by("pool", pool)) byClaim.set(metadata.uid, status?.allocation);
    return [...byClaim.values()].flatMap(resultsOf).filter((result) => poolOf(result) === pool);
  }

  taintRules(): readonly DeviceTaintRule[] {
    return this.#rules.list();
  }

  selects(expression: string, driver: string, device: Device): Selection {
    const cel = this.#cel;
    if (cel === undefined) return { problem: "CEL is not loaded" };
    let selector = this.#selectors.get(expression);
    if (selector === undefined) {
      if (this.#selectors.size >= deviceSelectorsMax) this.#selectors.clear();
      selector = { compiled: cel.compileDeviceSelector(expression), results: new WeakMap() };
      this.#selectors.set(expression, selector);
    }
    const { compiled, results } = selector;
    if (!compiled.ok) return compiled;
    const known = results.get(device);
    if (known !== undefined) return known;
    const run = compiled.program.run(cel.deviceVariables(driver, device));
    const result = !run.ok ? run : typeof run.value === "boolean" ? run.value : { problem: "the result is not a bool" };
    results.set(device, result);
    return result;
  }

  /** Returns the function that ends the assumption. */
  assume(plans: readonly ClaimPlan[]): () => void {
    for (const plan of plans) this.#assumed.add(plan);
    return () => {
      for (const plan of plans) this.#assumed.delete(plan);
      this.#onChange();
    };
  }

  /** Resolves when the informer shows the claims as of this revision. */
  reached(revision: number): Promise<void> {
    return this.#claims.reached(revision);
  }
}

function resultsOf(allocation: AllocationResult | undefined): readonly DeviceRequestAllocationResult[] {
  return allocation?.devices?.results ?? [];
}

function poolOf({ driver, pool }: DeviceRequestAllocationResult): string {
  return poolKey(driver, pool);
}
