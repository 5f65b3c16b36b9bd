// Proves what the kubelet reports in a pod's conditions.
import type { Pod } from "@keelson/api";
import { describe, expect, it } from "vitest";
import { container, main, now, pod, runtime, sandbox } from "../../testing/pods.ts";
import { newMemory } from "../memory.ts";
import { podStatus } from "./pod-status.ts";

const fresh = newMemory(now);

describe("conditions", () => {
  it("keep their transition time while they do not change", () => {
    const before = "2020-01-01T00:00:00Z";
    const known: Pod = {
      ...pod(),
      status: {
        conditions: [
          { type: "Ready", status: "True", lastTransitionTime: before },
          { type: "Foreign", status: "True" },
        ],
      },
    };
    const status = podStatus({
      pod: known,
      runtime: runtime([sandbox], [container()]),
      memory: fresh,
      nowMs: now,
      runtimeName: "hollow",
      hostIps: [],
    });
    expect(status.conditions?.find(({ type }) => type === "Ready")).toEqual({
      type: "Ready",
      status: "True",
      lastTransitionTime: before,
    });
    expect(status.conditions?.find(({ type }) => type === "Initialized")?.lastTransitionTime).not.toBe(before);
    expect(status.conditions?.some(({ type }) => type === "Foreign")).toBe(true);
  });

  it("name the containers that are not ready", () => {
    const spec = { containers: [{ ...main, readinessProbe: {} }] };
    const status = podStatus({
      pod: pod(spec),
      runtime: runtime([sandbox], [container()]),
      memory: fresh,
      nowMs: now,
      runtimeName: "hollow",
      hostIps: [],
    });
    expect(status.conditions?.find(({ type }) => type === "Ready")).toMatchObject({
      status: "False",
      reason: "ContainersNotReady",
      message: "containers with unready status: [main]",
    });
  });
});
