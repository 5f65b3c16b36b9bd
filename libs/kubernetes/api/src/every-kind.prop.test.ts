// Property test: no object of any built-in kind makes decoding, defaulting, preparation, validation, managed fields,
// tables, conversion or patching throw.
import { utf8 } from "@keelson/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { arbitraryValue } from "../testing/arbitrary-value.ts";
import { convertTo } from "./convert/convert.ts";
import { decodeBody } from "./decode/decode-body.ts";
import { builtinKinds } from "./kinds/builtin-kinds.ts";
import type { Kind } from "./kinds/kind.ts";
import { applyConfiguration } from "./managed/apply.ts";
import { trackManagedFields } from "./managed/track.ts";
import type { KubeObject } from "./object/kube-object.ts";
import { strategyOf } from "./strategies/strategies.ts";
import { applyPatch, patchMediaTypes } from "./patch/apply-patch.ts";
import { invalid } from "./status/status.ts";
import { tableOf } from "./tables/table.ts";

const now = "2024-01-01T00:00:00Z";
const stored = builtinKinds.all.filter((kind) => kind.definition !== undefined);

function received(kind: Kind, body: unknown): KubeObject {
  const expected = { group: kind.group, version: kind.version, kind: kind.kind, definition: kind.definition };
  const decoded = decodeBody(utf8(JSON.stringify(body)), "application/json", { expected, fieldValidation: "Strict" });
  if (!decoded.ok) throw new Error(`${kind.kind}: ${decoded.status.message}`);
  return decoded.object;
}

function walkThrough(kind: Kind, body: unknown, other: unknown): void {
  const strategy = strategyOf(kind);
  const created = strategy.prepareForCreate(strategy.defaults(received(kind, body)));
  invalid(kind, "x", strategy.validateCreate(created));
  const old = trackManagedFields(kind, created, undefined, { manager: "a", subresource: "", now });
  for (const subresource of ["", "status"]) {
    const updated = strategy.prepareForUpdate(strategy.defaults(received(kind, other)), old, subresource);
    strategy.validateUpdate(updated, old, subresource);
    const tracked = trackManagedFields(kind, updated, old, { manager: "b", subresource, now });
    tableOf(kind, [tracked], { nowMs: 0, includeObject: "Metadata" });
    convertTo(tracked, { group: kind.group, version: kind.version === "v1" ? "v2" : "v1" });
  }
  applyPatch(old, utf8(JSON.stringify(other)), patchMediaTypes.strategic, kind.definition);
  const configuration = { ...(other as object), apiVersion: created.apiVersion, kind: kind.kind };
  const request = { manager: "c", subresource: "", now, force: true, fieldValidation: "Ignore" as const };
  applyConfiguration(kind, old, utf8(JSON.stringify(configuration)), request);
}

describe.each(stored)("$group/$version $kind", (kind) => {
  const value = arbitraryValue({ of: "definition", name: kind.definition as string });

  it("survives every body", async () => {
    let seen = 0;
    await fc.assert(
      fc.property(value, value, (body, other) => {
        walkThrough(kind, body, other);
        seen++;
      }),
      { numRuns: 8, seed: 7 },
    );
    expect(seen).toBeGreaterThanOrEqual(8);
  });

  it("has stable defaults", async () => {
    await fc.assert(
      fc.property(value, (body) => {
        const once = strategyOf(kind).defaults(received(kind, body));
        expect(JSON.stringify(strategyOf(kind).defaults(once))).toBe(JSON.stringify(once));
      }),
      { numRuns: 4, seed: 11 },
    );
  });
});
