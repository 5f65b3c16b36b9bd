// Into a running pod: ephemeral containers, commands and logs over WebSockets, the hosts file that the kubelet keeps.
import assert from "node:assert/strict";
import type { V1Pod } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { shell, type Trial, waits } from "../framework/trial.ts";

async function startPod(trial: Trial, script = waits): Promise<void> {
  await trial.pod({ containers: [shell(trial, script)] }, { name: "running" });
  await trial.podUntil("running", "the pod to run", ({ status }) => status?.phase === "Running");
}

/** Adds an ephemeral container to the running pod and waits for its output. */
async function addEphemeral(trial: Trial, name: string, word: string): Promise<void> {
  await trial.patch("pods/running/ephemeralcontainers", {
    spec: { ephemeralContainers: [{ ...shell(trial, `echo ${word}; ${waits}`, { name }), stdin: true, tty: true }] },
  });
  await trial.podUntil("running", `${name} to run`, ({ status }) =>
    status?.ephemeralContainerStatuses?.some((each) => each.name === name && each.state?.running !== undefined),
  );
  await trial.eventually(`output from ${name}`, async () => (await trial.log("running", name)).includes(word));
}

const managed = "# Kubernetes-managed hosts file.";

export const tests: Tests = {
  "Ephemeral Containers will start an ephemeral container in an existing pod": async (trial) => {
    await startPod(trial);
    await addEphemeral(trial, "debugger", "polo");
    assert.match(await trial.exec("running", ["ps"], "debugger"), /PID/);
  },

  "Ephemeral Containers should update the ephemeral containers in an existing pod": async (trial) => {
    await startPod(trial);
    await addEphemeral(trial, "debugger-1", "marco");
    await addEphemeral(trial, "debugger-2", "polo");
    const { spec } = await trial.read<V1Pod>("pods/running");
    assert.deepEqual(spec?.ephemeralContainers?.map(({ name }) => name).sort(), ["debugger-1", "debugger-2"]);
  },

  "Pods should support remote command execution over websockets": async (trial) => {
    await startPod(trial);
    const query = new URLSearchParams({ stdout: "1", stderr: "1", container: "shell" });
    for (const word of ["echo", "remote execution test"]) query.append("command", word);
    const path = `/api/v1/namespaces/${trial.namespace}/pods/running/exec?${query.toString()}`;
    const messages = await trial.api.socket(path, "channel.k8s.io");
    // The first byte is the stream: 1 is standard output.
    const output = messages.filter(([channel]) => channel === 1).map((message) => message.subarray(1));
    assert.equal(Buffer.concat(output).toString(), "remote execution test\n");
  },

  "Pods should support retrieving logs from the container over websockets": async (trial) => {
    await startPod(trial, `echo container is alive; ${waits}`);
    await trial.eventually("the first line", async () => (await trial.log("running")) !== "");
    const path = `/api/v1/namespaces/${trial.namespace}/pods/running/log?container=shell`;
    const messages = await trial.api.socket(path, "binary.k8s.io");
    assert.equal(Buffer.concat(messages).toString(), "container is alive\n");
  },

  "KubeletManagedEtcHosts should test kubelet managed /etc/hosts file": async (trial) => {
    const own = { volumeMounts: [{ name: "hosts", mountPath: "/etc/hosts" }] };
    const spec = {
      containers: [shell(trial, waits, { name: "managed" }), shell(trial, waits, { name: "mounted", ...own })],
      volumes: [{ name: "hosts", hostPath: { path: "/etc/hosts", type: "File" } }],
    };
    for (const [name, hostNetwork] of [
      ["own-network", false],
      ["host-network", true],
    ] as const) {
      await trial.pod({ ...spec, hostNetwork }, { name });
      await trial.podUntil(name, "the pod to run", ({ status }) => status?.phase === "Running");
      const hostsOf = (container: string): Promise<string> => trial.exec(name, ["cat", "/etc/hosts"], container);
      assert.equal((await hostsOf("managed")).includes(managed), !hostNetwork);
      assert.ok(!(await hostsOf("mounted")).includes(managed));
    }
  },
};
