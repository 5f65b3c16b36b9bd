// What liveness, readiness and startup probes do, shown with exec probes.
import { idle, shell } from "../../manifests.ts";
import { condition, isReady, podState, statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import {
  createPod,
  execProbe,
  Journal,
  journaled,
  lastState,
  observeEvent,
  reports,
  running,
  scenario,
  sidecar,
  untilSet,
} from "./steps.ts";

const often = { periodSeconds: 1, timeoutSeconds: 30 };
const unready = (t: Context) => t.until("Pod", "p", (pod) => !isReady(pod));

/** Fails once `broken` is set, and clears it, so that the next run is healthy. */
const failsOnce = (more: object = {}) => execProbe("! rm /j/broken 2>/dev/null", { failureThreshold: 1, ...more });

export const scenarios: readonly Scenario[] = [
  scenario(
    "readiness follows an exec probe both ways",
    { fields: ["Container.readinessProbe.exec.command"] },
    async (t) => {
      const journal = new Journal(t);
      await journal.pod({
        containers: [
          shell("main", idle, { readinessProbe: execProbe("echo out; test -e /j/ok", { failureThreshold: 1 }) }),
        ],
      });
      await observeEvent(t, "Unhealthy");
      const pod = await t.until("Pod", "p", (one) => statusOf(one)?.started);
      t.observe("at first", podState(pod));
      t.observe("message", pod.status?.conditions?.find(({ type }) => type === "Ready")?.message);
      journal.set("ok");
      await t.ready("p");
      journal.clear("ok");
      t.observe("afterwards", podState(await unready(t)));
    },
  ),
  scenario(
    "successThreshold needs consecutive successes",
    { fields: ["Probe.successThreshold"], slow: true },
    async (t) => {
      const journal = new Journal(t);
      const probe = execProbe("echo probe >> /j/log; [ -e /j/ok ] || [ $(expr `wc -l < /j/log` % 3) != 0 ]", {
        successThreshold: 3,
      });
      await journal.pod({ containers: [shell("main", idle, { readinessProbe: probe })] });
      await journal.logged("probe", 7);
      t.observe(
        "ready with two of three",
        t.history("Pod").some(({ object }) => isReady(object)),
      );
      journal.set("ok");
      t.observe("ready with all", isReady(await t.ready("p")));
    },
  ),
  scenario(
    "failureThreshold counts the failures before a restart",
    { fields: ["Container.livenessProbe.failureThreshold"] },
    async (t) => {
      const journal = new Journal(t);
      const probe = execProbe("[ ! -e /j/broken ] || { echo fails >> /j/log; false; }", {
        failureThreshold: 2,
        periodSeconds: 3,
      });
      await journal.pod({
        terminationGracePeriodSeconds: 30,
        containers: [shell("main", journaled("main", "rm /j/broken"), { livenessProbe: probe })],
      });
      await t.ready("p");
      journal.set("broken");
      t.observe("state", podState(await running(t, "main", 1)));
      await journal.logged("main starts", 2);
      t.observe("journal", journal.lines());
      await observeEvent(t, "Killing");
    },
  ),
  ...["Never", "OnFailure"].map((restartPolicy) =>
    scenario(
      `a container of a ${restartPolicy} pod exits with 0 after a failed liveness probe`,
      { slow: true },
      async (t) => {
        const journal = new Journal(t);
        await journal.pod({
          restartPolicy,
          terminationGracePeriodSeconds: 30,
          containers: [shell("main", idle, { livenessProbe: failsOnce() })],
        });
        await t.ready("p");
        journal.set("broken");
        const pod = await t.until(
          "Pod",
          "p",
          (one) => one.status?.phase !== "Running" || statusOf(one)?.restartCount === 1,
        );
        t.observe("outcome", [pod.status?.phase, statusOf(pod)?.restartCount]);
      },
    ),
  ),
  scenario(
    "a probe's grace period overrides the pod's",
    { fields: ["Probe.terminationGracePeriodSeconds"] },
    async (t) => {
      const journal = new Journal(t);
      await journal.pod({
        terminationGracePeriodSeconds: 3_000,
        containers: [shell("main", "sleep 3600", { livenessProbe: failsOnce({ terminationGracePeriodSeconds: 1 }) })],
      });
      await t.ready("p");
      journal.set("broken");
      t.observe("state", podState(await running(t, "main", 1)));
    },
  ),
  scenario("a failed liveness probe runs the preStop hook", { slow: true }, async (t) => {
    const journal = new Journal(t);
    const lifecycle = { preStop: { exec: { command: ["sh", "-c", "echo preStop >> /j/log"] } } };
    await journal.pod({
      terminationGracePeriodSeconds: 30,
      containers: [shell("main", journaled("main"), { livenessProbe: failsOnce(), lifecycle })],
    });
    await journal.logged("main starts");
    journal.set("broken");
    await journal.logged("main starts", 2);
    t.observe("journal", journal.lines());
  }),
  scenario(
    "a startup probe holds back the other probes, and runs no more once it has passed",
    { fields: ["Container.startupProbe"] },
    async (t) => {
      const journal = new Journal(t);
      const probe = (name: string, test = "true") =>
        execProbe(`echo ${name} >> /j/log; ${test}`, { failureThreshold: 1_000 });
      await journal.pod({
        containers: [
          shell("main", idle, {
            startupProbe: probe("startup", "test -e /j/ok"),
            livenessProbe: probe("other"),
            readinessProbe: probe("other"),
          }),
        ],
      });
      await journal.logged("startup", 2);
      t.observe("starting", podState(await running(t)));
      journal.set("ok");
      t.observe("started", podState(await t.ready("p")));
      await journal.logged("other", 4);
      t.observe(
        "order",
        journal.lines().filter((line, i, all) => line !== all[i - 1]),
      );
    },
  ),
  scenario("a failed startup probe restarts the container", {}, async (t) => {
    const journal = new Journal(t);
    journal.set("broken");
    await journal.pod({ containers: [shell("main", "sleep 3600", { startupProbe: failsOnce() })] });
    t.observe("state", podState(await t.ready("p")));
    await observeEvent(t, "Killing");
  }),
  scenario("a restarted container is unready and starting again", { slow: true }, async (t) => {
    const journal = new Journal(t);
    journal.set("ok");
    const probe = execProbe("test -e /j/ok", { failureThreshold: 1_000 });
    await journal.pod({
      containers: [
        shell("main", `${untilSet("exit")}; rm /j/exit /j/ok`, { startupProbe: probe, readinessProbe: probe }),
      ],
    });
    await t.ready("p");
    journal.set("exit");
    await running(t, "main", 1);
    await t.sleep(3);
    t.observe("state", podState(await t.get("Pod", "p")));
  }),
  scenario(
    "initialDelaySeconds and periodSeconds space the probes",
    { fields: ["Probe.initialDelaySeconds", "Probe.periodSeconds"], slow: true },
    async (t) => {
      const journal = new Journal(t);
      const probes = {
        readinessProbe: execProbe("echo delayed >> /j/log", { initialDelaySeconds: 3_000 }),
        livenessProbe: execProbe("echo rare >> /j/log", { periodSeconds: 3_000 }),
      };
      await journal.pod({
        containers: [
          shell("main", idle, probes),
          shell("clock", idle, { livenessProbe: execProbe("echo tick >> /j/log") }),
        ],
      });
      await journal.logged("tick", 5);
      const count = (line: string): number => journal.lines().filter((one) => one === line).length;
      t.observe("probes", { delayed: count("delayed"), "rare ran at most once": count("rare") <= 1 });
    },
  ),
  reports("an exec probe that times out", "Unhealthy", {
    fields: ["Probe.timeoutSeconds"],
    container: { readinessProbe: { exec: { command: ["sleep", "100"] }, periodSeconds: 2 } },
  }),
  scenario("an exec probe whose command does not exist", { slow: true }, async (t) => {
    await createPod(t, idle, {
      container: { livenessProbe: { exec: { command: ["/absent"] }, ...often, failureThreshold: 1 } },
    });
    const { message } = await t.event("p", "Unhealthy");
    t.observe("Event", message.replace(/"[0-9a-f]{64}"/, "ID"));
    await t.sleep(4);
    t.observe("restarts", statusOf(await t.get("Pod", "p"))?.restartCount);
  }),
  scenario("an exec probe's command expands the container's literal variables", {}, async (t) => {
    const env = [
      { name: "LITERAL", value: "one" },
      { name: "NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
    ];
    await createPod(t, idle, {
      container: { env, readinessProbe: execProbe("echo '[$(LITERAL)] [$(NAME)] [$(UNKNOWN)]' $NAME; false") },
    });
    await observeEvent(t, "Unhealthy");
  }),
  scenario("a sidecar's readiness counts for the pod, but does not hold back its containers", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      initContainers: [shell("side", idle, { ...sidecar, readinessProbe: execProbe("test -e /j/ok") })],
    });
    t.observe("unready", podState(await running(t)));
    journal.set("ok");
    t.observe("ready", podState(await t.ready("p")));
  }),
  scenario("a sidecar's failed liveness probe restarts it in a Never pod", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      restartPolicy: "Never",
      terminationGracePeriodSeconds: 30,
      initContainers: [shell("side", idle, { ...sidecar, livenessProbe: failsOnce() })],
    });
    await t.ready("p");
    journal.set("broken");
    await running(t, "side", 1);
    t.observe("state", podState(await t.ready("p")));
    await observeEvent(t, "Killing");
  }),
  scenario("a terminating pod is probed for readiness, but not for liveness", { slow: true }, async (t) => {
    const journal = new Journal(t);
    const probe = execProbe("test ! -e /j/broken", { failureThreshold: 1 });
    await journal.pod({
      terminationGracePeriodSeconds: 100,
      containers: [
        shell("main", journaled("main", untilSet("exit")), {
          readinessProbe: probe,
          livenessProbe: { ...probe, terminationGracePeriodSeconds: 1 },
        }),
      ],
    });
    await t.ready("p");
    await t.delete("Pod", "p");
    await journal.logged("main got TERM");
    await t.sleep(3);
    t.observe("terminating", condition(await t.get("Pod", "p"), "Ready"));
    journal.set("broken");
    await unready(t);
    await t.sleep(4);
    journal.set("exit");
    t.observe("exit code", statusOf(await lastState(t))?.state?.terminated?.exitCode);
    t.observe("liveness Events", t.events("p").filter(({ message }) => message.startsWith("Liveness")).length);
  }),
];
