// A strategy holds a kind's defaults, the fields the server sets on create and update, its validation, warnings and
// columns. A spec is data plus small functions over the kind's own type; `strategyOf` turns it into the functions that
// the verbs call. The strategies of the built-in kinds are in `../groups/`.
import type { Draft } from "../object/json.ts";
import type { KubeObject } from "../object/kube-object.ts";
import type { FieldProblem } from "../status/status.ts";
import type { AnyPrinter } from "../tables/printer.ts";
import type { Problems } from "../validation/problems.ts";
import type { ClientMetadata } from "./status-update.ts";

/** The declaration of a strategy. Every field is optional. */
export type StrategySpec<T extends KubeObject> = {
  /** Fills absent fields. Runs on every body that is written. */
  readonly defaults?: ((draft: Draft<T>) => void) | undefined;
  /** Status of a new object; clients cannot set one. Default `{}` for kinds with a status subresource. */
  readonly initialStatus?: ((object: T) => unknown) | undefined;
  /** Sets server-managed fields on create. `metadata.name` and `metadata.uid` are already set. */
  readonly onCreate?: ((draft: Draft<T>) => void) | undefined;
  /** Resets fields that an update may not change. */
  readonly onUpdate?: ((draft: Draft<T>, old: T) => void) | undefined;
  /** Adjusts the result of a status update. */
  readonly onStatusUpdate?: ((object: T, old: T) => T) | undefined;
  /** Marks an object that cannot be deleted immediately; `now` is RFC 3339. */
  readonly onDelete?: ((object: T, now: string) => KubeObject) | undefined;
  readonly deletion?: DeletionRules<T> | undefined;
  /** Validates on create and update. An update is not rejected for problems that the stored object already has. */
  readonly validate?: ((object: T, problems: Problems) => void) | undefined;
  /** Validation that applies to new objects only; runs after `validate`. */
  readonly validateCreate?: ((object: T, problems: Problems) => void) | undefined;
  /** Validates an update; runs after `validate`, and not for the status subresource. */
  readonly validateUpdate?: ((object: T, old: T, problems: Problems) => void) | undefined;
  /** Validates an update of the status subresource. */
  readonly validateStatus?: ((object: T, old: T, problems: Problems) => void) | undefined;
  /** Subresources other than `status` that update a part of the object, by name. */
  readonly subresources?: Readonly<Record<string, SubresourceSpec<T>>> | undefined;
  /** Warnings about a valid object; `old` is undefined on create. */
  readonly warnings?: ((object: T, old: T | undefined) => readonly string[]) | undefined;
  /** Warnings about an update of the status subresource. */
  readonly statusWarnings?: ((object: T, old: T) => readonly string[]) | undefined;
  /** The columns of `kubectl get`; default: name and age. */
  readonly printer?: AnyPrinter | undefined;
  /** Rules for names; default: DNS subdomain. */
  readonly nameProblems?: ((name: string) => readonly string[]) | undefined;
  /** `metadata.generation` counts changes of everything but metadata and status. */
  readonly hasGeneration?: boolean | undefined;
  /** It also counts changes of the annotations, except those made through a subresource. */
  readonly generationCountsAnnotations?: boolean | undefined;
  /** False if a PUT must specify a resourceVersion; default true. */
  readonly allowUnconditionalUpdate?: boolean | undefined;
  /** True if a PUT to a missing object creates it. */
  readonly allowCreateOnUpdate?: boolean | undefined;
  /** Status defaulting and validation do not read the spec, so a status patch can skip it. */
  readonly hasStatusApart?: boolean | undefined;
  /** The metadata that the status subresource cannot change. Default: none; for custom resources, all of it. */
  readonly statusKeeps?: readonly ClientMetadata[] | undefined;
};

/** Where the deletion of a kind differs from the usual. */
export type DeletionRules<T extends KubeObject = KubeObject> = {
  /** How long the object stays after a request that asks for `asked` seconds; default 0. */
  readonly graceSeconds?: (object: T, asked: number | undefined) => number;
  /** Dependents stay unless the request says otherwise. */
  readonly orphansByDefault?: boolean;
  /** Finalizers outside the metadata. */
  readonly finalizers?: (object: T) => readonly string[];
  /** Adjusts an object that has just been given its deletionTimestamp. */
  readonly onTerminating?: (object: T) => T;
};

/** A subresource that updates a part of its object, such as `pods/resize`. */
export type SubresourceSpec<T extends KubeObject> = {
  /** Returns `old` with the part of `object` that the subresource may change. */
  readonly prepare: (object: T, old: T) => T;
  /** Replaces the kind's own validation. */
  readonly validate?: ((object: T, old: T, problems: Problems) => void) | undefined;
  /** Rejects every update of a stored object that does not support the subresource. */
  readonly validateTarget?: ((old: T, problems: Problems) => void) | undefined;
};

/** A strategy with its object type erased. The table of strategies passes it only objects of its own kind. */
export type AnyStrategy = StrategySpec<KubeObject>;

/** Declares the strategy of a kind. */
export function defineStrategy<T extends KubeObject>(spec: StrategySpec<T>): AnyStrategy {
  return spec as unknown as AnyStrategy;
}

/** The complete strategy of a kind, as the verbs call it. */
export type KindStrategy = {
  readonly defaults: (object: KubeObject) => KubeObject;
  readonly prepareForCreate: (object: KubeObject) => KubeObject;
  readonly prepareForUpdate: (object: KubeObject, old: KubeObject, subresource: string) => KubeObject;
  readonly prepareForDelete: (object: KubeObject, now: string) => KubeObject;
  readonly validateCreate: (object: KubeObject) => readonly FieldProblem[];
  readonly validateUpdate: (object: KubeObject, old: KubeObject, subresource: string) => readonly FieldProblem[];
  readonly warningsOnCreate: (object: KubeObject) => readonly string[];
  readonly warningsOnUpdate: (object: KubeObject, old: KubeObject, subresource: string) => readonly string[];
  readonly allowUnconditionalUpdate: boolean;
  readonly allowCreateOnUpdate: boolean;
  readonly hasGeneration: boolean;
  readonly generationCountsAnnotations: boolean;
  readonly hasStatusApart: boolean;
  readonly deletion: DeletionRules;
};
