// Phases and restart policies of plain pods.
import { shell } from "../../manifests.ts";
import { podState } from "../../pod-state.ts";
import type { Scenario } from "../../scenario.ts";

export const scenarios: readonly Scenario[] = [
  {
    name: "a pod whose container exits with 0 succeeds",
    fields: ["Pod.spec.restartPolicy"],
    run: async (t) => {
      await t.pod("p", { restartPolicy: "Never", containers: [shell("main", "echo done")] });
      const { status } = await t.finished("p");
      t.observe("phase", status?.phase);
      t.observe("log", await t.logs("p"));
    },
  },
  ...(["kubelet", "runtime", "node"] as const).map((restarts): Scenario => ({
    name: `a running pod after a ${restarts} restart`,
    restarts,
    run: async (t) => {
      await t.pod("p");
      await t.ready("p");
      await t.restart();
      await t.eventually("exec", () => t.sh("p", "echo up"));
      t.observe("state", podState(await t.ready("p")));
    },
  })),
];
