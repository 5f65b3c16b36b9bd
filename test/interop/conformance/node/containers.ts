// How containers are started and how they end: entry points, exit codes, restarts, termination messages.
import assert from "node:assert/strict";
import type { V1Container, V1ContainerStatus, V1Pod } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, shell, type TestContext } from "../framework/test-context.ts";

/** The command line that the image's program was started with. */
async function commandLine(context: TestContext, container: Partial<V1Container>): Promise<string | undefined> {
  return (await context.run({ containers: [{ name: "agnhost", image: context.image, ...container }] }))["agnhost"];
}

/** Runs a container to its end and returns its message and the pod's phase. */
async function termination(context: TestContext, script: string, more: Partial<V1Container> = {}) {
  await context.pod({ restartPolicy: "Never", containers: [shell(context, script, more)] }, { name: "ending" });
  return context.podUntil("ending", "the container to end", ({ status }) => {
    const ended = status?.containerStatuses?.[0]?.state?.terminated;
    return (
      ended && ["Succeeded", "Failed"].includes(status?.phase ?? "") && { phase: status?.phase, message: ended.message }
    );
  });
}

const fallBack = { terminationMessagePolicy: "FallbackToLogsOnError" };

/** Fails at its first start, succeeds at the second, and runs on from the third. */
const thirdTimeLucky = `
echo x >> /shared/starts
case $(wc -l < /shared/starts) in 1) exit 1;; 2) exit 0;; esac
trap 'exit 0' TERM; sleep 1000 & wait`;

const fates = [
  { restartPolicy: "Always", phase: "Running", restartCount: 2, state: "running" },
  { restartPolicy: "OnFailure", phase: "Succeeded", restartCount: 1, state: "terminated" },
  { restartPolicy: "Never", phase: "Failed", restartCount: 0, state: "terminated" },
] as const;

function hasFate({ status }: V1Pod, fate: (typeof fates)[number]): boolean {
  const container: V1ContainerStatus | undefined = status?.containerStatuses?.[0];
  return (
    status?.phase === fate.phase &&
    container?.restartCount === fate.restartCount &&
    container.state?.[fate.state] !== undefined &&
    container.ready === (fate.state === "running")
  );
}

export const tests: Tests = {
  "Containers should use the image defaults if command and args are blank": async (context) => {
    await context.pod({ containers: [{ name: "agnhost", image: context.image }] }, { name: "defaults" });
    await context.podUntil("defaults", "the pod to run", ({ status }) => status?.phase === "Running");
    await context.eventually(
      "output from the image's command",
      async () => (await context.log("defaults")) === "Paused\n",
    );
  },
  "Containers should be able to override the image's default arguments (container cmd)": async (context) =>
    assert.equal(
      await commandLine(context, { args: ["entrypoint-tester", "override", "arguments"] }),
      "[/agnhost entrypoint-tester override arguments]\n",
    ),
  "Containers should be able to override the image's default command (container entrypoint)": async (context) =>
    assert.equal(
      await commandLine(context, { command: ["/agnhost-2", "entrypoint-tester"] }),
      "[/agnhost-2 entrypoint-tester]\n",
    ),
  "Containers should be able to override the image's default command and arguments": async (context) =>
    assert.equal(
      await commandLine(context, { command: ["/agnhost-2"], args: ["entrypoint-tester", "override", "arguments"] }),
      "[/agnhost-2 entrypoint-tester override arguments]\n",
    ),

  "Container Runtime when starting a container that exits should run with the expected status": async (context) => {
    const volumeMounts = [{ name: "shared", mountPath: "/shared" }];
    for (const fate of fates) {
      const name = fate.restartPolicy.toLowerCase();
      const spec = {
        restartPolicy: fate.restartPolicy,
        containers: [shell(context, thirdTimeLucky, { volumeMounts })],
        volumes: [{ name: "shared", emptyDir: {} }],
      };
      await context.pod(spec, { name });
      await context.podUntil(name, `the final state of ${name}`, (pod) => hasFate(pod, fate));
    }
  },

  "Container Runtime should report termination message if TerminationMessagePath is set as non-root user and at a non-default path":
    async (context) =>
      assert.deepEqual(
        await termination(context, "printf DONE > /dev/termination-custom-log", {
          terminationMessagePath: "/dev/termination-custom-log",
          securityContext: { runAsUser: 1000 },
        }),
        { phase: "Succeeded", message: "DONE" },
      ),
  "Container Runtime should report termination message from log output if TerminationMessagePolicy FallbackToLogsOnError is set":
    async (context) =>
      assert.deepEqual(await termination(context, "printf DONE; false", fallBack), {
        phase: "Failed",
        message: "DONE",
      }),
  "Container Runtime should report termination message as empty when pod succeeds and TerminationMessagePolicy FallbackToLogsOnError is set":
    async (context) =>
      assert.deepEqual(await termination(context, "echo DONE", fallBack), { phase: "Succeeded", message: undefined }),
  "Container Runtime should report termination message from file when pod succeeds and TerminationMessagePolicy FallbackToLogsOnError is set":
    async (context) =>
      assert.deepEqual(await termination(context, "printf OK > /dev/termination-log; echo DONE", fallBack), {
        phase: "Succeeded",
        message: "OK",
      }),

  "Kubelet when scheduling a busybox command in a pod should print the output to logs": async (context) => {
    const { shell: output } = await context.run({ containers: [shell(context, "echo 'Hello World'")] });
    assert.equal(output, "Hello World\n");
  },
  "Kubelet when scheduling a busybox command that always fails in a pod should have an terminated reason": async (
    context,
  ) => {
    await context.pod({ containers: [shell(context, "false")] }, { name: "failing" });
    const ended = await context.podUntil("failing", "a reason", ({ status }) => {
      const { state, lastState } = status?.containerStatuses?.[0] ?? {};
      return state?.terminated ?? lastState?.terminated;
    });
    assert.equal(ended.reason, "Error");
    assert.equal(ended.exitCode, 1);
  },
  "Kubelet when scheduling a busybox command that always fails in a pod should be possible to delete": async (
    context,
  ) => {
    await context.pod({ containers: [shell(context, "false")] }, { name: "failing" });
    await context.remove("pods/failing");
    await context.eventually("the pod to be gone", async () => {
      const { items } = await context.read<{ items: V1Pod[] }>("pods");
      return items.length === 0;
    });
  },
  "Kubelet when scheduling a read only busybox container should not write to root filesystem [LinuxOnly]": async (
    context,
  ) => {
    const { shell: output } = await context.run({
      containers: [
        shell(context, "echo test > /file; sleep 1; ls /file 2>&1 || true", {
          securityContext: { readOnlyRootFilesystem: true },
        }),
      ],
    });
    assert.match(output ?? "", /Read-only file system/);
    assert.match(output ?? "", /No such file or directory/);
  },
  "Kubelet when scheduling an agnhost Pod with hostAliases should write entries to /etc/hosts": async (context) => {
    const { agnhost: output = "" } = await context.run({
      containers: [agnhost(context, ["mounttest", "--file_content=/etc/hosts"])],
      hostAliases: [{ ip: "123.45.67.89", hostnames: ["foo", "bar"] }],
    });
    assert.match(output, /^123\.45\.67\.89\s+foo\s+bar$/m);
  },
};
