// Runs client-go with its retries off (test/interop/go-client/go/writes) while store members are killed and paused, every other
// time the leader. A fault begins only when all members serve and every writer has recovered from the one before.
import { execFileSync, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { createPrng } from "@keelson/base";
import { thisCheckout } from "../harness/store-members.ts";
import { ControlPlane, members, pauseProcess, type Programs } from "./control-plane.ts";

export type ClientGoRun = {
  readonly programs: Programs;
  readonly seed: number;
  /** The number of kills, and also that of pauses. */
  readonly faults: number;
  readonly pauseMs: number;
  readonly tell: (line: string) => void;
};

/** The program's report; client.go describes the fields. */
export type Totals = Readonly<
  Record<"writes" | "failed" | "failedReads" | "lost" | "doubled" | "slowestMs" | "slowestReadMs", number>
>;

/** A fault waits for a random part of this, so that it meets the writers in any phase. */
const jitterMs = 100;

/** In the result, the slowest times are those of the whole run. */
export function runClientGo(run: ClientGoRun): Promise<Totals> {
  const program = join(thisCheckout, ".cache", "client-go-writes");
  const module = join(thisCheckout, "test/interop/go-client/go");
  execFileSync("go", ["build", "-C", module, "-trimpath", "-o", program, "./writes"], { stdio: "inherit" });
  return ControlPlane.during({ programs: run.programs, apiservers: [1] }, async (plane) => {
    const child = spawn(program, [plane.kubeconfig], { stdio: ["pipe", "pipe", "inherit"] });
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const reports: Totals[] = [];
    const nextReport = async (): Promise<Totals> => {
      const line = await lines.next();
      if (line.done === true) throw new Error("the Go client has ended early");
      const report = JSON.parse(line.value) as Totals;
      reports.push(report);
      return report;
    };
    try {
      await injectFaults(plane, run, () => {
        child.stdin.write("\n");
        return nextReport();
      });
      child.stdin.end();
      const final = await nextReport();
      const slowest = (field: keyof Totals): number => Math.max(...reports.map((report) => report[field]));
      return { ...final, slowestMs: slowest("slowestMs"), slowestReadMs: slowest("slowestReadMs") };
    } finally {
      child.kill("SIGKILL");
    }
  });
}

async function injectFaults(plane: ControlPlane, run: ClientGoRun, recovered: () => Promise<Totals>): Promise<void> {
  const prng = createPrng(run.seed);
  await recovered();
  for (let number = 1; number <= run.faults; number++) {
    for (const fault of ["kill", "pause"]) {
      await sleep(prng.float() * jitterMs);
      const leader = await plane.leader();
      const victim = number % 2 === 1 ? leader : prng.pick(members.filter((member) => member !== leader));
      let whileDownMs = 0;
      if (fault === "kill") {
        await plane.store.end(victim, "SIGKILL");
        // The member stays down until every writer has succeeded without it.
        whileDownMs = (await recovered()).slowestMs;
        await plane.startMember(victim);
      } else await pauseProcess(plane.member(victim), run.pauseMs);
      await plane.untilServing();
      const { slowestMs, failed } = await recovered();
      const what = `${fault} ${number}, ${victim === leader ? "leader" : "follower"} ${victim}`;
      run.tell(`${what}: slowest write ${Math.max(whileDownMs, slowestMs)} ms, ${failed} failed so far`);
    }
  }
}
