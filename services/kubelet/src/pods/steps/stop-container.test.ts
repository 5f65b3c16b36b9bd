// Tests that a deleted pod's container gets its stop signal only after traffic has drained, but still in time. Virtual
// time.
import type { Pod } from "@keelson/api";
import { newMemory, type RuntimeContainer } from "@keelson/pods";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { describe, expect, it } from "vitest";
import type { ExecutorHost } from "../executor-world.ts";
import { beginStop, type Stop, type StopWorld } from "./stop-container.ts";

const deleted = { uid: "u", name: "web", namespace: "default", deletionTimestamp: "2026-01-01T00:00:00Z" };
const hook = { preStop: { sleep: { seconds: 3 } } };

function podOf(metadata: Pod["metadata"], lifecycle?: typeof hook): Pod {
  return { metadata, spec: { containers: [{ name: "web", ...(lifecycle === undefined ? {} : { lifecycle }) }] } };
}

const container: RuntimeContainer = {
  id: "c",
  sandboxId: "s",
  name: "web",
  attempt: 0,
  phase: "running",
  createdMs: 0,
  startedMs: 0,
  finishedMs: 0,
  exitCode: 0,
  reason: "",
  message: "",
  image: "",
  imageId: "",
  specHash: "",
};

/** Records what happens, in order. `gone` completes the drain. */
function stopping(pod: Pod, graceSeconds = 30) {
  const clock = createVirtualClock(async () => {
    for (let i = 0; i < 3; i++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
  const scope = createScope("test", {
    clock,
    onFailure: (_path, error) => {
      throw error;
    },
  });
  const log: string[] = [];
  const { promise, resolve } = Promise.withResolvers<void>();
  let memory = newMemory(0);
  const unused = (): never => {
    throw new Error("nobody should ask for this");
  };
  const world: StopWorld = {
    clock,
    scope,
    telemetry: silentTelemetry,
    events: { record: () => undefined, flushed: () => Promise.resolve() } as StopWorld["events"],
    prober: { http: unused, tcp: unused, grpc: unused },
    lastClients: (uid, limitMs) => {
      log.push(`${uid} waits for clients up to ${limitMs} ms`);
      return promise;
    },
    runtime: {
      execSync: unused,
      stopContainer: (id, seconds) => {
        log.push(`${id} has ${seconds} s`);
        return Promise.resolve();
      },
    },
  };
  const host: ExecutorHost = {
    pod,
    traceparent: undefined,
    runtimePod: () => ({ uid: "u", name: "web", namespace: "default", sandboxes: [], containers: [container] }),
    memory: () => memory,
    setMemory: (next) => (memory = next),
    refresh: () => log.push("ended"),
    wake: () => undefined,
  };
  const action: Stop = {
    kind: "stop",
    container,
    graceSeconds,
    podGraceSeconds: graceSeconds,
    restarts: false,
    message: "Stopping",
  };
  return { clock, log, gone: resolve, stop: () => beginStop(world, host, action) };
}

describe("a container that is to end", () => {
  it("is told so when no new clients come any more", async () => {
    const { clock, log, gone, stop } = stopping(podOf(deleted));
    stop();
    await clock.advance(2_500);
    expect(log).toEqual(["u waits for clients up to 5000 ms"]);
    gone();
    await clock.advance(1);
    expect(log.slice(1)).toEqual(["c has 28 s", "ended"]);
  });

  it("does not wait twice: its hook runs meanwhile", async () => {
    const { clock, log, gone, stop } = stopping(podOf(deleted, hook));
    gone();
    stop();
    await clock.advance(2_999);
    expect(log).toHaveLength(1);
    await clock.advance(1);
    expect(log.slice(1)).toEqual(["c has 27 s", "ended"]);
  });

  it("waits for nobody when its pod stays, or has no time", async () => {
    const restarted = stopping(podOf({ uid: "u" }));
    restarted.stop();
    await restarted.clock.advance(1);
    expect(restarted.log).toEqual(["c has 30 s", "ended"]);
    const forced = stopping(podOf(deleted), 0);
    forced.stop();
    await forced.clock.advance(1);
    expect(forced.log).toEqual(["c has 2 s", "ended"]);
  });
});
