// Lifecycle hooks, and the deletion of pods.
import type { LifecycleHandler } from "@keelson/api";
import { idle, image, pulled, sh, shell } from "../../manifests.ts";
import { condition, podState, stateText, statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import { cgi } from "./network-probes.ts";
import {
  createPod,
  deleted,
  Journal,
  journaled,
  lastState,
  observeEvent,
  running,
  scenario,
  type Setup,
  sidecar,
  untilSet,
  waiting,
} from "./steps.ts";

const patient = { terminationGracePeriodSeconds: 100 };
const endless = { terminationGracePeriodSeconds: 3_000 };
const deaf = "trap 'echo got TERM >> /j/log' TERM; echo starts >> /j/log; while true; do sleep 3600 & wait; done";

async function started(t: Context, spec: object, container = shell("main", journaled("main"))): Promise<Journal> {
  const journal = new Journal(t);
  await journal.pod({ ...spec, containers: [container] });
  await t.eventually("the start", () => journal.lines().length > 0);
  await t.ready("p");
  return journal;
}

function stopsWith(name: string, preStop: LifecycleHandler, setup: Setup & { readonly event?: string }): Scenario {
  return scenario(name, setup, async (t) => {
    const journal = await started(
      t,
      { ...patient, ...setup.spec },
      shell("main", journaled("main"), { lifecycle: { preStop } }),
    );
    t.observe("exit", stateText(statusOf(await deleted(t))?.state));
    t.observe("journal", journal.lines());
    if (setup.event !== undefined) await observeEvent(t, setup.event);
  });
}

/** A sidecar whose CGI program logs the request and answers with this status. */
const server = (status: string) => ({
  name: "server",
  image,
  ...sidecar,
  ...cgi(`echo $REQUEST_URI \${HTTP_USER_AGENT%/*} >> /j/log; printf 'Status: ${status}\\n\\n'`),
  startupProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 1_000 },
});
const httpGet = { path: "/cgi-bin/probe?hook", port: 80 };

