// Finds the fields of a release that are behind a feature gate that is off by default. Upstream accepts and drops them.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseYaml } from "../src/decode/yaml-parser.ts";
import type { GatedFields } from "./message-facts.ts";

type Gate = { readonly name: string; readonly versionedSpecs: readonly { readonly default: boolean }[] };

/** Gated fields that earlier Keelson releases stored, and that are therefore still stored. */
const storedBefore: ReadonlySet<string> = new Set([
  "coordination.v1.LeaseSpec.preferredHolder",
  "coordination.v1.LeaseSpec.strategy",
  "core.v1.TypedObjectReference.namespace",
]);

/** Returns a lookup from a definition (`core.v1.PodSpec`) and JSON field name to its disabled gate, if any. */
export function readClosedGates(
  gated: GatedFields,
  kubernetes: string,
): (definition: string, json: string) => string | undefined {
  const path = "test/compatibility_lifecycle/reference/versioned_feature_list.yaml";
  const gates = parseYaml(readFileSync(join(kubernetes, path), "utf8"));
  if (!gates.ok) throw new Error(`${path}: ${gates.message}`);
  const closed = new Set(
    (gates.value as readonly Gate[])
      .filter(({ versionedSpecs }) => versionedSpecs.at(-1)?.default === false)
      .map(({ name }) => name),
  );
  return (definition, json) =>
    storedBefore.has(`${definition}.${json}`)
      ? undefined
      : gated
          .get(definition)
          ?.get(json)
          ?.find((gate) => closed.has(gate));
}
