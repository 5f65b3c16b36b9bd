// Proves on a virtual clock, with three machines and a model of store leases and address lifetimes, that the floating IP never
// has two holders and that it moves in time.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Health } from "../load-balancer/ask-api-server.ts";
import { campaign, type CampaignWorld, stoppingCause } from "./campaign.ts";
import { leaseTtlSeconds } from "./tenure.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
/** How late the kernel may remove an address. */
const kernelLagMs = 500;

type Store = { lease: bigint; expiresMs: number };

class Machine {
  health: Health = "ready";
  isCutOff = false;
  isKilled = false;
  isStopped = false;
  canAdd = true;
  /** Of an answer, after the store has acted. */
  delayMs = 5;
  addressUntilMs = 0;
  announcements = 0;
  problem: string | undefined;
  isolation: string | undefined;
  readonly moves: string[] = [];

  constructor(store: Store) {
    void campaign(this.#world(store));
  }

  #world(store: Store): CampaignWorld {
    const isVacant = (): boolean => Date.now() >= store.expiresMs;
    const extend = (): number => (store.expiresMs = Date.now() + leaseTtlSeconds * 1_000);
    const act = async <T>(effect: () => T): Promise<T> => (this.isKilled ? new Promise<T>(() => undefined) : effect());
    const call = async <T>(effect: () => T): Promise<T> => {
      if (this.isCutOff) return wait(1_000).then(() => Promise.reject(new Error("timeout")));
      const answer = await act(effect);
      return wait(this.delayMs).then(() => answer);
    };
    return {
      lease: {
        isVacant: () => call(isVacant),
        acquire: () => call(() => (isVacant() && extend() > 0 ? ++store.lease : undefined)),
        renew: (id) => call(() => store.lease === id && !isVacant() && extend() > 0),
        revoke: (id) => call(() => void (store.lease === id && (store.expiresMs = 0))),
      },
      address: {
        add: (seconds) =>
          act(() => {
            if (!this.canAdd) throw new Error("no such link");
            this.addressUntilMs = Date.now() + seconds * 1_000 + kernelLagMs;
          }),
        remove: () => act(() => void (this.addressUntilMs = 0)),
        announce: () => act(() => void this.announcements++),
      },
      askApiServer: () => wait(this.health === "unwell" ? 1_000 : 5).then(() => this.health),
      isolation: () => this.isolation,
      onAcquire: () => this.moves.push("acquired"),
      onRelease: (cause) => this.moves.push(cause),
      monoMs: () => Date.now(),
      pause: wait,
      isStopped: () => this.isStopped,
      onProblem: (text) => (this.problem = text),
    };
  }
}

function cluster(): { store: Store; machines: readonly Machine[]; pass: (ms: number) => Promise<Machine | undefined> } {
  const store = { lease: 0n, expiresMs: 0 };
  const machines = [0, 1, 2].map(() => new Machine(store));
  /** The holder at the end; fails at any moment with two. */
  const pass = async (ms: number): Promise<Machine | undefined> => {
    const holders = (): readonly Machine[] => machines.filter(({ addressUntilMs }) => addressUntilMs > Date.now());
    for (let passed = 0; passed < ms; passed += 25) {
      await vi.advanceTimersByTimeAsync(25);
      if (holders().length > 1) throw new Error("two machines hold the address");
    }
    return holders()[0];
  };
  return { store, machines, pass };
}

test.each<[string, Partial<Machine>, number]>([
  ["is killed", { isKilled: true }, 3_400],
  ["is cut off from the store", { isCutOff: true }, 3_400],
  ["gets its answers too late", { delayMs: 4_500 }, 10_000],
  ["loses its API server", { health: "gone" }, 1_400],
  ["has an API server that hangs", { health: "unwell" }, 4_400],
  ["is cut off from the workers", { isolation: "it cannot reach worker-1" }, 1_400],
  ["stops", { isStopped: true }, 1_400],
  ["cannot add the address", { canAdd: false }, 1_400],
])("the address moves when its holder %s", async (_, fault, withinMs) => {
  for (let offsetMs = 0; offsetMs < 1_000; offsetMs += 125) {
    const { pass } = cluster();
    const holder = await pass(2_000 + offsetMs);
    Object.assign(holder as Machine, fault);
    const next = await pass(withinMs);
    expect([next !== holder, (next?.announcements ?? 0) > 0]).toEqual([true, true]);
    vi.clearAllTimers();
  }
});

test.each<[string, Partial<Machine>, number]>([
  ["a store election", { isCutOff: true }, 1_000],
  ["two slow probes", { health: "unwell" }, 1_900],
  ["a slow store", { delayMs: 900 }, 10_000],
])("the holder has the address all the time during %s", async (_, fault, forMs) => {
  for (let offsetMs = 0; offsetMs < 1_000; offsetMs += 125) {
    const { pass, store } = cluster();
    const holder = (await pass(2_000 + offsetMs)) as Machine;
    const keepsFor = async (ms: number): Promise<void> => {
      for (let passed = 0; passed < ms; passed += 100) {
        await pass(100);
        expect(holder.addressUntilMs - kernelLagMs).toBeGreaterThan(Date.now());
      }
    };
    Object.assign(holder, fault);
    await keepsFor(forMs);
    Object.assign(holder, { isCutOff: false, health: "ready", delayMs: 5 });
    await keepsFor(5_000);
    expect(store.lease).toBe(1n);
    vi.clearAllTimers();
  }
});

test("each move is reported once, with its cause", async () => {
  const { pass } = cluster();
  const first = (await pass(2_000)) as Machine;
  first.isCutOff = true;
  const second = (await pass(5_000)) as Machine;
  second.isStopped = true;
  const third = await pass(5_000);
  expect([first.moves, second.moves, third?.moves]).toEqual([
    ["acquired", expect.stringContaining("cut off from the store")],
    ["acquired", stoppingCause],
    ["acquired"],
  ]);
});

test("an isolated machine takes it if no other does, and does not drop it at once", async () => {
  const { machines, pass } = cluster();
  for (const machine of machines) machine.isolation = "it cannot reach worker-1";
  const holder = await pass(3_000);
  await pass(30_000);
  expect(holder?.moves).toEqual(["acquired"]);
});

test("nobody takes it without a ready API server", async () => {
  const { machines, pass } = cluster();
  for (const machine of machines) machine.health = "unwell";
  expect(await pass(2_000)).toBeUndefined();
  Object.assign(machines[2] as Machine, { health: "ready" });
  expect(await pass(2_000)).toBe(machines[2]);
});
