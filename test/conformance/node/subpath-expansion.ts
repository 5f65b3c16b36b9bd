// Expansion of environment variables in subPathExpr.
import assert from "node:assert/strict";
import type { V1EnvVar, V1PodSpec } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { podsWith, shell, type Trial, waits } from "../framework/trial.ts";

const annotation: V1EnvVar = {
  name: "ANNOTATION",
  valueFrom: { fieldRef: { fieldPath: "metadata.annotations['mysubpath']" } },
};
const annotatedPath = "$(ANNOTATION)/$(POD_NAME)";
const podName: V1EnvVar = { name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } };

/** One container with the volume whole at /whole and the expanded part of it at /part. */
function podWith(trial: Trial, script: string, subPathExpr: string, env: V1EnvVar[]): V1PodSpec {
  const volumeMounts = [
    { name: "volume", mountPath: "/part", subPathExpr },
    { name: "volume", mountPath: "/whole" },
  ];
  return {
    containers: [shell(trial, script, { env, volumeMounts })],
    volumes: [{ name: "volume", emptyDir: {} }],
  };
}

/** The kubelet refuses the path, and says so in the container's state. */
async function checkRefused(trial: Trial, value: string): Promise<void> {
  await trial.pod(podWith(trial, "true", "$(POD_NAME)", [{ name: "POD_NAME", value }]), { name: "refused" });
  await trial.podUntil("refused", "the container to be refused", ({ status }) =>
    status?.containerStatuses?.some(({ state }) => state?.waiting?.reason === "CreateContainerConfigError"),
  );
}

export const tests: Tests = {
  "Variable Expansion should allow substituting values in a volume subpath": async (trial) => {
    const script = "echo written > /part/file; cat /whole/expanded/file";
    const { shell: output } = await trial.run(podWith(trial, script, "$(POD_NAME)", [podName]), { name: "expanded" });
    assert.equal(output, "written\n");
  },

  "Variable Expansion should fail substituting values in a volume subpath with backticks": (trial) =>
    checkRefused(trial, ".."),
  "Variable Expansion should fail substituting values in a volume subpath with absolute path": (trial) =>
    checkRefused(trial, "/tmp"),

  "Variable Expansion should verify that a failing subpath expansion can be modified during the lifecycle of a container [Slow]":
    async (trial) => {
      // Without the annotation the path begins with a slash.
      await trial.pod(podWith(trial, waits, annotatedPath, [podName, annotation]), { name: "mended" });
      await trial.podUntil("mended", "the container to be refused", ({ status }) =>
        status?.containerStatuses?.some(({ state }) => state?.waiting?.reason === "CreateContainerConfigError"),
      );
      await trial.patch("pods/mended", { metadata: { annotations: { mysubpath: "mypath" } } });
      await trial.podUntil("mended", "the pod to run", ({ status }) => status?.phase === "Running");
    },

  "Variable Expansion should succeed in writing subpaths in container": async (trial) => {
    const annotations = { mysubpath: "mypath" };
    await trial.pod(podWith(trial, waits, annotatedPath, [podName, annotation]), { name: "writer", annotations });
    await trial.podUntil("writer", "the pod to run", ({ status }) => status?.phase === "Running");
    await trial.exec("writer", ["touch", "/whole/mypath/writer/test.log"]);
    await trial.exec("writer", ["test", "-f", "/part/test.log"]);
    // A later change of the annotation neither moves what is mounted nor keeps the pod from ending.
    await trial.patch("pods/writer", { metadata: { annotations: { mysubpath: "elsewhere" } } });
    await trial.exec("writer", ["test", "-f", "/part/test.log"]);
    await trial.remove("pods/writer");
    await trial.eventually("the pod to be gone", async () => (await podsWith(trial, "")).length === 0);
  },
};
