// Init containers and sidecars.
import { idle, pulled, sh, shell } from "../../manifests.ts";
import { condition, podState, stateText, statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import {
  deleted,
  execProbe,
  Journal,
  journaled,
  killSandbox,
  running,
  scenario,
  sidecar,
  untilSet,
  waiting,
} from "./steps.ts";

const step = (name: string, script = "true") => shell(name, `echo ${name} >> /j/log; ${script}`);
/** A sidecar that counts as started once it has logged its start, so that the journal's order is fixed. */
const side = (name: string, script = journaled(name)) =>
  shell(name, script, {
    ...sidecar,
    startupProbe: execProbe(`grep -q '${name} starts' /j/log`, { failureThreshold: 1_000 }),
  });
const failsOnce = "[ -e /j/ran ] || { touch /j/ran; exit 1; }";
const patient = { terminationGracePeriodSeconds: 60 };

/** The final state, once no container runs. */
async function ended(t: Context): Promise<object> {
  await t.finished("p");
  return podState(await t.until("Pod", "p", (pod) => condition(pod, "PodReadyToStartContainers") === "False"));
}

export const scenarios: readonly Scenario[] = [
  scenario("init containers run one by one", { fields: ["PodSpec.initContainers"] }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      initContainers: [step("first"), step("second", untilSet("go")), step("third")],
      containers: [step("main", idle)],
    });
    const pod = await running(t, "second");
    t.observe("initializing", podState(pod));
    t.observe("message", pod.status?.conditions?.find(({ type }) => type === "Initialized")?.message);
    journal.set("go");
    t.observe("ready", podState(await t.ready("p")));
    await journal.logged("main");
    t.observe("journal", journal.lines());
  }),
  scenario("a failed init container fails a Never pod", {}, async (t) => {
    await t.pod("p", { restartPolicy: "Never", initContainers: [shell("init", "exit 4"), shell("later", "true")] });
    t.observe("state", await ended(t));
  }),
  scenario("a failed init container is retried, an earlier one is not", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({ initContainers: [step("first"), step("flaky", failsOnce)] });
    const pod = await t.ready("p");
    t.observe(
      "restarts",
      pod.status?.initContainerStatuses?.map(({ restartCount }) => restartCount),
    );
    t.observe("journal", journal.lines());
  }),
  scenario("a crashing init container keeps the pod Pending", { slow: true }, async (t) => {
    await t.pod("p", { initContainers: [shell("init", "exit 1")] });
    const pod = await waiting(t, "CrashLoopBackOff", "init");
    t.observe("state", [pod.status?.phase, condition(pod, "Initialized"), stateText(statusOf(pod)?.state)]);
    t.observe("Event", (await t.event("p", "BackOff")).fieldPath);
  }),
  scenario("an init container's own Never fails an Always pod", {}, async (t) => {
    await t.pod("p", { initContainers: [shell("init", "exit 1", { restartPolicy: "Never" })] });
    t.observe("state", await ended(t));
  }),
  scenario("init containers do not run again when a container restarts", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({ initContainers: [step("init")], containers: [step("main", `${failsOnce}; ${idle}`)] });
    await journal.logged("main", 2);
    t.observe("journal", journal.lines());
  }),
  scenario("a finished init container does not run again when its image changes", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({ initContainers: [step("init")] });
    await t.ready("p");
    await t.patch("Pod", "p", { spec: { initContainers: [{ name: "init", image: pulled("public", "app:1") }] } });
    await t.sleep(5);
    t.observe("state", podState(await t.get("Pod", "p")));
    t.observe("journal", journal.lines());
  }),
  scenario("init containers run again in a new sandbox", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({ shareProcessNamespace: true, initContainers: [step("init", `${untilSet("go")}; rm /j/go`)] });
    journal.set("go");
    await t.ready("p");
    await killSandbox(t);
    const pod = await running(t, "init", 1);
    t.observe("initializing", [pod.status?.phase, condition(pod, "Initialized"), condition(pod, "Ready")]);
    journal.set("go");
    await running(t, "main", 1);
    t.observe("journal", journal.lines());
  }),
  scenario("a Never pod fails when its sandbox dies", { slow: true }, async (t) => {
    await t.pod("p", { restartPolicy: "Never", shareProcessNamespace: true });
    await t.ready("p");
    await killSandbox(t);
    t.observe("state", await ended(t));
  }),
  scenario(
    "a Never pod whose sandbox dies during initialization fails, and starts nothing again",
    { slow: true },
    async (t) => {
      const journal = new Journal(t);
      await journal.pod({ restartPolicy: "Never", shareProcessNamespace: true, initContainers: [step("init", idle)] });
      await running(t, "init");
      await killSandbox(t, "init");
      await ended(t);
      await t.sleep(3);
      t.observe("state", podState(await t.get("Pod", "p")));
      t.observe("journal", journal.lines());
    },
  ),
  scenario("a pod is deleted while an init container runs", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      ...patient,
      initContainers: [shell("init", journaled("init"))],
      containers: [step("main", idle)],
    });
    await journal.logged("init starts");
    await running(t, "init");
    const pod = await deleted(t);
    t.observe("state", [pod.status?.phase, stateText(statusOf(pod, "init")?.state), stateText(statusOf(pod)?.state)]);
    t.observe("journal", journal.lines());
  }),
  scenario("sidecars start in order, and stop in reverse after the containers", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      ...patient,
      initContainers: [side("one"), step("init"), side("two")],
      containers: [shell("main", journaled("main", "sleep 1"))],
    });
    t.observe("running", podState(await t.ready("p")));
    await journal.logged("main starts");
    t.observe("deleted", podState(await deleted(t)));
    t.observe("journal", journal.lines());
  }),
  scenario("a sidecar's startup probe holds back the next container", { slow: true }, async (t) => {
    await t.pod("p", {
      initContainers: [
        shell("side", idle, { ...sidecar, startupProbe: execProbe("false", { failureThreshold: 1_000 }) }),
      ],
    });
    await running(t, "side");
    await t.sleep(3);
    t.observe("state", podState(await t.get("Pod", "p")));
  }),
  scenario("a sidecar's postStart hook holds back the next container", {}, async (t) => {
    const journal = new Journal(t);
    const postStart = { exec: sh(`echo hook begins >> /j/log; ${untilSet("go")}; echo hook ends >> /j/log`) };
    await journal.pod({
      initContainers: [shell("side", idle, { ...sidecar, lifecycle: { postStart } })],
      containers: [step("main", idle)],
    });
    await journal.logged("hook begins");
    await t.sleep(3);
    journal.set("go");
    await journal.logged("main");
    t.observe("journal", journal.lines());
  }),
  ...[0, 1].map((code) =>
    scenario(
      `sidecars are stopped when the container exits with ${code}, and their exit codes do not count`,
      {},
      async (t) => {
        const journal = new Journal(t);
        await journal.pod({
          ...patient,
          restartPolicy: "Never",
          initContainers: [side("one", journaled("one", "exit 9")), side("two")],
          containers: [step("main", `exit ${code}`)],
        });
        t.observe("state", await ended(t));
        t.observe("journal", journal.lines());
      },
    ),
  ),
  scenario("a sidecar is stopped when a later init container fails a Never pod", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({ ...patient, restartPolicy: "Never", initContainers: [side("side"), step("init", "exit 1")] });
    t.observe("state", await ended(t));
    t.observe("journal", journal.lines());
  }),
  scenario("a sidecar that exits with 0 is restarted in a Never pod", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      restartPolicy: "Never",
      initContainers: [shell("side", `${untilSet("exit")}; rm /j/exit`, sidecar)],
    });
    await t.ready("p");
    journal.set("exit");
    await running(t, "side", 1);
    t.observe("state", podState(await t.ready("p")));
  }),
  scenario("a crashing sidecar makes the pod unready, but not uninitialized", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({ initContainers: [shell("side", `${untilSet("exit")}; exit 1`, sidecar)] });
    await t.ready("p");
    journal.set("exit");
    const pod = await waiting(t, "CrashLoopBackOff", "side");
    t.observe("state", [
      pod.status?.phase,
      condition(pod, "Initialized"),
      condition(pod, "Ready"),
      stateText(statusOf(pod)?.state),
    ]);
  }),
  scenario("a sidecar that exits is restarted while a later init container runs", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      initContainers: [shell("side", `${untilSet("exit")}; rm /j/exit`, sidecar), step("init", idle)],
    });
    await running(t, "init");
    journal.set("exit");
    t.observe("state", podState(await running(t, "side", 1)));
  }),
  scenario("a sidecar that crashes does not hold back a container's restart", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      initContainers: [shell("side", `${untilSet("crash")}; exit 1`, sidecar)],
      containers: [shell("main", `${untilSet("exit")}; rm /j/exit`)],
    });
    await t.ready("p");
    journal.set("crash");
    await waiting(t, "CrashLoopBackOff", "side");
    journal.set("exit");
    t.observe("restarts", statusOf(await running(t, "main", 1))?.restartCount);
  }),
  scenario("a sidecar restarts alone when its image changes", { slow: true }, async (t) => {
    await t.pod("p", { ...patient, initContainers: [shell("side", idle, sidecar)] });
    await t.ready("p");
    await t.patch("Pod", "p", { spec: { initContainers: [{ name: "side", image: pulled("public", "app:1") }] } });
    await running(t, "side", 1);
    t.observe("state", podState(await t.ready("p")));
  }),
  scenario(
    "a sidecar's preStop hook runs at once, its SIGTERM comes after the containers have exited",
    {},
    async (t) => {
      const journal = new Journal(t);
      const lifecycle = { preStop: { exec: sh("touch /j/hooked") } };
      const waitsForHook =
        "for i in $(seq 20); do [ -e /j/hooked ] && break; sleep 0.5; done; ls /j | grep hooked >> /j/log";
      await journal.pod({
        ...patient,
        initContainers: [{ ...side("side"), lifecycle }],
        containers: [shell("main", journaled("main", waitsForHook))],
      });
      await journal.logged("main starts");
      await t.ready("p");
      await deleted(t);
      t.observe("journal", journal.lines());
    },
  ),
  scenario("a sidecar gets SIGTERM even if the container uses up the grace period", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      terminationGracePeriodSeconds: 3,
      initContainers: [side("side")],
      containers: [shell("main", "sleep 3600")],
    });
    await t.ready("p");
    const pod = await deleted(t);
    t.observe(
      "exits",
      ["main", "side"].map((name) => stateText(statusOf(pod, name)?.state)),
    );
  }),
  scenario("a sidecar that exits during termination is not restarted", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      ...patient,
      initContainers: [{ ...step("side", untilSet("exit")), ...sidecar }],
      containers: [shell("main", journaled("main", "touch /j/exit; sleep 5"))],
    });
    await journal.logged("main starts");
    await t.ready("p");
    await deleted(t);
    t.observe("runs", journal.lines().filter((line) => line === "side").length);
  }),
];
