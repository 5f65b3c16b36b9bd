// Provides the scheduler's view of resource claims, slices and device classes. An allocation counts as soon as it is
// chosen (assumed), until the informer shows it or its write has certainly failed.
import {
  type AllocationResult,
  type Device,
  type DeviceClass,
  type DeviceRequestAllocationResult,
  type DeviceTaintRule,
  keyOf,
  type ObjectKey,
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

  /** `onChange` is called when a pod with claims may have become schedulable. */
  constructor(informers: Informers, onChange: () => void) {
    this.#claims = informers.of(resources.resourceclaims, {
      indexes: { pool: ({ status }) => [...new Set(resultsOf(status?.allocation).map(poolOf))] },
    });
    this.#slices = informers.of(resources.resourceslices, {
      indexes: {
        node: ({ spec }) => [spec.nodeName ?? ""],
        pool: ({ spec }) => [poolKey(spec.driver, spec.pool.name)],
      },
    });
    this.#classes = informers.of(resources.deviceclasses);
    this.#rules = informers.of(resources.devicetaintrules);
    this.#onChange = onChange;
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

  slicesOfNode(name: string): readonly ResourceSlice[] {
    return this.#slices.by("node", name);
  }

  slicesOfPool(pool: string): readonly ResourceSlice[] {
    return this.#slices.by("pool", pool).toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  }

  allocated(pool: string): readonly DeviceRequestAllocationResult[] {
    const byClaim = new Map<string | undefined, AllocationResult | undefined>();
    for (const { claim, allocation } of this.#assumed) byClaim.set(claim.metadata.uid, allocation);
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
