// Proves that clusters outlive their CAs: every valid certificate is trusted by every peer, on every day of
// many years, on one machine and on three, whenever one of them is off for a month.
import { describe, expect, test } from "vitest";
import { afterStep, type CaView, dueMs, type KnownCa, nextStep, overlapMs } from "./schedule.ts";

const dayMs = 86_400_000;
const yearDays = 365;
const caDays = 10 * yearDays;

type Leaf = { readonly issuer: string; readonly fromMs: number; readonly toMs: number };

/** A certificate, and the CAs that its owner trusts. */
type Party = { readonly leaf: Leaf; readonly trusted: readonly string[] };

class Machine {
  view: CaView;
  leaf: Leaf;

  /** `age`: the initial age of its certificate in days, so that machines renew on different days. */
  constructor(first: KnownCa, age: number) {
    this.view = { trusted: [first], signer: first.id, next: undefined };
    this.leaf = { issuer: first.id, fromMs: -age * dayMs, toMs: (yearDays - age) * dayMs };
  }

  get trusted(): readonly string[] {
    return this.view.trusted.map(({ id }) => id);
  }

  renew(nowMs: number): void {
    if (nowMs < dueMs(this.leaf)) return;
    const signer = this.view.trusted.find(({ id }) => id === this.view.signer);
    if (signer === undefined) throw new Error("nobody signs");
    this.leaf = { issuer: signer.id, fromMs: nowMs, toMs: Math.min(nowMs + yearDays * dayMs, signer.toMs) };
  }
}

class Years {
  readonly machines: readonly Machine[];
  /** Kubeconfig files that are copied each week and never renewed. */
  #copies: readonly Party[] = [];
  /** What the machines of a cluster agree on: the next CA of each CA. */
  readonly #nextCas = new Map<string, KnownCa>();
  #made = 0;

  constructor(count: number, age = 0) {
    const first = this.#newCa(0);
    this.machines = Array.from({ length: count }, (_, i) => new Machine(first, (age + 80 * i) % 240));
  }

  get made(): number {
    return this.#made;
  }

  #newCa(nowMs: number): KnownCa {
    return { id: `CA ${++this.#made}`, fromMs: nowMs, toMs: nowMs + caDays * dayMs };
  }

  /** One day of a machine: what its agent does at startup and periodically. */
  #live(machine: Machine, nowMs: number): void {
    for (let hasFetched = false; ;) {
      const step = nextStep(machine.view, nowMs);
      if (step === "none" || (step === "fetch-next" && hasFetched)) break;
      const signer = machine.view.signer ?? "";
      if (step === "fetch-next" && !this.#nextCas.has(signer)) this.#nextCas.set(signer, this.#newCa(nowMs));
      machine.view = afterStep(machine.view, step, nowMs, this.#nextCas.get(signer));
      hasFetched ||= step === "fetch-next";
    }
    machine.renew(nowMs);
  }

  /** Simulates `days`, during which the last machine may be off for a month; returns each trust failure. */
  run(days: number, offFrom = Number.POSITIVE_INFINITY): readonly string[] {
    const problems: string[] = [];
    for (let day = 0; day < days; day++) {
      const nowMs = day * dayMs;
      const isOff = day >= offFrom && day < offFrom + 30;
      const on = isOff ? this.machines.slice(0, -1) : this.machines;
      for (const machine of on) this.#live(machine, nowMs);
      if (day % 7 !== 0) continue;
      const parties = on.map(({ leaf, trusted }) => ({ leaf, trusted }));
      this.#copies = [...this.#copies.filter(({ leaf }) => nowMs < leaf.toMs), ...parties];
      for (const server of parties)
        for (const client of this.#copies)
          if (!trusts(server, client, nowMs) || !trusts(client, server, nowMs))
            problems.push(`day ${day}: ${JSON.stringify({ server, client })}`);
    }
    return problems;
  }
}

function trusts({ trusted }: Party, { leaf }: Party, nowMs: number): boolean {
  return nowMs < leaf.toMs && trusted.includes(leaf.issuer);
}

describe.each([1, 3])("%i machines", (count) => {
  test("live for 25 years, and their CA is replaced three times", () => {
    const years = new Years(count);
    expect(years.run(25 * yearDays).slice(0, 3)).toEqual([]);
    expect(years.made).toBe(4);
    expect(years.machines.map(({ trusted }) => trusted)).toEqual(years.machines.map(() => ["CA 4"]));
  });
});

test("one of three machines is off for a month, whenever that is", () => {
  for (let offFrom = 6 * yearDays; offFrom < 10 * yearDays; offFrom += 61) {
    const years = new Years(3, offFrom % 240);
    expect(years.run(11 * yearDays, offFrom).slice(0, 3), `off from day ${offFrom}`).toEqual([]);
    expect(years.made).toBe(2);
  }
});

test("a CA that lives for a year only is followed in time", () => {
  const old = { id: "a", fromMs: 0, toMs: yearDays * dayMs };
  let view: CaView = { trusted: [old], signer: "a", next: undefined };
  expect(nextStep(view, 243 * dayMs)).toBe("none");
  expect(nextStep(view, 244 * dayMs)).toBe("fetch-next");
  view = afterStep(view, "fetch-next", 244 * dayMs, { id: "b", fromMs: 244 * dayMs, toMs: 4_000 * dayMs });
  expect([nextStep(view, 300 * dayMs), nextStep(view, 305 * dayMs)]).toEqual(["fetch-next", "switch"]);
  view = afterStep(view, "switch", 305 * dayMs);
  expect([nextStep(view, 364 * dayMs), nextStep(view, 365 * dayMs)]).toEqual(["none", "drop-old"]);
});

test("an external CA is left alone", () => {
  const own = { id: "a", fromMs: 0, toMs: 1 };
  expect(nextStep({ trusted: [own], signer: undefined, next: undefined }, overlapMs)).toBe("none");
});
