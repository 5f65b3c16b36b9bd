// Into a running pod: ephemeral containers, commands and logs over WebSockets, the hosts file that the kubelet keeps.
import assert from "node:assert/strict";
import type { V1Pod } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { shell, type TestContext, waits } from "../framework/test-context.ts";

async function startPod(context: TestContext, script = waits): Promise<void> {
  await context.pod({ containers: [shell(context, script)] }, { name: "running" });
  await context.podUntil("running", "the pod to run", ({ status }) => status?.phase === "Running");
}

/** Adds an ephemeral container to the running pod and waits for its output. */
async function addEphemeral(context: TestContext, name: string, word: string): Promise<void> {
  await context.patch("pods/running/ephemeralcontainers", {
    spec: { ephemeralContainers: [{ ...shell(context, `echo ${word}; ${waits}`, { name }), stdin: true, tty: true }] },
  });
  await context.podUntil("running", `${name} to run`, ({ status }) =>
    status?.ephemeralContainerStatuses?.some((each) => each.name === name && each.state?.running !== undefined),
  );
  await context.eventually(`output from ${name}`, async () => (await context.log("running", name)).includes(word));
}

const managed = "# Kubernetes-managed hosts file.";

export const tests: Tests = {
  "Ephemeral Containers will start an ephemeral container in an existing pod": async (context) => {
    await startPod(context);
    await addEphemeral(context, "debugger", "polo");
    assert.match(await context.exec("running", ["ps"], "debugger"), /PID/);
  },

  "Ephemeral Containers should update the ephemeral containers in an existing pod": async (context) => {
    await startPod(context);
    await addEphemeral(context, "debugger-1", "marco");
    await addEphemeral(context, "debugger-2", "polo");
    const { spec } = await context.read<V1Pod>("pods/running");
    assert.deepEqual(spec?.ephemeralContainers?.map(({ name }) => name).sort(), ["debugger-1", "debugger-2"]);
  },

  "Pods should support remote command execution over websockets": async (context) => {
    await startPod(context);
    const query = new URLSearchParams({ stdout: "1", stderr: "1", container: "shell" });
    for (const word of ["echo", "remote execution test"]) query.append("command", word);
    const path = `/api/v1/namespaces/${context.namespace}/pods/running/exec?${query.toString()}`;
    const messages = await context.api.socket(path, "channel.k8s.io");
    // The first byte is the stream: 1 is standard output.
    const output = messages.filter(([channel]) => channel === 1).map((message) => message.subarray(1));
    assert.equal(Buffer.concat(output).toString(), "remote execution test\n");
  },

  "Pods should support retrieving logs from the container over websockets": async (context) => {
    await startPod(context, `echo container is alive; ${waits}`);
    await context.eventually("the first line", async () => (await context.log("running")) !== "");
    const path = `/api/v1/namespaces/${context.namespace}/pods/running/log?container=shell`;
    const messages = await context.api.socket(path, "binary.k8s.io");
    assert.equal(Buffer.concat(messages).toString(), "container is alive\n");
  },

  "KubeletManagedEtcHosts should test kubelet managed /etc/hosts file": async (context) => {
    const own = { volumeMounts: [{ name: "hosts", mountPath: "/etc/hosts" }] };
    const spec = {
      containers: [shell(context, waits, { name: "managed" }), shell(context, waits, { name: "mounted", ...own })],
      volumes: [{ name: "hosts", hostPath: { path: "/etc/hosts", type: "File" } }],
    };
    for (const [name, hostNetwork] of [
      ["own-network", false],
      ["host-network", true],
    ] as const) {
      await context.pod({ ...spec, hostNetwork }, { name });
      await context.podUntil(name, "the pod to run", ({ status }) => status?.phase === "Running");
      const hostsOf = (container: string): Promise<string> => context.exec(name, ["cat", "/etc/hosts"], container);
      assert.equal((await hostsOf("managed")).includes(managed), !hostNetwork);
      assert.ok(!(await hostsOf("mounted")).includes(managed));
    }
  },
};
