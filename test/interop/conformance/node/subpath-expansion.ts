// Expansion of environment variables in subPathExpr.
import assert from "node:assert/strict";
import type { V1EnvVar, V1PodSpec } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { podsWith, shell, type TestContext, waits } from "../framework/test-context.ts";

const annotation: V1EnvVar = {
  name: "ANNOTATION",
  valueFrom: { fieldRef: { fieldPath: "metadata.annotations['mysubpath']" } },
};
const annotatedPath = "$(ANNOTATION)/$(POD_NAME)";
const podName: V1EnvVar = { name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } };

/** One container with the volume whole at /whole and the expanded part of it at /part. */
function podWith(context: TestContext, script: string, subPathExpr: string, env: V1EnvVar[]): V1PodSpec {
  const volumeMounts = [
    { name: "volume", mountPath: "/part", subPathExpr },
    { name: "volume", mountPath: "/whole" },
  ];
  return {
    containers: [shell(context, script, { env, volumeMounts })],
    volumes: [{ name: "volume", emptyDir: {} }],
  };
}

/** The kubelet refuses the path, and says so in the container's state. */
async function checkRefused(context: TestContext, value: string): Promise<void> {
  await context.pod(podWith(context, "true", "$(POD_NAME)", [{ name: "POD_NAME", value }]), { name: "refused" });
  await context.podUntil("refused", "the container to be refused", ({ status }) =>
    status?.containerStatuses?.some(({ state }) => state?.waiting?.reason === "CreateContainerConfigError"),
  );
}

export const tests: Tests = {
  "Variable Expansion should allow substituting values in a volume subpath": async (context) => {
    const script = "echo written > /part/file; cat /whole/expanded/file";
    const { shell: output } = await context.run(podWith(context, script, "$(POD_NAME)", [podName]), {
      name: "expanded",
    });
    assert.equal(output, "written\n");
  },

  "Variable Expansion should fail substituting values in a volume subpath with backticks": (context) =>
    checkRefused(context, ".."),
  "Variable Expansion should fail substituting values in a volume subpath with absolute path": (context) =>
    checkRefused(context, "/tmp"),

  "Variable Expansion should verify that a failing subpath expansion can be modified during the lifecycle of a container [Slow]":
    async (context) => {
      // Without the annotation the path begins with a slash.
      await context.pod(podWith(context, waits, annotatedPath, [podName, annotation]), { name: "mended" });
      await context.podUntil("mended", "the container to be refused", ({ status }) =>
        status?.containerStatuses?.some(({ state }) => state?.waiting?.reason === "CreateContainerConfigError"),
      );
      await context.patch("pods/mended", { metadata: { annotations: { mysubpath: "mypath" } } });
      await context.podUntil("mended", "the pod to run", ({ status }) => status?.phase === "Running");
    },

  "Variable Expansion should succeed in writing subpaths in container": async (context) => {
    const annotations = { mysubpath: "mypath" };
    await context.pod(podWith(context, waits, annotatedPath, [podName, annotation]), { name: "writer", annotations });
    await context.podUntil("writer", "the pod to run", ({ status }) => status?.phase === "Running");
    await context.exec("writer", ["touch", "/whole/mypath/writer/test.log"]);
    await context.exec("writer", ["test", "-f", "/part/test.log"]);
    // A later change of the annotation neither moves what is mounted nor keeps the pod from ending.
    await context.patch("pods/writer", { metadata: { annotations: { mysubpath: "elsewhere" } } });
    await context.exec("writer", ["test", "-f", "/part/test.log"]);
    await context.remove("pods/writer");
    await context.eventually("the pod to be gone", async () => (await podsWith(context, "")).length === 0);
  },
};
