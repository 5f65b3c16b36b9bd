// Phases, restart policies, exit states and deadlines.
import { idle, image, shell } from "../../manifests.ts";
import { podState, stateText, statusOf } from "../../pod-state.ts";
import type { Scenario } from "../../scenario.ts";
import {
  createPod,
  Journal,
  journaled,
  observeEvent,
  running,
  scenario,
  type Setup,
  untilSet,
  waiting,
} from "./steps.ts";

function ends(name: string, script: string, setup: Setup = {}): Scenario {
  return scenario(name, setup, async (t) => {
    await createPod(t, script, { ...setup, spec: { restartPolicy: "Never", ...setup.spec } });
    await t.finished("p");
    const pod = await t.until("Pod", "p", ({ status }) =>
      status?.conditions?.some((one) => one.type === "PodReadyToStartContainers" && one.status === "False"),
    );
    t.observe("state", podState(pod));
    t.observe("message", statusOf(pod)?.state?.terminated?.message);
  });
}

/** Exits with `code` in its first run only. */
const once = (code: number): string => `[ -e /j/ran ] || { touch /j/ran; exit ${code}; }; ${idle}`;
const rule = (operator: string, values: readonly number[]) => ({
  restartPolicy: "Never",
  restartPolicyRules: [{ action: "Restart", exitCodes: { operator, values } }],
});
const fallback = { terminationMessagePolicy: "FallbackToLogsOnError" };

