// A strategy holds a kind's defaults, the fields the server sets on create and update, and its validation. A spec is
// data plus small functions over drafts of the kind's own type; `strategyOf` turns it into the functions that the verbs
// call. To add behaviour to a kind, write a strategy in this folder and list it in `strategies.ts`.
import type { FieldProblem } from "../status/status.ts";
import type { Draft } from "../object/json.ts";
import type { KubeObject } from "../object/kube-object.ts";
import type { Problems } from "../validation/problems.ts";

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
  /** Marks an object that cannot be deleted immediately; `now` is RFC 3339. */
  readonly onDelete?: ((object: T, now: string) => KubeObject) | undefined;
  readonly validate?: ((object: T, problems: Problems) => void) | undefined;
  /** Validation that applies to new objects only; runs after `validate`. */
  readonly validateCreate?: ((object: T, problems: Problems) => void) | undefined;
  /** Validates an update; runs after `validate`, and not for the status subresource. */
  readonly validateUpdate?: ((object: T, old: T, problems: Problems) => void) | undefined;
  /** Validates an update of the status subresource. */
  readonly validateStatus?: ((object: T, old: T, problems: Problems) => void) | undefined;
  /** Validates an update of the approval subresource. */
  readonly validateApproval?: ((object: T, old: T, problems: Problems) => void) | undefined;
  /** Validates an update of the resize subresource. */
  readonly validateResize?: ((object: T, old: T, problems: Problems) => void) | undefined;
  /** Rules for names; default: DNS subdomain. */
  readonly nameProblems?: ((name: string) => readonly string[]) | undefined;
  /** `metadata.generation` counts changes of everything but metadata and status. */
  readonly hasGeneration?: boolean | undefined;
  /** False if a PUT must specify a resourceVersion; default true. */
  readonly allowUnconditionalUpdate?: boolean | undefined;
  /** True if a PUT to a missing object creates it. */
  readonly allowCreateOnUpdate?: boolean | undefined;
  /** Status defaulting and validation do not read the spec, so a status patch can skip it. */
  readonly hasStatusApart?: boolean | undefined;
  /** The status subresource may also change labels. */
  readonly statusMayChangeLabels?: boolean | undefined;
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
  readonly allowUnconditionalUpdate: boolean;
  readonly allowCreateOnUpdate: boolean;
  readonly hasGeneration: boolean;
  readonly hasStatusApart: boolean;
};
