// Server and client pods shared by the network tests.
import type { V1Pod, V1Service, V1ServiceSpec } from "@kubernetes/client-node";
import { agnhost, type Plain, shell, type TestContext, waits } from "./test-context.ts";

export const HTTP_PORT = 8080;
export const UDP_PORT = 8081;

/** Starts `netexec` pods called `server-0` …, one on each node in turn, and waits until they are ready. */
export async function startServers(context: TestContext, count: number): Promise<readonly V1Pod[]> {
  const names = Array.from({ length: count }, (_, i) => `server-${i}`);
  const readinessProbe = { periodSeconds: 1, timeoutSeconds: 5, httpGet: { path: "/healthz", port: HTTP_PORT } };
  for (const [i, name] of names.entries()) {
    const nodeName = context.nodes[i % context.nodes.length]?.metadata?.name as string;
    await context.pod(
      { nodeName, containers: [agnhost(context, ["netexec"], { readinessProbe })] },
      { name, labels: { app: "server" } },
    );
  }
  return Promise.all(names.map((name) => ready(context, name)));
}

export function ready(context: TestContext, name: string): Promise<V1Pod> {
  return context.podUntil(name, `${name} to be ready`, (pod) => isReady(pod) && pod);
}

export function isReady({ status }: V1Pod): boolean {
  return status?.conditions?.some(({ type, status: value }) => type === "Ready" && value === "True") ?? false;
}

/** Starts a client pod, optionally with hostNetwork. */
export async function startCaller(context: TestContext, hostNetwork = false): Promise<string> {
  const name = hostNetwork ? "caller-on-host" : "caller";
  await context.pod({ hostNetwork, containers: [shell(context, waits)] }, { name });
  await ready(context, name);
  return name;
}

/** A service in front of the servers. */
export function createService(context: TestContext, name: string, spec: Plain<V1ServiceSpec>): Promise<V1Service> {
  return context.create<V1Service>("services", { metadata: { name }, spec: { selector: { app: "server" }, ...spec } });
}

/** What an HTTP server answers a pod; undefined where it does not. */
export function fetchFrom(context: TestContext, caller: string, url: string): Promise<string | undefined> {
  return context.exec(caller, ["timeout", "5", "wget", "-qO-", url]).catch(() => undefined);
}

const sendDatagram = `
  import { createSocket } from "node:dgram";
  const [, host, port, text] = process.argv;
  const socket = createSocket("udp4");
  socket.on("message", (answer) => process.stdout.write(answer, () => process.exit()));
  socket.send(text, Number(port), host);
  setTimeout(() => process.exit(1), 2000);`;

/** What a UDP server answers a pod; undefined where it does not. */
export function datagramFrom(context: TestContext, caller: string, host: string, port: number, text: string) {
  const command = ["node", "--input-type=module", "-e", sendDatagram, host, String(port), text];
  return context.exec(caller, command).catch(() => undefined);
}

/** Calls until each of the servers has answered with its name. */
export async function reachesAll(
  context: TestContext,
  servers: readonly V1Pod[],
  call: () => Promise<string | undefined>,
): Promise<void> {
  const missing = new Set(servers.map(({ metadata }) => metadata?.name));
  await context.eventually(`an answer of ${[...missing].join(", ")}`, async () => {
    missing.delete((await call())?.trim());
    return missing.size === 0;
  });
}
