// Proves for generated interleavings of three machines that none encrypts with a key that another lacks, that Secrets are
// rewritten only once all encrypt with the newest key, and that every rotation ends.
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  emptyKeyring,
  type Keyring,
  mergeKeyrings,
  parseKeyring,
  renderKeyring,
  withNewestKeyActive,
  withNewKey,
} from "./keyring.ts";
import { describeUnfinished, type EncryptionFacts, holderOf, type KeyHolder, nextStep } from "./next-step.ts";
import type { Progress } from "./progress.ts";

type Machine = { readonly name: string; keyring: Keyring; published: KeyHolder };
type Action = {
  readonly kind: "publish" | "fetch" | "adopt" | "lead" | "rotate";
  readonly by: number;
  readonly from: number;
};

/** The machines and the store. Any machine may lead at any time, which covers more than a change of the leader. */
class Cluster {
  readonly machines: readonly Machine[] = ["a", "b", "c"].map((name) => ({
    name,
    keyring: emptyKeyring,
    published: holderOf(name, emptyKeyring),
  }));
  progress: Progress = {};
  rewrites = 0;

  factsOf({ name, keyring }: Machine): EncryptionFacts {
    return {
      own: holderOf(name, keyring),
      holders: this.machines.map(({ published }) => published),
      progress: this.progress,
    };
  }

  act({ kind, by, from }: Action): void {
    const [own, other] = [this.machines[by], this.machines[from]] as [Machine, Machine];
    if (kind === "publish") own.published = holderOf(own.name, own.keyring);
    if (kind === "fetch") own.keyring = mergeKeyrings(own.keyring, other.keyring);
    if (kind === "adopt") own.keyring = mergeKeyrings(own.keyring, { keys: [], active: other.published.active });
    if (kind === "rotate" && describeUnfinished(this.factsOf(own)) === undefined)
      this.progress = { ...this.progress, retired: own.keyring.active };
    if (kind === "lead") this.#lead(own);
    const isHeldByAll = (key: string): boolean =>
      this.machines.every(({ keyring }) => keyring.keys.some(({ name }) => name === key));
    assert(own.keyring.active === undefined || isHeldByAll(own.keyring.active), "every machine can decrypt");
  }

  #lead(own: Machine): void {
    const { kind } = nextStep(this.factsOf(own));
    if (kind === "add-key") own.keyring = withNewKey(own.keyring);
    if (kind === "activate") own.keyring = withNewestKeyActive(own.keyring);
    if (kind !== "rewrite") return;
    for (const { published } of this.machines) assert.equal(published.active, own.keyring.active);
    this.progress = { ...this.progress, rewrittenWith: own.keyring.active };
    this.rewrites++;
  }

  /** Every machine hears from every other, and then the first leads. */
  runRound(): void {
    for (const kind of ["fetch", "adopt", "publish"] as const)
      for (const by of [0, 1, 2]) for (const from of [0, 1, 2]) this.act({ kind, by, from });
    this.act({ kind: "lead", by: 0, from: 0 });
  }
}

const machine = fc.integer({ min: 0, max: 2 });
const action = fc.record({
  kind: fc.constantFrom("publish", "fetch", "adopt", "lead", "rotate"),
  by: machine,
  from: machine,
});
const roundsToFinish = 5;

test("no machine encrypts with a key that another lacks, and every rotation ends", async () => {
  let rotations = 0;
  const events = fc.array(fc.oneof({ arbitrary: action, weight: 6 }, fc.constant("round" as const)), {
    maxLength: 80,
    size: "max",
  });
  await fc.assert(
    fc.property(events, (all) => {
      const cluster = new Cluster();
      for (const event of all) {
        if (event === "round") cluster.runRound();
        else cluster.act(event);
      }
      for (let round = 0; round < roundsToFinish; round++) cluster.runRound();
      for (const one of cluster.machines) expect(describeUnfinished(cluster.factsOf(one))).toBeUndefined();
      for (const { keyring } of cluster.machines) expect(parseKeyring(renderKeyring(keyring), "")).toEqual(keyring);
      if (cluster.rewrites > 1) rotations++;
    }),
    { numRuns: 200 },
  );
  expect(rotations).toBeGreaterThan(0);
});

test("a cluster that has lost its keys gets no new ones", () => {
  const own = holderOf("a", emptyKeyring);
  expect(nextStep({ own, holders: [own], progress: { rewrittenWith: "keelson-1-ab" } }).kind).toBe("wait");
});

test("a damaged file is named, and not quoted", () => {
  const text = renderKeyring(withNewKey(emptyKeyring));
  expect(() => parseKeyring(text.slice(0, -5), "keys.json")).toThrow(/^keys\.json is not the file of keys[^"]*$/);
});
