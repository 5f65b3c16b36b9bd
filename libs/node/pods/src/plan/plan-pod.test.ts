// Proves, situation by situation, what the kubelet does next with a pod and what it reports.
import type { Container, Pod } from "@keelson/api";
import { describe, expect, it } from "vitest";
import { container, main, now, pod, runtime, sandbox } from "../../testing/pods.ts";
import {
  containerResized,
  containerStarted,
  newMemory,
  type PodMemory,
  podRejected,
  probed,
  pullDone,
  pullFailed,
  pullStarted,
  startFailed,
  stopFailed,
  stopRequested,
} from "../memory.ts";
import { specHash } from "../pod-spec.ts";
import { resizeVerdict, resourcesText } from "../resources/resize.ts";
import type { RuntimeContainer, RuntimePod } from "../runtime-view.ts";
import { podStatus } from "../status/pod-status.ts";
import { planPod, planRemoval, type PodAction } from "./plan-pod.ts";

const dead = (exitCode: number, overrides: Partial<RuntimeContainer> = {}): RuntimeContainer =>
  container({ phase: "exited", exitCode, finishedMs: now - 100, ...overrides });

function brief(action: PodAction): string {
  switch (action.kind) {
    case "resize":
      return `resize ${action.containerId}`;
    case "run-sandbox":
      return `run-sandbox ${action.attempt}`;
    case "start":
      return `start ${action.container.name} ${action.attempt}`;
    case "stop":
      return `stop ${action.container.id} ${action.graceSeconds}`;
    case "pre-stop":
      return `pre-stop ${action.container.id}`;
    case "pull":
      return `pull ${action.container.name} ${action.policy}`;
    case "remove-container":
      return `remove ${action.containerId}`;
    default:
      return `${action.kind} ${action.sandboxId}`;
  }
}

const fresh = newMemory(now);
const withImage = (of: Container = main, memory: PodMemory = fresh): PodMemory =>
  pullDone(pullStarted(memory, of), of, "sha");
/** Restarted once already: the next restart has to wait ten seconds. */
const restarted = containerStarted(fresh, "main", now - 20_000);
const init: Container = { name: "i", image: "busybox:1" };
const sidecar: Container = { name: "side", image: "proxy:1", restartPolicy: "Always" };
const debug: Container = { name: "debug", image: "busybox:1" };
const initDone = (exitCode: number): RuntimeContainer =>
  dead(exitCode, { id: "ci", name: "i", specHash: specHash(init) });

const restartsOn = (operator: string, code: number): Partial<Container> => ({
  restartPolicy: "Never",
  restartPolicyRules: [{ action: "Restart", exitCodes: { operator, values: [code] } }],
});

type Row = {
  readonly what: string;
  readonly pod?: Pod;
  readonly runtime?: RuntimePod;
  readonly memory?: PodMemory;
  readonly does: readonly string[];
  readonly phase?: string;
  readonly shows?: string;
};

