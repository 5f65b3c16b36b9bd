// Tests the limits of ingress-nginx's annotations on one client's requests, on a virtual clock.
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { ClientLimits } from "./client-limits.ts";
import { type Annotations, readAnnotations } from "./routes/annotations.ts";

function annotationsOf(values: Readonly<Record<string, string>>, name = "web"): Annotations {
  const entries = Object.entries(values).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]);
  return readAnnotations({ metadata: { namespace: "default", name, annotations: Object.fromEntries(entries) } });
}

function setUp() {
  const clock = createVirtualClock(() => Promise.resolve());
  const limits = new ClientLimits(clock);
  /** How many of 100 requests at once are let in. None of them ends. */
  const passed = (annotations: Annotations, address = "192.0.2.1"): number =>
    Array.from({ length: 100 }, () => limits.enter(annotations, address)).filter(Boolean).length;
  return { clock, limits, passed };
}

test.each([
  [{ "limit-rps": "2" }, 11, 1_000, 2],
  [{ "limit-rps": "2", "limit-burst-multiplier": "1" }, 3, 500, 1],
  [{ "limit-rpm": "6" }, 31, 20_000, 2],
  [{ "limit-rps": "1", "limit-rpm": "2" }, 6, 15_000, 5],
  [{ "limit-rps": "0" }, 100, 0, 100],
  [{ "limit-rps": "1", "limit-whitelist": "192.0.2.0/24" }, 100, 0, 100],
])("%j lets a burst of %i in, and after %i ms %i more", async (values, burst, waitMs, more) => {
  const { clock, passed } = setUp();
  expect(passed(annotationsOf(values))).toBe(burst);
  await clock.advance(waitMs);
  expect(passed(annotationsOf(values))).toBe(more);
});

test("each client and each Ingress has a limit of its own", () => {
  const { passed } = setUp();
  const values = { "limit-rps": "1" };
  const counts = [
    passed(annotationsOf(values)),
    passed(annotationsOf(values), "::2"),
    passed(annotationsOf(values, "b")),
  ];
  expect(counts).toEqual([6, 6, 6]);
});

test("limit-connections counts the requests in flight", () => {
  const { limits, passed } = setUp();
  const annotations = annotationsOf({ "limit-connections": "3" });
  const leave = limits.enter(annotations, "192.0.2.1");
  expect(passed(annotations)).toBe(2);
  leave?.();
  expect(passed(annotations)).toBe(1);
});
