// Ephemeral containers, as `kubectl debug` adds them.
import type { EphemeralContainer } from "@keelson/api";
import { idle, image, pulled, shell } from "../../manifests.ts";
import { podState, stateText, statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import {
  configMap,
  createPod,
  deleted,
  Journal,
  journaled,
  killSandbox,
  logLines,
  running,
  scenario,
  waiting,
} from "./steps.ts";

function debug(t: Context, script: string, more: Partial<EphemeralContainer> = {}) {
  const container = { name: "debug", image, command: ["sh", "-c"], args: [script], ...more };
  return t.patch("Pod", "p/ephemeralcontainers", { spec: { ephemeralContainers: [container] } });
}

const exited = (t: Context) => t.until("Pod", "p", (pod) => statusOf(pod, "debug")?.state?.terminated);
const fields = (names: string): readonly string[] =>
  names.split(" ").map((name) => `PodSpec.ephemeralContainers.${name}`);

export const scenarios: readonly Scenario[] = [
  scenario(
    "an ephemeral container has its own settings, and its failure leaves the pod ready",
    {
      fields: fields(
        "name image command args env envFrom workingDir volumeMounts securityContext terminationMessagePath",
      ),
    },
    async (t) => {
      await createPod(t, idle, {
        objects: [configMap("map", { B: "b" })],
        spec: { volumes: [{ name: "v", configMap: { name: "map" } }] },
      });
      await t.ready("p");
      await debug(t, "echo $A $B $(pwd) $(id -u) $(cat /v/B); printf why > /tmp/message; exit 3", {
        env: [{ name: "A", value: "a" }],
        envFrom: [{ configMapRef: { name: "map" } }],
        workingDir: "/www",
        volumeMounts: [{ name: "v", mountPath: "/v" }],
        securityContext: { runAsUser: 7 },
        terminationMessagePath: "/tmp/message",
      });
      const pod = await exited(t);
      t.observe("state", [podState(pod), statusOf(pod, "debug")?.state?.terminated?.message]);
      t.observe("output", await logLines(t, { container: "debug" }));
    },
  ),
  scenario(
    "an ephemeral container sees its target's processes",
    { fields: fields("targetContainerName terminationMessagePolicy") },
    async (t) => {
      await createPod(t, "exec sleep 3600");
      await t.ready("p");
      await debug(t, "cat /proc/1/comm; false", {
        targetContainerName: "main",
        terminationMessagePolicy: "FallbackToLogsOnError",
      });
      t.observe("message", statusOf(await exited(t), "debug")?.state?.terminated?.message);
    },
  ),
  scenario(
    "an ephemeral container reads from a terminal once",
    { fields: fields("stdin stdinOnce tty"), slow: true },
    async (t) => {
      await t.pod("p");
      await t.ready("p");
      await debug(t, "read line; test -t 0 && echo terminal $line > /dev/termination-log", {
        stdin: true,
        stdinOnce: true,
        tty: true,
      });
      t.observe("running", podState(await running(t, "debug")));
      // `script` gives kubectl a terminal.
      await t.onHost(
        `(sleep 2; echo typed; sleep 60) | script -qc "kubectl -n $NS attach -it p -c debug" /dev/null >/dev/null 2>&1 &`,
      );
      t.observe("message", statusOf(await exited(t), "debug")?.state?.terminated?.message);
    },
  ),
  scenario(
    "an ephemeral container's absent image leaves the pod ready",
    { fields: fields("imagePullPolicy") },
    async (t) => {
      await t.pod("p");
      await t.ready("p");
      await debug(t, "true", { image: pulled("public", "never:2"), imagePullPolicy: "Never" });
      t.observe("state", podState(await waiting(t, "ErrImageNeverPull", "debug")));
    },
  ),
  scenario("an ephemeral container obeys the pod's runAsNonRoot", {}, async (t) => {
    await createPod(t, idle, {
      spec: { securityContext: { runAsNonRoot: true } },
      container: { securityContext: { runAsUser: 7 } },
    });
    await t.ready("p");
    await debug(t, "id");
    t.observe(
      "message",
      statusOf(await waiting(t, "CreateContainerConfigError", "debug"), "debug")?.state?.waiting?.message,
    );
  }),
  scenario("an ephemeral container runs while an init container does", {}, async (t) => {
    await t.pod("p", { initContainers: [shell("init")] });
    await running(t, "init");
    await debug(t, idle);
    t.observe("state", podState(await running(t, "debug")));
  }),
  scenario("an ephemeral container is stopped with its pod", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({ terminationGracePeriodSeconds: 60 });
    await t.ready("p");
    await debug(t, journaled("debug"), { volumeMounts: [{ name: "journal", mountPath: "/j" }] });
    await journal.logged("debug starts");
    await running(t, "debug");
    t.observe("state", podState(await deleted(t)));
    t.observe("journal", journal.lines());
  }),
  scenario("an ephemeral container does not run again in a new sandbox", { slow: true }, async (t) => {
    await t.pod("p", { shareProcessNamespace: true });
    await t.ready("p");
    await debug(t, idle);
    await running(t, "debug");
    await killSandbox(t);
    await running(t, "main", 1);
    await t.sleep(3);
    t.observe("state", stateText(statusOf(await t.get("Pod", "p"), "debug")?.state));
  }),
];
