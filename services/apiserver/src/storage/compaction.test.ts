// Tests in virtual time that one of several API servers compacts per interval, that the last interval's writes are
// kept, and that compaction continues when a server stops.
import { must, utf8 } from "@keelson/base";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, it } from "vitest";
import { createMemoryStore } from "../in-memory/memory-store.ts";
import { runCompactor } from "./compaction.ts";

const minuteMs = 60_000;

it("keeps one to two intervals of history, whoever is there", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const memory = createMemoryStore(() => undefined);
  const compacted: { readonly atMinute: number; readonly revision: number }[] = [];
  const store = {
    create: memory.create,
    update: memory.update,
    compact: async (revision: number) => {
      compacted.push({ atMinute: clock.monoMs() / minuteMs, revision });
      await memory.compact(revision);
    },
  };
  const options = { store, logger: silentTelemetry.logger, intervalMs: 5 * minuteMs };
  const scopes = ["a", "b", "c"].map((name) =>
    createScope(name, {
      clock,
      onFailure: (_path, error) => {
        throw error;
      },
    }),
  );
  for (const scope of scopes) {
    scope.run("compaction", () => runCompactor(options, scope));
    await clock.advance(30_000);
  }
  const revisionAt: number[] = [];
  for (let minute = 0; minute < 60; minute++) {
    const written = await memory.create(`/registry/configmaps/d/${minute}`, utf8("{}"));
    revisionAt.push(written.revision);
    await clock.advance(minuteMs);
    if (minute === 30) await must(scopes[0], "there are three").stop();
  }
  expect(compacted.length).toBeGreaterThanOrEqual(9);
  expect(compacted.length).toBeLessThanOrEqual(12);
  for (const { atMinute, revision } of compacted) {
    const age = (minutes: number): number => revisionAt[Math.floor(atMinute - 1.5) - minutes] ?? 0;
    expect(revision).toBeGreaterThanOrEqual(age(6));
    expect(revision).toBeLessThanOrEqual(age(3) + 3);
  }
  await Promise.all(scopes.map((scope) => scope.stop()));
});
