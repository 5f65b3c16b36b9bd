// Infers type variables by unification, with CEL's gradual typing: `dyn` is compatible with everything, and a variable
// that meets two compatible types takes the more general one.
import { inferenceStepsMax } from "../limits.ts";
import { FatalIssue } from "../syntax/issues.ts";
import { dynType, isDynamic, isSameType, paramOf, type StaticType } from "./static-type.ts";

export class Inference {
  readonly #bindings = new Map<string, StaticType>();
  /** Earlier bindings, to undo a unification that fails halfway. */
  #trail: (readonly [string, StaticType | undefined])[] = [];
  readonly #isNullUniversal: boolean;
  #variables = 0;
  #steps = 0;

  /** `isNullUniversal`: null is compatible with every type, not only with messages. */
  constructor(isNullUniversal: boolean) {
    this.#isNullUniversal = isNullUniversal;
  }

  newVariable(): StaticType {
    return { kind: "parameter", name: `_var${this.#variables++}`, params: [] };
  }

  /** The types of a signature, with a new variable for each of its type parameters. */
  instantiate(types: readonly StaticType[]): readonly StaticType[] {
    const variables = new Map<string, StaticType>();
    const rename = (type: StaticType): StaticType => {
      if (type.kind !== "parameter")
        return type.params.length === 0 ? type : { ...type, params: type.params.map(rename) };
      const variable = variables.get(type.name) ?? this.newVariable();
      variables.set(type.name, variable);
      return variable;
    };
    return types.map(rename);
  }

  /** Whether the types are compatible in pairs. Variables are bound only if all are. */
  unify(given: readonly StaticType[], wanted: readonly StaticType[]): boolean {
    this.#trail = [];
    if (this.#unifyAll(given, wanted)) return true;
    for (const [name, before] of this.#trail.reverse()) {
      if (before === undefined) this.#bindings.delete(name);
      else this.#bindings.set(name, before);
    }
    return false;
  }

  /** Replaces bound variables. With `isFinal`, the others become `dyn`. */
  resolve(type: StaticType, isFinal = false): StaticType {
    this.#step();
    if (type.kind === "parameter") {
      const bound = this.#bindings.get(type.name);
      if (bound !== undefined) return this.resolve(bound, isFinal);
      return isFinal ? dynType : type;
    }
    return type.params.length === 0 ? type : { ...type, params: type.params.map((one) => this.resolve(one, isFinal)) };
  }

  #unifyAll(given: readonly StaticType[], wanted: readonly StaticType[]): boolean {
    return given.length === wanted.length && given.every((type, index) => this.#unify(type, wanted[index] ?? dynType));
  }

  #unify(a: StaticType, b: StaticType): boolean {
    this.#step();
    if (b.kind === "parameter") {
      const wasBound = this.#bindings.has(b.name);
      if (this.#bind(b, a)) return true;
      if (wasBound) return false;
    }
    if (a.kind === "parameter") return this.#bind(a, b);
    if (isDynamic(a) || isDynamic(b)) return true;
    if (a.kind === "null" || b.kind === "null") return this.#isNullUniversal || (isNullable(a) && isNullable(b));
    if (a.kind === "type") return b.kind === "type";
    return a.kind === b.kind && a.name === b.name && this.#unifyAll(a.params, b.params);
  }

  #bind(variable: StaticType, type: StaticType): boolean {
    if (isSameType(variable, type)) return true;
    const before = this.#bindings.get(variable.name);
    if (before !== undefined && !this.#unify(type, before)) return false;
    const after = before === undefined ? type : moreGeneral(type, before);
    if (this.#occurs(variable, after)) return before !== undefined;
    this.#trail.push([variable.name, before]);
    this.#bindings.set(variable.name, after);
    return true;
  }

  #occurs(variable: StaticType, within: StaticType): boolean {
    this.#step();
    if (within.kind !== "parameter") return within.params.some((param) => this.#occurs(variable, param));
    const bound = this.#bindings.get(within.name);
    return within.name === variable.name || (bound !== undefined && this.#occurs(variable, bound));
  }

  #step(): void {
    if (++this.#steps > inferenceStepsMax) throw new FatalIssue(0, "the types of the expression are too complex");
  }
}

function isNullable({ kind, isWrapper }: StaticType): boolean {
  return kind === "null" || kind === "opaque" || kind === "struct" || isWrapper === true;
}

/** Of two compatible types, the one that admits more values. */
export function moreGeneral(a: StaticType, b: StaticType): StaticType {
  return isAtLeastAsGeneral(a, b) ? a : b;
}

function isAtLeastAsGeneral(a: StaticType, b: StaticType): boolean {
  if (a.kind === "dyn" || a.kind === "parameter") return true;
  if (a.kind !== b.kind || a.name !== b.name) return false;
  return a.kind === "type" || a.params.every((param, index) => isAtLeastAsGeneral(param, paramOf(b, index)));
}
