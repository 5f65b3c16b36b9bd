// Container lifecycle hooks: postStart and preStop.
import type { V1Lifecycle, V1LifecycleHandler } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, shell, type TestContext, waits } from "../framework/test-context.ts";

/** Starts a server that logs its requests; returns its address. */
async function startHookServer(context: TestContext): Promise<string> {
  await context.pod({ containers: [agnhost(context, ["netexec"])] }, { name: "witness" });
  const address = await context.podUntil("witness", "the witness to run", ({ status }) =>
    status?.phase === "Running" ? status.podIP : undefined,
  );
  await context.eventually("the witness to listen", async () =>
    (await context.log("witness")).includes("Started UDP server"),
  );
  return address;
}

/** A pod with the hook runs, and for `preStop` ends; the witness must have seen the hook's request. */
async function checkHook(
  context: TestContext,
  event: keyof V1Lifecycle & ("postStart" | "preStop"),
  handler: (address: string) => V1LifecycleHandler,
): Promise<void> {
  const address = await startHookServer(context);
  await context.pod(
    { containers: [shell(context, waits, { lifecycle: { [event]: handler(address) } })] },
    { name: "hooked" },
  );
  await context.podUntil("hooked", "the pod to run", ({ status }) => status?.phase === "Running");
  if (event === "preStop") await context.remove("pods/hooked");
  await context.eventually("the hook's request", async () =>
    (await context.log("witness")).includes(`/echo?msg=${event}`),
  );
}

function byCommand(event: string): (address: string) => V1LifecycleHandler {
  return (address) => ({ exec: { command: ["sh", "-c", `wget -qO- 'http://${address}:8080/echo?msg=${event}'`] } });
}

function byRequest(event: string): (address: string) => V1LifecycleHandler {
  return (host) => ({ httpGet: { host, port: 8080, path: `/echo?msg=${event}` } });
}

export const tests: Tests = {
  "Container Lifecycle Hook should execute poststart exec hook properly": (context) =>
    checkHook(context, "postStart", byCommand("postStart")),
  "Container Lifecycle Hook should execute prestop exec hook properly": (context) =>
    checkHook(context, "preStop", byCommand("preStop")),
  "Container Lifecycle Hook should execute poststart http hook properly": (context) =>
    checkHook(context, "postStart", byRequest("postStart")),
  "Container Lifecycle Hook should execute prestop http hook properly": (context) =>
    checkHook(context, "preStop", byRequest("preStop")),
  "PreStop should call prestop when killing a pod": (context) => checkHook(context, "preStop", byCommand("preStop")),
};
