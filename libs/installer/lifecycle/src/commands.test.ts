// Proves that a control plane does not restart on the strength of what was true when its command began.
import { expect, test } from "vitest";
import { reconfigure } from "./commands.ts";
import { firstGeneration } from "./generation.ts";
import type { Step } from "./plan.ts";
import type { LifecyclePorts, LockAttempt } from "./ports.ts";
import type { MachineSettings } from "./settings.ts";

type Cluster = { readonly lock: "held" | "lost" | "no-quorum"; readonly up: string };

const settings = { role: "control-plane", cluster: { storeToken: "t" } } as MachineSettings;

/** The cluster goes from `before` to `after` at the first step. This machine has the member `a`. */
function portsOf(before: Cluster, after: Cluster, performed: Step[]): LifecyclePorts {
  const now = (): Cluster => (performed.length === 0 ? before : after);
  const lock: LockAttempt = { kind: "acquired", check: async () => now().lock, release: async () => undefined };
  const ports: Partial<LifecyclePorts> = {
    machine: async () => ({
      settings,
      isRunning: true,
      memberId: "a",
      otherControlPlanes: [],
      newestGeneration: firstGeneration,
    }),
    preflight: async () => undefined,
    tryLock: async () => (now().lock === "no-quorum" ? { kind: "no-quorum" } : lock),
    members: async () =>
      ["a", "b", "c"].map((id) => ({ id, name: id, address: id, isLearner: false, isUp: now().up.includes(id) })),
    perform: async (step) => void performed.push(step),
  };
  return ports as LifecyclePorts;
}

test.each<[string, Cluster, Cluster, string]>([
  ["its lock has expired", { lock: "held", up: "abc" }, { lock: "lost", up: "abc" }, "lost its lock"],
  ["another member has failed", { lock: "held", up: "abc" }, { lock: "held", up: "ab" }, "c is down"],
  ["the quorum has returned and needs it", { lock: "no-quorum", up: "a" }, { lock: "held", up: "ab" }, "c is down"],
])("reconfigure goes back without a restart if %s", async (_, before, after, reason) => {
  const performed: Step[] = [];
  const command = reconfigure(portsOf(before, after, performed), (old) => ({ ...old, apiPort: 1 }));
  await expect(command).rejects.toThrow(reason);
  expect(performed).not.toContainEqual({ kind: "restart" });
  expect(performed.at(-1)).toEqual({ kind: "save-settings", settings });
});
