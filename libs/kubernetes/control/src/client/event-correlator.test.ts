// Proves that the correlator forgets objects that have no more Events, and never a rate limit that still applies.
import type { EventNote } from "@keelson/api";
import { expect, test } from "vitest";
import { EventCorrelator } from "./event-correlator.ts";
import { eventsOfObjectBurst, eventsOfObjectEveryMs } from "./limits.ts";

test("only an object that has used up its Events is remembered later", () => {
  const correlator = new EventCorrelator();
  const isRecorded = (name: string, nowMs: number): boolean => {
    const subject = { apiVersion: "v1", kind: "Pod", namespace: "default", name, uid: name };
    const note: EventNote = { subject, type: "Normal", reason: "Scheduled", message: "assigned" };
    return correlator.take(note, "scheduler", nowMs) !== undefined;
  };
  for (let i = 0; i < eventsOfObjectBurst; i++) for (const name of ["noisy", `quiet-${i}`]) isRecorded(name, 0);
  const later = Array.from({ length: 4 }, () => isRecorded("noisy", 3 * eventsOfObjectEveryMs));
  expect(later).toEqual([true, true, true, false]);
  expect(correlator.size).toBe(2);
});