export const scenarios: readonly Scenario[] = [
  ends("a pod whose container exits with 0 succeeds", "true", { fields: ["PodSpec.restartPolicy"] }),
  ends("a Never pod whose container exits with 3 fails", "exit 3"),
  ends("an OnFailure pod whose container exits with 0 succeeds", "true", { spec: { restartPolicy: "OnFailure" } }),
  ends("a pod fails if one of two containers does", "", {
    spec: { containers: [shell("main", "true"), shell("other", "exit 1")] },
  }),
  ends("the termination message is read from its file", "printf 'disk full' > /dev/termination-log; exit 1"),
  ends("a non-root container writes a termination message to its own path", "printf bye > /tmp/why", {
    fields: ["Container.terminationMessagePath"],
    container: { terminationMessagePath: "/tmp/why", securityContext: { runAsUser: 1000 } },
  }),
  ends("the termination message falls back to the log", "echo first; echo last; exit 1", {
    fields: ["Container.terminationMessagePolicy"],
    container: fallback,
  }),
  ends("the termination message does not fall back to the log after success", "echo fine", { container: fallback }),
  ends("the termination message takes 80 lines of the log", "seq 1 200; exit 1", { container: fallback, slow: true }),
  scenario("a long termination message keeps its end", { slow: true }, async (t) => {
    await createPod(t, "seq 1 3000 > /dev/termination-log", { spec: { restartPolicy: "Never" } });
    const message = statusOf(await t.finished("p"))?.state?.terminated?.message ?? "";
    t.observe("message", [message.length, message.slice(0, 10), message.slice(-10)]);
  }),
  scenario("a running pod's status", { fields: ["PodSpec.containers.name", "Container.image"] }, async (t) => {
    await t.pod("p");
    const pod = await t.ready("p");
    const { conditions, containerStatuses, ...rest } = pod.status ?? {};
    t.observe("pod", rest);
    t.observe(
      "conditions",
      conditions?.map((one) => ({ ...one, lastProbeTime: undefined })),
    );
    t.observe("containers", containerStatuses);
    await t.event("p", "Started");
    t.observe(
      "Events",
      t
        .events("p")
        .filter(({ reason }) => reason !== "Scheduled")
        .map(({ reason, message }) => `${reason}: ${message}`)
        .toSorted(),
    );
  }),
  scenario("container statuses are sorted by name, those of init containers are not", {}, async (t) => {
    await t.pod("p", {
      initContainers: [shell("z", "true"), shell("y", "true")],
      containers: [shell("b"), shell("a")],
    });
    const { status } = await t.ready("p");
    t.observe(
      "names",
      [status?.initContainerStatuses, status?.containerStatuses].map((list) => list?.map(({ name }) => name)),
    );
  }),
  scenario("a pod with one finished container keeps running, unready", {}, async (t) => {
    await t.pod("p", { restartPolicy: "Never", containers: [shell("main"), shell("done", "true")] });
    await running(t);
    t.observe("state", podState(await t.until("Pod", "p", (pod) => statusOf(pod, "done")?.state?.terminated)));
  }),
  ...(
    [
      ["an Always pod restarts a container that exits with 0", 0, {}],
      ["an OnFailure pod restarts a container that exits with 2", 2, { spec: { restartPolicy: "OnFailure" } }],
      [
        "a container's restart policy overrides the pod's Never",
        1,
        {
          fields: ["Container.restartPolicy"],
          spec: { restartPolicy: "Never" },
          container: { restartPolicy: "OnFailure" },
        },
      ],
      [
        "a restart rule restarts on a listed exit code",
        42,
        {
          fields: ["Container.restartPolicyRules.action", "Container.restartPolicyRules.exitCodes.values"],
          spec: { restartPolicy: "Never" },
          container: rule("In", [42]),
        },
      ],
    ] satisfies [string, number, Setup][]
  ).map(([name, code, setup]: [string, number, Setup]) =>
    scenario(name, setup, async (t) => {
      await new Journal(t).pod({ containers: [shell("main", once(code), setup.container)], ...setup.spec });
      // Upstream omits lastState if the restart was quicker than its status update.
      const pod = await running(t, "main", 1);
      t.observe("state", [pod.status?.phase, statusOf(pod)?.restartCount]);
    }),
  ),
  ends("a NotIn restart rule does not restart on a listed exit code", "exit 42", {
    fields: ["ContainerRestartRuleOnExitCodes.operator"],
    container: rule("NotIn", [42]),
  }),
  ends("a container's Never overrides the pod's Always", "exit 1", {
    spec: { restartPolicy: "Always" },
    container: { restartPolicy: "Never" },
  }),
  scenario("a crashing container backs off", { slow: true }, async (t) => {
    await createPod(t, "exit 7");
    const pod = await waiting(t, "CrashLoopBackOff");
    const { state, lastState, ready, started } = statusOf(pod) ?? {};
    const message = state?.waiting?.message?.replace(/\d+s/, "<delay>");
    t.observe("state", [pod.status?.phase, message, stateText(lastState), ready, started]);
    await observeEvent(t, "BackOff");
  }),
  scenario("a command that does not exist fails a Never pod", {}, async (t) => {
    await t.pod("p", { restartPolicy: "Never", containers: [{ name: "main", image, command: ["/absent"] }] });
    const pod = await t.finished("p");
    t.observe("state", [pod.status?.phase, statusOf(pod)?.state]);
    await observeEvent(t, "Failed");
  }),
  scenario("a command that does not exist is retried in an Always pod", { slow: true }, async (t) => {
    await t.pod("p", { containers: [{ name: "main", image, command: ["/absent"] }] });
    const pod = await waiting(t, "CrashLoopBackOff");
    t.observe("state", [pod.status?.phase, stateText(statusOf(pod)?.lastState)]);
  }),
  scenario(
    "a pod past its active deadline is stopped and fails",
    { fields: ["PodSpec.activeDeadlineSeconds"], slow: true },
    async (t) => {
      const journal = new Journal(t);
      await journal.pod({ terminationGracePeriodSeconds: 30, containers: [shell("main", journaled("main"))] });
      await journal.logged("main starts");
      await t.ready("p");
      await t.patch("Pod", "p", { spec: { activeDeadlineSeconds: 1 } });
      const pod = await t.until(
        "Pod",
        "p",
        (one) => one.status?.phase === "Failed" && statusOf(one)?.state?.terminated,
      );
      t.observe("status", [pod.status?.reason, pod.status?.message, stateText(statusOf(pod)?.state)]);
      t.observe("journal", journal.lines());
      await observeEvent(t, "DeadlineExceeded");
    },
  ),
  scenario("the active deadline also ends a pod that is still initializing", { slow: true }, async (t) => {
    await t.pod("p", { initContainers: [shell("init")] });
    await running(t, "init");
    await t.patch("Pod", "p", { spec: { activeDeadlineSeconds: 1 } });
    const { status } = await t.finished("p");
    t.observe("status", [status?.phase, status?.reason]);
  }),
  scenario(
    "a readiness gate holds Ready until it is True, and follows it back",
    { fields: ["PodSpec.readinessGates.conditionType"] },
    async (t) => {
      const type = "example.com/gate";
      const readyWith = async (test: (condition: { status: string; message?: string | undefined }) => unknown) => {
        const find = (pod: Awaited<ReturnType<typeof t.ready>>) =>
          pod.status?.conditions?.find((one) => one.type === "Ready" && test(one));
        const { status, reason, message } = find(await t.until("Pod", "p", find)) ?? {};
        return { status, reason, message };
      };
      await t.pod("p", { readinessGates: [{ conditionType: type }] });
      t.observe("absent", await readyWith(({ message }) => message?.includes("gate")));
      await t.patch("Pod", "p/status", { status: { conditions: [{ type, status: "True" }] } });
      t.observe("true", await readyWith(({ status }) => status === "True"));
      await t.patch("Pod", "p/status", { status: { conditions: [{ type, status: "False" }] } });
      t.observe("false", await readyWith(({ status }) => status === "False"));
    },
  ),
  scenario("a finished pod's containers do not run again when its labels change", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({ restartPolicy: "OnFailure", containers: [shell("main", "echo ran >> /j/log")] });
    await t.finished("p");
    await t.patch("Pod", "p", { metadata: { labels: { a: "b" } } });
    await t.sleep(4);
    t.observe("journal", journal.lines());
  }),
  scenario("a finished pod releases its sandbox", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      nodeName: "node-1",
      restartPolicy: "Never",
      containers: [shell("main", `hostname -i > /j/ip; ${untilSet("go")}`)],
    });
    const address = (await t.ready("p")).status?.podIP;
    const answers = async (): Promise<boolean> =>
      (await t.onNode("node-1", `busybox ping -c1 -W1 ${address}`)).code === 0;
    t.observe("answers while running", await t.eventually("an answer", answers));
    journal.set("go");
    await t.finished("p");
    const sandboxes = `ctr -n k8s.io containers list -q 'labels."io.kubernetes.pod.namespace"=='$NS`;
    const tasks = `ctr -n k8s.io tasks list -q | grep -c -F "$(${sandboxes})"`;
    t.observe(
      "no process is left",
      await t.eventually("no task", async () => (await t.onNode("node-1", tasks)).out.trim() === "0"),
    );
  }),
];
