// Proves which times in an operator's objects prolong a wait, and that they do not do so for ever.
import { expect, test } from "vitest";
import { AnnouncedRetries } from "./retries.ts";

const start = Date.parse("2026-01-01T12:00:00Z");
const after = (seconds: number): number => start + seconds * 1_000;
/** An object with kopf's record of a handler that has failed. */
const failed = (delayed: string) => ({
  metadata: {
    annotations: { "kopf.zalando.org/create": JSON.stringify({ started: "2026-01-01T11:59:59Z", delayed }) },
  },
});

test.each(["2026-01-01T12:05:00.123456+00:00", "2026-01-01T12:05:00.123456", "2026-01-01T14:05:00+02:00"])(
  "a retry at %s is awaited until shortly after that time",
  (delayed) => {
    const retries = new AnnouncedRetries();
    retries.note(failed(delayed), start);
    expect([0, 301, 310].map((seconds) => retries.isPending(start, after(seconds)))).toEqual([true, true, false]);
  },
);

test.each(["2026-01-01T11:59:59Z", "2026-01-02T12:00:00Z", "2026-13-45T12:05:00Z"])("%s is no retry", (delayed) => {
  const retries = new AnnouncedRetries();
  retries.note(failed(delayed), start);
  expect(retries.isPending(start, start)).toBe(false);
});

test("an operator that keeps failing gets two retries in each wait", () => {
  const retries = new AnnouncedRetries();
  const pending = [0, 1, 2].map((minute) => {
    retries.note(failed(`2026-01-01T12:0${minute + 1}:00Z`), after(60 * minute));
    return retries.isPending(start, after(60 * minute + 30));
  });
  expect(pending).toEqual([true, true, false]);
  expect(retries.isPending(after(150), after(151))).toBe(true);
});
