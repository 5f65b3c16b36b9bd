// Proves that the text of a fault names exactly that fault, and that damaged text is rejected or names another one.
import { createPrng, type Prng } from "@keelson/base";
import { expect, test } from "vitest";
import { type Fault, formatFault, parseFault, readFaultKinds, writeFaultKinds } from "./fault.ts";

function randomFault(prng: Prng): Fault {
  const resource = prng.pick(["pods", "widgets.v2.example-1.com", "all"]);
  const step = prng.below(30);
  if (prng.chance(0.5))
    return { kind: prng.pick(readFaultKinds), resource, from: step + 1, to: step + 1 + prng.below(3) };
  const verb = prng.pick(["create", "update", "patch", "delete", "deletecollection"]);
  const write = { step, verb, resource: resource + prng.pick(["", "/status"]), nth: 1 + prng.below(20) };
  return { kind: prng.pick(writeFaultKinds), write };
}

test("a fault survives its text, which a shell and a list flag leave alone", () => {
  const prng = createPrng(1);
  for (let round = 0; round < 300; round++) {
    const fault = randomFault(prng);
    const text = formatFault(fault);
    expect(parseFault(text)).toEqual(fault);
    expect(text).toMatch(/^[\w:./-]+$/);
    const at = prng.below(text.length);
    const damaged = text.slice(0, at) + prng.pick([":", " ", "-", "x", "\n", ""]) + text.slice(at + 1);
    const parsed = parseFault(damaged);
    expect(parsed === undefined || formatFault(parsed) === damaged, damaged).toBe(true);
  }
});

test.each([
  "",
  "kill",
  "kill:1:get:pods:1",
  "kill:1:create:pods:0",
  "skip:3-2:pods",
  "lag:0-1:pods",
  "stale:1-2:pods/status",
])("%j is no fault", (text) => expect(parseFault(text)).toBeUndefined());
