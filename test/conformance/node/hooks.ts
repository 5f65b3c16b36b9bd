// Container lifecycle hooks: postStart and preStop.
import type { V1Lifecycle, V1LifecycleHandler } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, shell, type Trial, waits } from "../framework/trial.ts";

/** Starts a server that logs its requests; returns its address. */
async function startWitness(trial: Trial): Promise<string> {
  await trial.pod({ containers: [agnhost(trial, ["netexec"])] }, { name: "witness" });
  const address = await trial.podUntil("witness", "the witness to run", ({ status }) =>
    status?.phase === "Running" ? status.podIP : undefined,
  );
  await trial.eventually("the witness to listen", async () =>
    (await trial.log("witness")).includes("Started UDP server"),
  );
  return address;
}

/** A pod with the hook runs, and for `preStop` ends; the witness must have seen the hook's request. */
async function checkHook(
  trial: Trial,
  event: keyof V1Lifecycle & ("postStart" | "preStop"),
  handler: (address: string) => V1LifecycleHandler,
): Promise<void> {
  const address = await startWitness(trial);
  await trial.pod(
    { containers: [shell(trial, waits, { lifecycle: { [event]: handler(address) } })] },
    { name: "hooked" },
  );
  await trial.podUntil("hooked", "the pod to run", ({ status }) => status?.phase === "Running");
  if (event === "preStop") await trial.remove("pods/hooked");
  await trial.eventually("the hook's request", async () => (await trial.log("witness")).includes(`/echo?msg=${event}`));
}

function byCommand(event: string): (address: string) => V1LifecycleHandler {
  return (address) => ({ exec: { command: ["sh", "-c", `wget -qO- 'http://${address}:8080/echo?msg=${event}'`] } });
}

function byRequest(event: string): (address: string) => V1LifecycleHandler {
  return (host) => ({ httpGet: { host, port: 8080, path: `/echo?msg=${event}` } });
}

export const tests: Tests = {
  "Container Lifecycle Hook should execute poststart exec hook properly": (trial) =>
    checkHook(trial, "postStart", byCommand("postStart")),
  "Container Lifecycle Hook should execute prestop exec hook properly": (trial) =>
    checkHook(trial, "preStop", byCommand("preStop")),
  "Container Lifecycle Hook should execute poststart http hook properly": (trial) =>
    checkHook(trial, "postStart", byRequest("postStart")),
  "Container Lifecycle Hook should execute prestop http hook properly": (trial) =>
    checkHook(trial, "preStop", byRequest("preStop")),
  "PreStop should call prestop when killing a pod": (trial) => checkHook(trial, "preStop", byCommand("preStop")),
};
