// A rolling upgrade from an earlier release and a rollback, under the ledger's traffic. As on machines, a member and the
// API server beside it are replaced together. The members' hashes are compared after every step.
import { setTimeout as sleep } from "node:timers/promises";
import type { WorkloadName } from "@keelson/operator-chaos";
import { ControlPlane, members, type Programs, programsIn } from "./control-plane.ts";
import { apiservers, hashProblems, type TrafficResult, underTraffic } from "./traffic.ts";

export type UpgradeRun = {
  readonly earlier: Programs;
  readonly seed: number;
  readonly workloads: readonly WorkloadName[];
  readonly tell: (line: string) => void;
};

/** Each mixture of releases serves for this long. */
const stepMs = 4_000;

export function runUpgrade({ earlier, seed, workloads, tell }: UpgradeRun): Promise<TrafficResult> {
  return ControlPlane.during({ programs: earlier, apiservers }, async (plane) => {
    const disagreements: string[] = [];
    const { verdict, problems } = await underTraffic(plane, { seed, workloads }, async (recovered) => {
      for (const [direction, programs] of Object.entries({ upgrade: programsIn(), rollback: earlier })) {
        for (const machine of members) {
          await replace(plane, machine, programs);
          await Promise.all([recovered(), sleep(stepMs)]);
          const found = await hashProblems(plane);
          disagreements.push(...found);
          tell(
            `${direction} of machine ${machine}: ${found[0] ?? "equal hashes"}; member ${await plane.leader()} leads`,
          );
        }
      }
    });
    return { verdict, problems: [...disagreements, ...problems] };
  });
}

async function replace(plane: ControlPlane, machine: number, programs: Programs): Promise<void> {
  const hasApiserver = apiservers.some((number) => number === machine);
  if (hasApiserver) await plane.endApiserver(machine, "SIGTERM");
  await plane.store.end(machine, "SIGTERM");
  await plane.startMember(machine, programs);
  if (hasApiserver) await plane.startApiserver(machine, programs);
}