const rows: readonly Row[] = [
  {
    what: "a new pod gets a sandbox",
    runtime: runtime([]),
    does: ["run-sandbox 0"],
    phase: "Pending",
    shows: "ContainerCreating",
  },
  {
    what: "a pod that cannot run here says why, and is looked at again later",
    runtime: runtime([]),
    memory: podRejected(fresh, [main], { reason: "CreateContainerConfigError", message: "spec.os", nowMs: now }),
    does: [],
    phase: "Pending",
    shows: "CreateContainerConfigError",
  },
  { what: "then its image", does: ["pull main IfNotPresent"], phase: "Pending" },
  { what: "nothing while the image is pulled", memory: pullStarted(fresh, main), does: [], phase: "Pending" },
  { what: "then its container", memory: withImage(), does: ["start main 0"], phase: "Pending" },
  {
    what: "a running pod is left alone, whoever started it",
    runtime: runtime([sandbox], [container()]),
    does: [],
    phase: "Running",
    shows: "running",
  },
  {
    what: "a container to look around with joins the others",
    pod: pod({ ephemeralContainers: [debug] }),
    runtime: runtime([sandbox], [container()]),
    memory: withImage(debug),
    does: ["start debug 0"],
    phase: "Running",
  },
  {
    what: "and runs once",
    pod: pod({ ephemeralContainers: [debug] }),
    runtime: runtime([sandbox], [container(), dead(1, { id: "cd", name: "debug", specHash: specHash(debug) })]),
    memory: withImage(debug),
    does: [],
    phase: "Running",
  },
  {
    what: "a container that ended starts again at once the first time",
    runtime: runtime([sandbox], [dead(1)]),
    memory: withImage(),
    does: ["start main 1"],
    phase: "Running",
    shows: "terminated Error",
  },
  {
    what: "and waits the second time",
    runtime: runtime([sandbox], [dead(1, { attempt: 1 })]),
    memory: restarted,
    does: [],
    phase: "Running",
    shows: "CrashLoopBackOff",
  },
  {
    what: "Never: nothing starts again",
    pod: pod({ restartPolicy: "Never" }),
    runtime: runtime([sandbox], [dead(3)]),
    does: [],
    phase: "Failed",
    shows: "terminated Error",
  },
  {
    what: "OnFailure: success is the end",
    pod: pod({ restartPolicy: "OnFailure" }),
    runtime: runtime([sandbox], [dead(0)]),
    does: [],
    phase: "Succeeded",
    shows: "terminated Completed",
  },
  {
    what: "OnFailure: failure starts again",
    pod: pod({ restartPolicy: "OnFailure" }),
    runtime: runtime([sandbox], [dead(2)]),
    memory: withImage(),
    does: ["start main 1"],
    phase: "Running",
  },
  {
    what: "a container's own policy is stronger than the pod's",
    pod: pod({ containers: [{ ...main, restartPolicy: "Never" }] }),
    runtime: runtime([sandbox], [dead(2)]),
    does: [],
    phase: "Failed",
    shows: "terminated Error",
  },
  {
    what: "an exit code that a rule names starts the container again",
    pod: pod({ restartPolicy: "Never", containers: [{ ...main, ...restartsOn("In", 42) }] }),
    runtime: runtime([sandbox], [dead(42)]),
    memory: withImage(),
    does: ["start main 1"],
    phase: "Running",
  },
  {
    what: "an exit code that no rule names leaves it to the policy",
    pod: pod({ restartPolicy: "Never", containers: [{ ...main, ...restartsOn("NotIn", 1) }] }),
    runtime: runtime([sandbox], [dead(1)]),
    does: [],
    phase: "Failed",
  },
  {
    what: "an ended pod gets no new sandbox",
    pod: pod({ restartPolicy: "Never" }),
    runtime: runtime([{ ...sandbox, ready: false }], [dead(0)]),
    does: [],
    phase: "Succeeded",
  },
  {
    what: "a lost sandbox is replaced, with its containers",
    runtime: runtime([{ ...sandbox, ready: false }], [dead(137)]),
    does: ["stop-sandbox s0", "run-sandbox 1"],
  },
  {
    what: "containers of a lost sandbox are stopped first",
    runtime: runtime([{ ...sandbox, ready: false }], [container()]),
    does: ["stop c0 30"],
  },
  {
    what: "and are on their way back, not at their end",
    runtime: runtime([{ ...sandbox, ready: false }], [dead(0, { attempt: 1 })]),
    memory: stopRequested(restarted, "c0", { podGraceSeconds: 30, restarts: true }),
    does: ["stop-sandbox s0", "run-sandbox 1"],
    phase: "Running",
    shows: "ContainerCreating",
  },
  {
    what: "a container that waits after a crash waits in a new sandbox, too",
    runtime: runtime([{ ...sandbox, id: "s1", attempt: 1 }], [dead(1, { attempt: 1 })]),
    memory: restarted,
    does: [],
    shows: "CrashLoopBackOff",
  },
  {
    what: "a changed image restarts the container",
    runtime: runtime([sandbox], [container({ specHash: "other" })]),
    does: ["stop c0 30"],
    phase: "Running",
  },
  {
    what: "a failed liveness probe restarts the container",
    runtime: runtime([sandbox], [container()]),
    memory: probed(fresh, "c0", { failedLiveness: "liveness" }),
    does: ["stop c0 30"],
  },
  {
    what: "a container that is to have more gets it while it runs",
    pod: pod({ containers: [{ ...main, resources: { requests: { cpu: "2" } } }] }),
    runtime: runtime([sandbox], [container({ resources: resourcesText(main) })]),
    does: ["resize c0"],
    shows: "running",
  },
  {
    what: "once",
    pod: pod({ containers: [{ ...main, resources: { requests: { cpu: "2000m" } } }] }),
    runtime: runtime([sandbox], [container({ resources: resourcesText(main) })]),
    memory: containerResized(
      fresh,
      { id: "c0", name: "main" },
      resourcesText({ ...main, resources: { requests: { cpu: "2" } } }),
    ),
    does: [],
  },
  {
    what: "unless it wants to be restarted for that",
    pod: pod({
      containers: [
        {
          ...main,
          resources: { limits: { memory: "1Gi" } },
          resizePolicy: [{ resourceName: "memory", restartPolicy: "RestartContainer" }],
        },
      ],
    }),
    runtime: runtime([sandbox], [container({ resources: resourcesText(main) })]),
    does: ["stop c0 30"],
  },
  {
    what: "a created container is recreated",
    runtime: runtime([sandbox], [container({ phase: "created" })]),
    memory: withImage(),
    does: ["remove c0", "start main 0"],
  },
  {
    what: "init containers go first",
    pod: pod({ initContainers: [init] }),
    does: ["pull i IfNotPresent"],
    phase: "Pending",
    shows: "PodInitializing",
  },
  {
    what: "the main ones follow when init is done",
    pod: pod({ initContainers: [init] }),
    runtime: runtime([sandbox], [initDone(0)]),
    does: ["pull main IfNotPresent"],
    phase: "Pending",
  },
  {
    what: "a failed init container is tried again",
    pod: pod({ initContainers: [init] }),
    runtime: runtime([sandbox], [initDone(1)]),
    memory: withImage(init),
    does: ["start i 1"],
    phase: "Pending",
  },
  {
    what: "unless the pod never restarts",
    pod: pod({ initContainers: [init], restartPolicy: "Never" }),
    runtime: runtime([sandbox], [initDone(1)]),
    does: [],
    phase: "Failed",
  },
  {
    what: "init containers do not run again beside a running main container",
    pod: pod({ initContainers: [init] }),
    runtime: runtime([sandbox], [container()]),
    does: [],
  },
  {
    what: "a deleted pod is stopped with its grace",
    pod: pod({}, { deletionTimestamp: "2026-01-01T00:00:00Z", deletionGracePeriodSeconds: 7 }),
    runtime: runtime([sandbox], [container()]),
    does: ["stop c0 7"],
    phase: "Running",
  },
  {
    what: "but only once",
    pod: pod({}, { deletionTimestamp: "2026-01-01T00:00:00Z" }),
    runtime: runtime([sandbox], [container()]),
    memory: stopRequested(fresh, "c0", { podGraceSeconds: 30, restarts: false }),
    does: [],
  },
  {
    what: "then its sandbox",
    pod: pod({}, { deletionTimestamp: "2026-01-01T00:00:00Z" }),
    runtime: runtime([sandbox], [dead(143)]),
    does: ["stop-sandbox s0"],
    phase: "Failed",
  },
  {
    what: "a deleted pod starts nothing",
    pod: pod({}, { deletionTimestamp: "2026-01-01T00:00:00Z" }),
    runtime: runtime([]),
    does: [],
    phase: "Failed",
  },
  {
    what: "a missed deadline ends the pod",
    pod: pod({ activeDeadlineSeconds: 10 }, {}),
    runtime: runtime([sandbox], [container()]),
    memory: newMemory(now - 10_000),
    does: ["stop c0 30"],
    phase: "Running",
  },
  {
    what: "a pod is not over while a sidecar runs, which is stopped and not started again",
    pod: pod({ restartPolicy: "Never", initContainers: [sidecar] }),
    runtime: runtime([sandbox], [dead(0), container({ id: "cs", name: "side", specHash: specHash(sidecar) })]),
    does: ["stop cs 30"],
    phase: "Running",
  },
  {
    what: "it is when that has ended",
    pod: pod({ restartPolicy: "Never", initContainers: [sidecar] }),
    runtime: runtime([sandbox], [dead(0), dead(143, { id: "cs", name: "side", specHash: specHash(sidecar) })]),
    does: [],
    phase: "Succeeded",
  },
  {
    what: "sidecars of a deleted pod end after the others, within what is left of the grace",
    pod: pod(
      { initContainers: [sidecar] },
      { deletionTimestamp: new Date(now + 5_000).toISOString(), deletionGracePeriodSeconds: 30 },
    ),
    runtime: runtime([sandbox], [dead(0), container({ id: "cs", name: "side", specHash: specHash(sidecar) })]),
    does: ["stop cs 5"],
  },
  {
    what: "a shorter grace is passed on",
    pod: pod({}, { deletionTimestamp: "2026-01-01T00:00:00Z", deletionGracePeriodSeconds: 5 }),
    runtime: runtime([sandbox], [container()]),
    memory: stopRequested(fresh, "c0", { podGraceSeconds: 30, restarts: false }),
    does: ["stop c0 5"],
  },
  {
    what: "what failed its liveness probe runs again though it ended well",
    pod: pod({ restartPolicy: "OnFailure" }),
    runtime: runtime([sandbox], [dead(0)]),
    memory: stopRequested(withImage(), "c0", { podGraceSeconds: 30, restarts: true }),
    does: ["start main 1"],
    phase: "Running",
  },
  {
    what: "work that was done stays done in a new sandbox",
    pod: pod({ restartPolicy: "OnFailure", containers: [main, { name: "other", image: "b:1" }] }),
    runtime: runtime([{ ...sandbox, id: "s1", attempt: 1 }], [dead(0)]),
    does: ["pull other IfNotPresent"],
    phase: "Pending",
  },
  {
    what: "a probe may have a grace of its own",
    pod: pod({ containers: [{ ...main, livenessProbe: { terminationGracePeriodSeconds: 3 } }] }),
    runtime: runtime([sandbox], [container()]),
    memory: probed(fresh, "c0", { failedLiveness: "liveness" }),
    does: ["stop c0 3"],
  },
  {
    what: "an image that was pulled for an earlier spec is not taken for the present one",
    memory: withImage({ ...main, image: "nginx:1.24" }),
    does: ["pull main IfNotPresent"],
  },
  {
    what: "a failed pull is an error first",
    memory: pullFailed(pullStarted(fresh, main), main, { reason: "ErrImagePull", message: "no", nowMs: now - 100 }),
    does: [],
    phase: "Pending",
    shows: "ErrImagePull",
  },
  {
    what: "then a back-off",
    memory: pullFailed(pullStarted(fresh, main), main, {
      reason: "ErrImagePull",
      message: "no",
      nowMs: now - 5_000,
    }),
    does: [],
    phase: "Pending",
    shows: "ImagePullBackOff",
  },
  {
    what: "then another pull",
    memory: pullFailed(pullStarted(fresh, main), main, {
      reason: "ErrImagePull",
      message: "no",
      nowMs: now - 10_000,
    }),
    does: ["pull main IfNotPresent"],
  },
];

