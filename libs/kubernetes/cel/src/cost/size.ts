// The terms of Kubernetes' cost model, shared by the estimate at compile time and the meter at run time.
import type { StaticType } from "../check/static-type.ts";
import type { Value } from "../runtime/value.ts";

/** Bounds on the length of a string, list or map. */
export type Size = { readonly min: number; readonly max: number };

/** Sizes and costs saturate here, as 64-bit counters do. */
export const unbounded = 2 ** 64;
export const unknownSize: Size = { min: 0, max: unbounded };

export const literalCosts = { list: 10, map: 30, struct: 40 } as const;

/** What the estimate knows about an argument. */
export type Operand = {
  readonly type: StaticType;
  readonly size: Size;
  /** The size of each item, if the operand is a list. */
  readonly itemSize: Size;
  /** The value, if the operand is a literal. */
  readonly literal: Value | undefined;
};

/** The worst-case cost of a call without its arguments, and the size of its result if that is known. */
export type CallEstimate = { readonly cost: number; readonly size?: Size };

export function exactly(size: number): Size {
  return { min: size, max: size };
}

export function upTo(max: number): Size {
  return { min: 0, max: Math.min(max, unbounded) };
}

export function union(a: Size, b: Size): Size {
  return { min: Math.min(a.min, b.min), max: Math.max(a.max, b.max) };
}

export function sum(a: Size, b: Size): Size {
  return { min: a.min + b.min, max: Math.min(a.max + b.max, unbounded) };
}

/** The cost of reading a string of this length once. */
export function scanCost(length: number): number {
  return Math.ceil(length * 0.1);
}

/** The cost of matching a regular expression, from the lengths of both. */
export function matchCost(textLength: number, patternLength: number): number {
  return scanCost(textLength + 1) * Math.ceil(patternLength * 0.25);
}
