// Runs the controllers that cover every resource, including custom ones: the namespace controller and the garbage
// collector. They restart when a CRD adds a resource, changes its served version, or has been deleted.
import {
  type ControllerSpec,
  type CustomResourceDefinition,
  jsonEqual,
  resourceId,
  resources,
  resourceType,
} from "@keelson/api";
import type { ResourceType } from "@keelson/api";
import { type ControlLoopWorld, declareInformers, type Informers, runController } from "@keelson/control";
import type { OwnedScope, Scope } from "@keelson/ports";

/** Debounce interval, since CRDs are usually installed in batches. */
const settleMs = 200;
/** A deleted CRD is kept for at least this long, so that the informers have seen the last dependents of its objects. */
const lingerMs = 10_000;

type MakeControllers = (types: readonly ResourceType[]) => readonly ControllerSpec[];

/** The resources of the established CRDs, and of deleted ones until their garbage is collected. */
export class CustomResources {
  readonly #informers: Informers;
  readonly #make: MakeControllers;
  /** By resource id, which is also the name of the CRD. */
  readonly #types = new Map<string, ResourceType>();
  /** Those of `#types` whose CRD is gone. */
  readonly #deleted = new Set<ResourceType>();
  /** The resources that have left `#types`, and still have an informer. */
  readonly #retired = new Map<string, ResourceType>();
  /** The resource ids that each set of controllers reads, from its declaration until it has stopped. */
  readonly #readers = new Map<OwnedScope, ReadonlySet<string>>();
  #isRetiring = false;
  #changes = 0;
  #changed: (() => void) | undefined;

  /** `make` creates the controllers for these custom resources plus the built-in ones. `scope` is that of the process. */
  constructor(informers: Informers, scope: Scope, make: MakeControllers) {
    this.#informers = informers;
    this.#make = make;
    this.#declare();
    informers.of(resources.customresourcedefinitions).onChange(({ key, object }) => {
      const known = this.#types.get(key);
      const type = object === undefined ? undefined : typeOf(object);
      if (type !== undefined) this.#add(type, known);
      if (object !== undefined || known === undefined) return;
      this.#deleted.add(known);
      if (!this.#isRetiring) scope.run("deleted CRDs", () => this.#retireDeleted(scope));
    });
  }

  /** Runs the controllers until the scope stops. */
  async run(world: ControlLoopWorld, scope: Scope): Promise<void> {
    let running: OwnedScope | undefined;
    let seen = -1;
    while (!scope.stopped) {
      if (seen === this.#changes) await this.#news(scope);
      if (seen !== -1) await scope.sleep(settleMs);
      seen = this.#changes;
      const specs = this.#declare();
      const next = scope.child("custom resources");
      this.#readers.set(next, new Set(this.#types.keys()));
      // A resource that has not synced yet would appear to be empty.
      await this.#informers.synced();
      await this.#stop(running);
      running = next;
      if (!scope.stopped) for (const spec of specs) runController(world, running, spec);
    }
    await this.#stop(running);
  }

  #add(type: ResourceType, known: ResourceType | undefined): void {
    if (known !== undefined) this.#deleted.delete(known);
    if (jsonEqual(known, type)) return;
    this.#types.set(resourceId(type), type);
    this.#retired.delete(resourceId(type));
    this.#informers.moved(type);
    // Standbys keep warm caches too.
    this.#declare();
    this.#announceChange();
  }

  #declare(): readonly ControllerSpec[] {
    const specs = this.#make([...this.#types.values()]);
    for (const spec of specs) declareInformers(this.#informers, spec);
    return specs;
  }

  async #retireDeleted(scope: Scope): Promise<void> {
    this.#isRetiring = true;
    while (this.#deleted.size > 0 && !scope.stopped) {
      const due = new Set(this.#deleted);
      await scope.sleep(lingerMs);
      const needed = this.#typesWithGarbage();
      for (const type of due) {
        if (!this.#deleted.has(type) || needed.has(resourceId(type))) continue;
        this.#deleted.delete(type);
        this.#types.delete(resourceId(type));
        this.#retired.set(resourceId(type), type);
        this.#announceChange();
      }
      this.#removeUnreadInformers();
    }
    this.#isRetiring = false;
  }

  /** The ids of the deleted resources that the garbage collector still needs: it spares a dependent of an unknown kind. */
  #typesWithGarbage(): ReadonlySet<string> {
    const all = this.#informers.all();
    const ids = new Set([...this.#deleted].map(resourceId));
    const deleted = all.filter(({ type }) => ids.has(resourceId(type)));
    const needed = new Set(deleted.filter(({ size }) => size > 0).map(({ type }) => resourceId(type)));
    const byKind = Map.groupBy(deleted, ({ type }) => type.kind);
    for (const { metadata } of all.flatMap((informer) => informer.list()))
      for (const { kind, uid } of metadata?.ownerReferences ?? []) {
        const owner = byKind.get(kind)?.find(({ type }) => this.#informers.gone(type, uid));
        if (owner !== undefined) needed.add(resourceId(owner.type));
      }
    return needed;
  }

  async #stop(controllers: OwnedScope | undefined): Promise<void> {
    if (controllers === undefined) return;
    await controllers.stop();
    this.#readers.delete(controllers);
    this.#removeUnreadInformers();
  }

  #removeUnreadInformers(): void {
    for (const [id, type] of this.#retired) {
      if ([...this.#readers.values()].some((ids) => ids.has(id))) continue;
      this.#retired.delete(id);
      this.#informers.remove(type);
    }
  }

  #announceChange(): void {
    this.#changes++;
    this.#changed?.();
  }

  #news(scope: Scope): Promise<void> {
    return new Promise((resolve) => {
      const forget = scope.onStop(resolve);
      this.#changed = () => {
        forget();
        resolve();
      };
    });
  }
}

/** Undefined until the CRD is established. Uses the storage version if it is served. */
function typeOf({ spec, status }: CustomResourceDefinition): ResourceType | undefined {
  const isEstablished = status?.conditions?.some(
    ({ type, status: value }) => type === "Established" && value === "True",
  );
  const served = spec.versions.filter((version) => version.served);
  const version = served.find(({ storage }) => storage) ?? served[0];
  const names = status?.acceptedNames;
  if (isEstablished !== true || names === undefined || version === undefined) return undefined;
  return resourceType(spec.group, version.name, names.plural, names.kind, spec.scope === "Namespaced");
}