describe("a pod's next steps", () => {
  for (const row of rows) {
    it(`${row.what}`, () => {
      const input = {
        pod: row.pod ?? pod(),
        runtime: row.runtime ?? runtime(),
        memory: row.memory ?? fresh,
        nowMs: now,
      };
      expect(planPod(input).actions.map(brief)).toEqual(row.does);
      const status = podStatus({ ...input, runtimeName: "hollow", hostIps: ["10.1.0.1"] });
      if (row.phase !== undefined) expect(status.phase).toBe(row.phase);
      if (row.shows !== undefined) {
        const state = status.containerStatuses?.[0]?.state;
        const shown =
          state?.running !== undefined
            ? "running"
            : (state?.waiting?.reason ?? `terminated ${state?.terminated?.reason}`);
        expect(shown).toBe(row.shows);
      }
    });
  }

  it("counts on when the runtime lost its containers", () => {
    const status = {
      containerStatuses: [{ name: "main", containerID: "x://1", restartCount: 4, ready: true, image: "", imageID: "" }],
    };
    const plan = planPod({ pod: { ...pod(), status }, runtime: runtime(), memory: withImage(), nowMs: now });
    expect(plan.actions.map(brief)).toEqual(["start main 5"]);
  });

  it("wakes up when a wait is over", () => {
    const input = { pod: pod(), runtime: runtime([sandbox], [dead(1, { attempt: 1 })]), memory: restarted, nowMs: now };
    expect(planPod(input).wakeAtMs).toBe(now - 100 + 10_000);
  });

  it("keeps one dead container of each name", () => {
    const older = [1, 2, 3].map((attempt) => dead(1, { id: `c${attempt}`, attempt, createdMs: attempt })).reverse();
    const input = {
      pod: pod(),
      runtime: runtime([sandbox], [container({ id: "c4", attempt: 4 }), ...older]),
      memory: fresh,
      nowMs: now,
    };
    expect(planPod(input).actions.map(brief)).toEqual(["remove c2", "remove c1"]);
  });

  it("leaves nothing of a pod the API does not know", () => {
    const living = runtime([sandbox], [container()]);
    expect(planRemoval(living, fresh, 30).actions.map(brief)).toEqual(["stop c0 30"]);
    expect(planRemoval(runtime([sandbox], [dead(0)]), fresh, 30).actions.map(brief)).toEqual([
      "remove c0",
      "stop-sandbox s0",
      "remove-sandbox s0",
    ]);
    expect(planRemoval(runtime([]), fresh, 30).finished).toBe(true);
  });
});

