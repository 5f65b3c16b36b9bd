// Runs the controllers that cover every resource, including custom ones: the namespace controller and the garbage
// collector. They restart when a CRD adds a resource or changes its served version.
import { type ControllerSpec, type CustomResourceDefinition, resourceId, resources, resourceType } from "@keelson/api";
import type { ResourceType } from "@keelson/api";
import { type ControlLoopWorld, declareInformers, type Informers, runController } from "@keelson/control";
import type { OwnedScope, Scope } from "@keelson/ports";

/** Debounce interval, since CRDs are usually installed in batches. */
const settleMs = 200;

/** The resources of all definitions that were ever established while this process ran. */
export class CustomResources {
  readonly #informers: Informers;
  readonly #make: (types: readonly ResourceType[]) => readonly ControllerSpec[];
  readonly #types = new Map<string, ResourceType>();
  #changes = 0;
  #changed: (() => void) | undefined;

  /** `make` creates the controllers for these custom resources plus the built-in ones. */
  constructor(informers: Informers, make: (types: readonly ResourceType[]) => readonly ControllerSpec[]) {
    this.#informers = informers;
    this.#make = make;
    this.#declare();
    informers.of(resources.customresourcedefinitions).onChange(({ object }) => {
      const type = object === undefined ? undefined : typeOf(object);
      if (type === undefined || this.#types.get(resourceId(type))?.version === type.version) return;
      this.#types.set(resourceId(type), type);
      this.#informers.moved(type);
      this.#changes++;
      // Standbys keep warm caches too.
      this.#declare();
      this.#changed?.();
    });
  }

  #declare(): readonly ControllerSpec[] {
    const specs = this.#make([...this.#types.values()]);
    for (const spec of specs) declareInformers(this.#informers, spec);
    return specs;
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
      // A resource that has not synced yet would appear to be empty.
      await this.#informers.synced();
      if (scope.stopped) return;
      await running?.stop();
      running = scope.child("custom resources");
      for (const spec of specs) runController(world, running, spec);
    }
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
