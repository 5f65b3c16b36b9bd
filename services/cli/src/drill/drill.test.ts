// Proves the course of a drill on a control plane in memory: what it refuses, where it stops, and that it always cleans up.
import { AppError, assert, must } from "@keelson/base";
import { type ClusterProcess, electedKinds } from "@keelson/machine";
import type { LedgerFinding } from "@keelson/operator-chaos";
import { expect, test } from "vitest";
import { Drill, type DrillOptions } from "./drill.ts";
import { drillPage } from "./drill-page.ts";

/** Three processes of each kind. When the first is killed, it restarts at once and the second takes over. */
class World {
  readonly processes = new Map<string, ClusterProcess>();
  readonly interruption = new AbortController();
  readonly findings: LedgerFinding[] = [];
  kills = 0;
  isConfirmed = true;
  isLocked = false;
  isHeld = false;
  hasNamespace = false;
  hanging: string | undefined;
  urlFailure: string | undefined;
  hasHistory = true;
  afterKill: () => unknown = () => undefined;

  constructor() {
    for (const kind of electedKinds) {
      const other = kind === "store" ? "follower" : "standby";
      for (const [index, role] of ["leader", other, other].entries()) {
        const name = `${kind}-${index + 1}`;
        this.processes.set(name, { name, kind, role, pid: this.processes.size + 1, ready: true, revision: 7 });
      }
    }
  }

  change(name: string, change: Partial<ClusterProcess>): void {
    this.processes.set(name, { ...must(this.processes.get(name), "the process exists"), ...change });
  }

  async #kill({ name, kind }: ClusterProcess): Promise<void> {
    this.change(name, { role: "standby", pid: 100 + ++this.kills });
    this.change(`${kind}-2`, { role: "leader" });
    await this.afterKill();
  }

  options(): DrillOptions {
    const act = (effect: () => unknown) => (): Promise<undefined> => Promise.resolve(effect()).then(() => undefined);
    const counts = { accepted: 1, refused: 0, unknown: 0, changes: 1, slowestMs: 1 };
    return {
      controlPlane: {
        kubeconfig: "",
        survey: () => Promise.resolve({ processes: [...this.processes.values()], problems: [] }),
        kill: (target) => this.#kill(target),
        killAndHold: async (target) => {
          assert(target.kind !== "store", "a store member is never held");
          await this.#kill(target);
          this.isHeld = true;
          return act(() => (this.isHeld = false));
        },
        lock: () => {
          this.isLocked = true;
          return Promise.resolve(act(() => (this.isLocked = false)));
        },
      },
      traffic: {
        prepare: act(() => (this.hasNamespace = true)),
        start: () => Promise.resolve(),
        write: () => Promise.resolve(7),
        probe: (kind) => () => (kind === this.hanging ? new Promise(() => undefined) : Promise.resolve(undefined)),
        failure: () => this.urlFailure,
        stop: () => Promise.resolve(),
        judge: () => (this.hasHistory ? Promise.resolve({ ...counts, findings: this.findings }) : lose()),
        cleanUp: act(() => (this.hasNamespace = false)),
      },
      components: electedKinds,
      // A healthy world answers before any timer can fire, so these limits hold under any load.
      recoveryMs: 1,
      housekeepingMs: 1,
      interrupt: this.interruption.signal,
      confirm: () =>
        this.isConfirmed ? Promise.resolve() : Promise.reject(new AppError("cli.not-confirmed", "not confirmed")),
      say: () => undefined,
    };
  }
}

const lose = (): Promise<never> => Promise.reject(new AppError("net.reset", "connection reset"));

type Fault = (world: World) => unknown;
const afterKill =
  (fault: Fault): Fault =>
  (world) =>
    (world.afterKill = () => fault(world));

function leadAgain(world: World): void {
  world.change("store-1", { role: "leader" });
  world.change("store-2", { role: "standby" });
}

test.for<readonly [verdict: string, kills: number, problem: string, fault: Fault]>([
  ["passed", 3, "", () => undefined],
  ["refused", 0, "not confirmed", (world) => (world.isConfirmed = false)],
  ["refused", 0, "store-3 is down", (world) => world.change("store-3", { pid: undefined })],
  ["refused", 0, "scheduler-2 is not ready", (world) => world.change("scheduler-2", { role: "" })],
  ["refused", 0, "store-3 has not reached revision 7", (world) => world.change("store-3", { revision: 6 })],
  ["refused", 0, "no single store leads", (world) => world.change("store-3", { role: "leader" })],
  ["refused", 0, "needs 3 members", (world) => world.processes.delete("store-3")],
  ["refused", 0, "scheduler fails without a fault", (world) => (world.hanging = "scheduler")],
  ["refused", 0, "status 503", (world) => (world.urlFailure = "status 503")],
  ["failed", 1, "store-1 is down", afterKill((world) => world.change("store-1", { pid: undefined }))],
  ["failed", 1, "process 1 has not ended", afterKill((world) => world.change("store-1", { pid: 1 }))],
  ["failed", 2, "scheduler-1: no answer", afterKill((world) => (world.hanging = "scheduler"))],
  ["failed", 1, "status 503", afterKill((world) => (world.urlFailure = "status 503"))],
  ["failed", 3, "planted", (world) => world.findings.push({ rule: "no-traffic", workload: "", message: "planted" })],
  ["inconclusive", 1, "may or may not have been killed", afterKill(lose)],
  ["inconclusive", 3, "store-1 leads again", afterKill(leadAgain)],
  ["inconclusive", 3, "not compared with the history", (world) => (world.hasHistory = false)],
  ["interrupted", 1, "signal", afterKill((world) => world.interruption.abort())],
])("%s after %i kills: %s", async ([verdict, kills, problem, fault]) => {
  const world = new World();
  fault(world);
  const report = await new Drill(world.options()).run();
  expect(report).toMatchObject({ verdict, problems: problem === "" ? [] : [expect.stringContaining(problem)] });
  expect(world).toMatchObject({ kills, isHeld: false, isLocked: false, hasNamespace: false });
});

test("a drill of one component leaves the others alone, needs no spare store member, and has a page", async () => {
  const world = new World();
  world.processes.delete("store-3");
  world.hanging = "controller-manager";
  const drill = new Drill({ ...world.options(), components: ["scheduler"] });
  const report = await drill.run();
  expect(report).toMatchObject({ verdict: "passed", steps: [{ killed: "scheduler-1", successor: "scheduler-2" }] });
  expect(world.kills).toBe(1);
  const course = { date: "", startedMs: 0, endMs: performance.now(), kills: drill.kills, calls: [] };
  const html = drillPage(report, course, ["PASS", "<b>"]);
  expect(html).toMatch(/✓ passed.*&#60;b&#62;.*<svg.*kill -9 of scheduler-1.*<td>scheduler-2<\/td>/s);
});