describe("restart waits", () => {
  it("double from ten seconds to five minutes and are forgotten after ten quiet minutes", () => {
    let memory = fresh;
    const delays: (number | undefined)[] = [];
    for (let i = 0; i < 8; i++) {
      memory = containerStarted(memory, "main", now + i);
      delays.push(memory.restarts.get("main")?.delayMs);
    }
    expect(delays).toEqual([10_000, 20_000, 40_000, 80_000, 160_000, 300_000, 300_000, 300_000]);
    expect(containerStarted(memory, "main", now + 700_000).restarts.get("main")?.delayMs).toBe(10_000);
  });
});

it("a container that cannot be started waits like one that crashes", () => {
  let [memory, nowMs] = [withImage(), now];
  let replacedFinishedMs: number | undefined;
  const waits: number[] = [];
  const shown = new Set<string | undefined>();
  for (let attempt = 0; attempt < 4; attempt++) {
    const failure = { reason: "RunContainerError", message: "no such program", nowMs, replacedFinishedMs };
    memory = startFailed(memory, "main", failure);
    const input = { pod: pod(), runtime: runtime([sandbox], [dead(128, { attempt, finishedMs: nowMs })]), memory };
    const nextMs = planPod({ ...input, nowMs }).wakeAtMs ?? nowMs;
    for (const atMs of [nowMs, nextMs - 1]) {
      const status = podStatus({ ...input, nowMs: atMs, runtimeName: "r", hostIps: [] });
      shown.add(status.containerStatuses?.[0]?.state?.waiting?.reason);
    }
    waits.push(nextMs - nowMs);
    [replacedFinishedMs, nowMs] = [nowMs, nextMs];
  }
  expect(waits).toEqual([1_000, 10_000, 20_000, 40_000]);
  expect([...shown]).toEqual(["RunContainerError", "CrashLoopBackOff"]);
});

