// Deprecated aliases and exports that Keelson no longer uses, kept for programs written against earlier releases.
import type { Kind } from "./kinds/kind.ts";
import type { FailureStatus } from "./status/status.ts";
import { mustMatch } from "./validation/names.ts";

/** @deprecated Use `strategyOf`. */
export { strategyOf as pageOf } from "./strategies/strategies.ts";
/** @deprecated Use `defineStrategy`. */
export { defineStrategy as definePage } from "./strategies/strategy.ts";
/** @deprecated Use `AnyStrategy`. */
export type { AnyStrategy as AnyPage } from "./strategies/strategy.ts";
/** @deprecated Use `KindStrategy`. */
export type { KindStrategy as Page } from "./strategies/strategy.ts";
/** @deprecated Use `StrategySpec`. */
export type { StrategySpec as PageSpec } from "./strategies/strategy.ts";

/** @deprecated Splits a store key made by `storageKey`; undefined when it does not belong to `kind`. */
export function parseStorageKey(
  kind: Kind,
  key: string,
): { readonly namespace: string; readonly name: string } | undefined {
  if (!key.startsWith(`${kind.keyPrefix}/`)) return undefined;
  const parts = key.slice(kind.keyPrefix.length + 1).split("/");
  if (parts.length !== (kind.namespaced ? 2 : 1) || parts.includes("")) return undefined;
  return kind.namespaced
    ? { namespace: parts[0] as string, name: parts[1] as string }
    : { namespace: "", name: parts[0] as string };
}

/** @deprecated True for anything shaped like a Status of failure. */
export function isFailureStatus(value: unknown): value is FailureStatus {
  return (
    typeof value === "object" &&
    value !== null &&
    "kind" in value &&
    value.kind === "Status" &&
    "status" in value &&
    value.status === "Failure"
  );
}

/** @deprecated Names of environment variables. */
export function environmentNameProblems(name: string): string[] {
  if (/^[-._a-zA-Z][-._a-zA-Z0-9]*$/.test(name)) return [];
  const text =
    "a valid environment variable name must consist of alphabetic characters, digits, '_', '-', or '.', and must not start with a digit";
  return [mustMatch(text, "[-._a-zA-Z][-._a-zA-Z0-9]*", "my.env-name", "MY_ENV.NAME", "MyEnvName1")];
}