export const scenarios: readonly Scenario[] = [
  scenario("a deleted pod's container gets SIGTERM, and the pod succeeds", {}, async (t) => {
    const journal = await started(t, patient);
    t.observe("state", podState(await deleted(t)));
    t.observe("journal", journal.lines());
    await observeEvent(t, "Killing");
  }),
  scenario(
    "a container that ignores SIGTERM is killed after the grace period",
    { fields: ["PodSpec.terminationGracePeriodSeconds"] },
    async (t) => {
      const journal = await started(t, { terminationGracePeriodSeconds: 4 }, shell("main", deaf));
      t.observe("state", podState(await deleted(t)));
      t.observe("journal", journal.lines());
    },
  ),
  scenario("the grace period of a deletion overrides the pod's", { slow: true }, async (t) => {
    await started(t, endless, shell("main", deaf));
    t.observe("exit", stateText(statusOf(await deleted(t, { gracePeriodSeconds: 1 }))?.state));
  }),
  scenario("a second deletion shortens the grace period", { slow: true }, async (t) => {
    const journal = await started(t, { terminationGracePeriodSeconds: 40 }, shell("main", deaf));
    await t.delete("Pod", "p");
    await journal.logged("got TERM");
    t.observe("state", podState(await deleted(t, { gracePeriodSeconds: 1 })));
  }),
  scenario("a force-deleted pod's container still gets SIGTERM", {}, async (t) => {
    const journal = await started(t, patient);
    await deleted(t, { gracePeriodSeconds: 0 });
    await journal.logged("main exits");
    t.observe("journal", journal.lines());
  }),
  scenario("all containers get SIGTERM at the same time", {}, async (t) => {
    const journal = new Journal(t);
    const waitsFor = (name: string, other: string) =>
      shell(name, journaled(name, `touch /j/${name}; ${untilSet(other)}`));
    await journal.pod({ ...endless, containers: [waitsFor("main", "other"), waitsFor("other", "main")] });
    await journal.logged("main starts");
    await journal.logged("other starts");
    await t.ready("p");
    t.observe("state", podState(await deleted(t)));
  }),
  scenario("exec and logs work in a terminating pod", {}, async (t) => {
    const journal = await started(t, patient, shell("main", journaled("main", `echo draining; ${untilSet("exit")}`)));
    await t.delete("Pod", "p");
    t.observe("log", await t.eventually("the log", () => t.logs("p")));
    t.observe("exec", await t.sh("p", "echo alive"));
    journal.set("exit");
  }),
  scenario("a pod with a finalizer stays, with its final state", {}, async (t) => {
    await t.pod(
      "p",
      { containers: [shell("main", "echo last words; sleep 3600")] },
      { finalizers: ["example.com/hold"] },
    );
    t.atEnd(() => t.patch("Pod", "p", { metadata: { finalizers: null } }));
    await t.ready("p");
    await t.delete("Pod", "p");
    t.observe("state", podState(await t.until("Pod", "p", (pod) => pod.metadata?.deletionGracePeriodSeconds === 0)));
  }),
  scenario("a pod is deleted while it waits for a volume", {}, async (t) => {
    await createPod(t, idle, {
      spec: { volumes: [{ name: "v", secret: { secretName: "absent" } }] },
      container: { volumeMounts: [{ name: "v", mountPath: "/v" }] },
    });
    await t.event("p", "FailedMount");
    const pod = await deleted(t);
    t.observe("state", [pod.status?.phase, stateText(statusOf(pod)?.state), statusOf(pod)?.state?.terminated?.message]);
  }),
  scenario("a pod is deleted while its image is pulled", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({ containers: [shell("main", journaled("main"), { image: pulled("slow", "deleted:1") })] });
    await t.event("p", "Pulling");
    t.observe("phase", (await deleted(t)).status?.phase !== "Pending");
  }),
  scenario("a pod is deleted while its container backs off", { slow: true }, async (t) => {
    await createPod(t, "exit 5");
    await waiting(t, "CrashLoopBackOff");
    const pod = await deleted(t);
    t.observe("state", [pod.status?.phase, stateText(statusOf(pod)?.state)]);
  }),
  scenario("a pod is replaced at once by one with the same name", {}, async (t) => {
    const spec = (text: string) => ({
      nodeName: "node-1",
      terminationGracePeriodSeconds: 5,
      containers: [shell("main", `echo ${text}; sleep 3600`)],
    });
    await t.pod("p", spec("old"));
    await t.ready("p");
    await deleted(t, { gracePeriodSeconds: 0 });
    await t.pod("p", spec("new"));
    t.observe("state", podState(await t.ready("p")));
    t.observe("log", await t.eventually("the log", () => t.logs("p")));
  }),
  scenario("an evicted pod keeps its DisruptionTarget condition", {}, async (t) => {
    await started(t, patient);
    await t.api.call("POST", `${t.path("Pod", "p")}/eviction`, {
      apiVersion: "policy/v1",
      kind: "Eviction",
      metadata: { name: "p" },
    });
    t.observe("state", podState(await lastState(t)));
  }),
  stopsWith(
    "a preStop hook runs before SIGTERM",
    { exec: sh("sleep 1; echo hook >> /j/log") },
    { fields: ["Container.lifecycle.preStop.exec"] },
  ),
  stopsWith(
    "a failed preStop hook is reported, and the container is stopped",
    { exec: sh("echo secret; exit 3") },
    { event: "FailedPreStopHook" },
  ),
  stopsWith(
    "a preStop hook that hangs ends with the grace period",
    { exec: sh("sleep 3600") },
    { slow: true, spec: { terminationGracePeriodSeconds: 3 } },
  ),
  stopsWith(
    "an HTTP preStop hook",
    { httpGet },
    { fields: ["LifecycleHandler.httpGet"], spec: { initContainers: [server("200 OK")] } },
  ),
  stopsWith(
    "a tcpSocket preStop hook fails",
    { tcpSocket: { port: 80 } },
    { fields: ["LifecycleHandler.tcpSocket"], event: "FailedPreStopHook" },
  ),
  scenario("a sleep preStop hook delays SIGTERM", { fields: ["LifecycleHandler.sleep.seconds"] }, async (t) => {
    const journal = await started(
      t,
      endless,
      shell("main", journaled("main"), { lifecycle: { preStop: { sleep: { seconds: 300 } } } }),
    );
    await t.delete("Pod", "p");
    await t.event("p", "Killing");
    await t.sleep(3);
    t.observe("journal", journal.lines());
  }),
  scenario("a sleep preStop hook ends when its container exits", { slow: true }, async (t) => {
    const journal = await started(
      t,
      endless,
      shell("main", `echo starts >> /j/log; ${untilSet("exit")}`, {
        lifecycle: { preStop: { sleep: { seconds: 15 } } },
      }),
    );
    await t.delete("Pod", "p");
    await t.event("p", "Killing");
    journal.set("exit");
    t.observe("phase", (await lastState(t)).status?.phase);
  }),
  scenario("a preStop hook does not run for a container that exits by itself", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      restartPolicy: "Never",
      containers: [
        shell("main", "echo ran >> /j/log", { lifecycle: { preStop: { exec: sh("echo hook >> /j/log") } } }),
      ],
    });
    await t.finished("p");
    await deleted(t);
    t.observe("journal", journal.lines());
  }),
  scenario(
    "a postStart hook holds back the next container and the status",
    { fields: ["Lifecycle.postStart"] },
    async (t) => {
      const journal = new Journal(t);
      const postStart = { exec: sh(`echo hook begins >> /j/log; ${untilSet("go")}; echo hook ends >> /j/log`) };
      await journal.pod({
        containers: [shell("main", idle, { lifecycle: { postStart } }), shell("next", journaled("next"))],
      });
      await journal.logged("hook begins");
      await t.sleep(3);
      const pod = await waiting(t, "ContainerCreating");
      t.observe("during", [pod.status?.phase, condition(pod, "Ready")]);
      journal.set("go");
      await journal.logged("next starts");
      t.observe("journal", journal.lines());
    },
  ),
  scenario("a failed postStart hook kills the container of a Never pod", {}, async (t) => {
    await createPod(t, "sleep 3600", {
      spec: { restartPolicy: "Never" },
      container: { lifecycle: { postStart: { exec: sh("echo secret; exit 3") } } },
    });
    const pod = await t.finished("p");
    t.observe("state", [pod.status?.phase, stateText(statusOf(pod)?.state)]);
    await observeEvent(t, "FailedPostStartHook");
    await observeEvent(t, "Killing");
  }),
  scenario(
    "a failed postStart hook is retried with the container, and does not hold back the next",
    { slow: true },
    async (t) => {
      const journal = new Journal(t);
      const postStart = { exec: sh("test -e /j/ok") };
      await journal.pod({
        containers: [shell("main", "sleep 3600", { lifecycle: { postStart } }), shell("next", `touch /j/ok; ${idle}`)],
      });
      const pod = await t.ready("p");
      t.observe("state", [stateText(statusOf(pod)?.lastState), statusOf(pod, "next")?.restartCount]);
    },
  ),
  scenario("an HTTP postStart hook succeeds whatever the status", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      restartPolicy: "Never",
      initContainers: [server("500 Broken")],
      containers: [shell("main", "sleep 3600", { lifecycle: { postStart: { httpGet } } })],
    });
    t.observe(
      "state",
      stateText(
        statusOf(await t.until("Pod", "p", (pod) => statusOf(pod)?.state?.waiting === undefined && statusOf(pod)))
          ?.state,
      ),
    );
    t.observe("journal", journal.lines());
  }),
  scenario("an HTTPS hook falls back to HTTP", { slow: true }, async (t) => {
    const journal = new Journal(t);
    journal.set("serve", "printf 'HTTP/1.0 200 OK\\r\\n\\r\\n'; sleep 1");
    const plain = { ...server(""), command: ["sh", "-c", "exec nc -ll -p 80 -e sh /j/serve"] };
    await journal.pod({
      restartPolicy: "Never",
      initContainers: [plain],
      containers: [
        shell("main", "sleep 3600", { lifecycle: { postStart: { httpGet: { port: 80, scheme: "HTTPS" } } } }),
      ],
    });
    t.observe(
      "state",
      stateText(
        statusOf(await t.until("Pod", "p", (pod) => statusOf(pod)?.state?.waiting === undefined && statusOf(pod)))
          ?.state,
      ),
    );
  }),
  scenario("a postStart hook runs at every start", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      containers: [
        shell("main", `${untilSet("exit")}; rm /j/exit`, {
          lifecycle: { postStart: { exec: sh("echo hook >> /j/log") } },
        }),
      ],
    });
    await t.ready("p");
    journal.set("exit");
    await running(t, "main", 1);
    t.observe("journal", journal.lines());
  }),
];
