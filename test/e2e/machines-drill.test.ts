// Proves that the manual's drill passes on three machines, is refused while a member or a machine is down, and fails on a cluster
// with a planted fault that nothing shows until a leader dies.
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { commandsOf, shellBlocks } from "../static/docs/commands.ts";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { whyNoMachine } from "./offline-machine.ts";

const machines = ["cp-1", "cp-2", "cp-3"];
const [drill = []] = shellBlocks()
  .filter((block) => block.place.startsWith("docs/cluster/chaos-drills.md") && block.machines.includes("cp-1"))
  .flatMap(({ text }) => commandsOf(text).map((command) => command.split(" ").slice(1)));

/** The planted fault: the scheduler's Lease can be renewed, but cannot change hands. */
const noTakeover = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: no-takeover }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [UPDATE], resources: [leases] }]
  validations:
    - expression: "!object.metadata.name.contains('scheduler') || object.spec.holderIdentity == oldObject.spec.holderIdentity"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: no-takeover }
spec: { policyName: no-takeover, validationActions: [Deny] }
`;

describe.skipIf(whyNoMachine() !== undefined)("a drill on three machines (needs root)", { timeout: 300_000 }, () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = new Lab("hollow", { hasCpuShares: false });
    await lab.act("up", "3", "0");
  }, 600_000);
  beforeEach(() => Promise.all(machines.map((name) => lab.awaitProcesses(name))), 200_000);
  afterAll(() => lab.close(), 120_000);

  /** Returns a function that names the processes which have ended since this call. */
  async function watchProcesses(): Promise<() => Promise<readonly string[]>> {
    const all = async () =>
      (await Promise.all(machines.map((name) => lab.processes(name)))).flatMap(({ processes }) => processes);
    const before = await all();
    return async () => {
      const pids = new Set((await all()).map(({ pid }) => pid));
      return before.flatMap(({ name, pid }) => (pids.has(pid) ? [] : name)).sort();
    };
  }

  test("passes, having killed one process of each kind", async ({ annotate }) => {
    const ended = await watchProcesses();
    const out = outputOf(await lab.keelson("cp-1", ...drill), drill);
    await annotate(out);
    expect(out).toMatch(/^PASS /m);
    expect(await ended()).toEqual(["controller-manager", "scheduler", "store"]);
    expect(await lab.kubectl("cp-1", "get", "namespaces")).not.toContain("keelson-drill-");
  });

  test("kill leader reaches another machine", async () => {
    const kill = async (by: string): Promise<string> =>
      outputOf(await lab.keelson(by, "kill", "leader", "scheduler"), []);
    const leader = /scheduler on (\S+) is the leader now/.exec(await kill("cp-2"))?.[1];
    expect(await kill(leader === "cp-1" ? "cp-2" : "cp-1")).toContain(`killed scheduler on ${leader} `);
  });

  test("is refused while a member is down", async () => {
    await lab.keelson("cp-3", "stop", "store");
    const ended = await watchProcesses();
    const { code, out } = await lab.keelson("cp-1", ...drill);
    const killed = await ended();
    await lab.keelson("cp-3", "start", "store");
    expect(out).toMatch(/^REFUSED [^]*store on cp-3 is down/m);
    expect([code, killed]).toEqual([2, []]);
  });

  test("fails, and stops, when no scheduler can take over", async ({ annotate }) => {
    await lab.apply("cp-1", noTakeover);
    const ended = await watchProcesses();
    const { code, out } = await lab.keelson("cp-2", ...drill);
    await annotate(out);
    await lab.kubectl("cp-1", "delete", "validatingadmissionpolicybinding", "no-takeover");
    expect(out).toMatch(/^FAIL\n +60 s after the kill of scheduler on cp-\d: no scheduler has considered a new pod/m);
    expect([code, await ended()]).toEqual([1, ["scheduler", "store"]]);
    expect(await lab.kubectl("cp-1", "get", "namespaces")).not.toContain("keelson-drill-");
  });

  test("is refused while a machine is off", async () => {
    await lab.act("cut", "cp-3");
    const { code, out } = await lab.keelson("cp-1", ...drill);
    expect(out).toMatch(/^REFUSED .*\n +cp-3 does not answer/m);
    expect(code).toBe(2);
  });
});