it("a pod that asks for more than there is keeps what it has, and says so", () => {
  const spec = (cpu: string) => ({ containers: [{ ...main, resources: { requests: { cpu } } }] });
  const [before, wanted, other] = [pod(spec("1")), pod(spec("3")), pod(spec("2"))];
  const running = runtime([sandbox], [container({ resources: resourcesText(before.spec?.containers[0] ?? main) })]);
  const seen = ["8", "4", "2"].map((cpu) => {
    const verdict = resizeVerdict(wanted, [other], { cpu });
    const input = { pod: wanted, runtime: running, memory: fresh, nowMs: now, resizeVerdict: verdict };
    const { resize, containerStatuses } = podStatus({ ...input, runtimeName: "r", hostIps: [] });
    return [resize, containerStatuses?.[0]?.allocatedResources, planPod(input).actions.map(brief)];
  });
  expect(seen).toEqual([
    ["InProgress", { cpu: "3" }, ["resize c0"]],
    ["Deferred", { cpu: "1" }, []],
    ["Infeasible", { cpu: "1" }, []],
  ]);
});

it("a stop that failed is asked for again", () => {
  const leaving = pod({}, { deletionTimestamp: "2026-01-01T00:00:00Z" });
  const input = { pod: leaving, runtime: runtime([sandbox], [container()]), nowMs: now };
  const asked = stopRequested(fresh, "c0", { podGraceSeconds: 30, restarts: false });
  expect(planPod({ ...input, memory: asked }).actions).toEqual([]);
  expect(planPod({ ...input, memory: stopFailed(asked, "c0") }).actions.map(brief)).toEqual(["stop c0 30"]);
});
