// Tests Event aggregation, the per-object rate limit and the pacing of bursts. Virtual time, in-memory API.
import type { EventNote } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { createMemoryApi, type MemoryApi } from "@keelson/memory-api";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry, type VirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createEventRecorder, type EventRecorder } from "./event-recorder.ts";
import {
  eventsOfObjectEveryMs,
  eventSweepEveryMs,
  eventWritesBurst,
  eventWritesPerSecond,
  similarEventsMax,
} from "./limits.ts";

let clock: VirtualClock;
let api: MemoryApi;
let recorder: EventRecorder;

beforeEach(() => {
  clock = createVirtualClock(async () => {
    for (let i = 0; i < 3; i++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
  api = createMemoryApi(clock);
  const scope = createScope("test", { clock, onFailure: () => undefined });
  recorder = createEventRecorder({ client: api, clock, prng: createPrng("e"), logger: silentTelemetry.logger, scope });
});

function note(name: string, message: string): EventNote {
  const subject = { apiVersion: "apps/v1", kind: "ReplicaSet", namespace: "default", name, uid: name };
  return { subject, type: "Normal", reason: "SuccessfulCreate", message };
}

const written = (verb: string): number => api.served.get(`${verb} events`) ?? 0;

it("an object that makes a thousand pods gets a few Events, the last of them for all others", async () => {
  for (let i = 0; i < 1_000; i++) recorder.record(note("web", `Created pod: web-${i}`), "replicaset-controller");
  await clock.advance(60_000);
  expect([written("create"), written("patch")]).toEqual([similarEventsMax + 1, 0]);
  await clock.advance(eventsOfObjectEveryMs);
  for (let i = 0; i < 10; i++) {
    recorder.record(note("web", `Created pod: web-${1_000 + i}`), "replicaset-controller");
    await clock.advance(1_000);
  }
  expect([written("create"), written("patch")]).toEqual([similarEventsMax + 1, 1]);
});

it("Events about many objects are written at a steady pace after the first", async () => {
  for (let i = 0; i < 500; i++) recorder.record(note(`web-${i}`, "Created"), "test");
  await clock.advance(1_000);
  expect(written("create")).toBeGreaterThanOrEqual(eventWritesBurst);
  expect(written("create")).toBeLessThanOrEqual(eventWritesBurst + eventWritesPerSecond + 2);
  await clock.advance(10_000);
  expect(written("create")).toBe(500);
});

it.each([
  [0, 500],
  [2, 12],
])("a rate of %i per second with a burst of 10 writes %i Events in the first second", async (perSecond, count) => {
  const scope = createScope("test", { clock, onFailure: () => undefined });
  const options = { client: api, clock, prng: createPrng("e"), logger: silentTelemetry.logger, scope };
  const paced = createEventRecorder({ ...options, rate: { perSecond, burst: 10 } });
  for (let i = 0; i < 500; i++) paced.record(note(`web-${i}`, "Created"), "test");
  await clock.advance(1_100);
  expect(written("create")).toBe(count);
});

it("the Events of a deleted object are forgotten once they stop recurring, and no others", async () => {
  const scope = createScope("test", { clock, onFailure: () => undefined });
  const options = { client: api, clock, prng: createPrng("e"), logger: silentTelemetry.logger, scope };
  const forgetting = createEventRecorder({ ...options, isGone: ({ name }) => name.startsWith("deleted") });
  const isCountedAgain = async (name: string): Promise<boolean> => {
    const before = written("patch");
    forgetting.record(note(name, "Created"), "test");
    await clock.advance(eventSweepEveryMs / 4);
    return written("patch") > before;
  };
  for (const name of ["existing", "deleted", "deleted-recurring"]) await isCountedAgain(name);
  for (let i = 0; i < 10; i++) expect(await isCountedAgain("deleted-recurring")).toBe(true);
  expect([await isCountedAgain("existing"), await isCountedAgain("deleted")]).toEqual([true, false]);
});
