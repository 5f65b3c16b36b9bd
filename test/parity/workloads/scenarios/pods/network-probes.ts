// HTTP, TCP and gRPC probes.
import { spawn } from "node:child_process";
import { join } from "node:path";
import type { Container, Probe } from "@keelson/api";
import { machineNetwork } from "../../../../../libs/installer/local/src/machines/machine-network.ts";
import { image, shell } from "../../manifests.ts";
import { podState, statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import { createPod, Journal, killSandbox, observeEvent, reports, running, scenario, type Setup } from "./steps.ts";

/** Serves /cgi-bin/probe with this shell script, whose header lines end in LF alone. */
export function cgi(script: string): Pick<Container, "command" | "env"> {
  const install =
    'mkdir /www/cgi-bin; printf "#!/bin/sh\\n%s\\n" "$CGI" > /www/cgi-bin/probe; chmod +x /www/cgi-bin/probe';
  return { command: ["sh", "-c", `${install}; exec serve`], env: [{ name: "CGI", value: script }] };
}

const often = { periodSeconds: 1, timeoutSeconds: 30 };
const httpProbe = (httpGet: object = {}, more: object = {}): Probe => ({
  httpGet: { path: "/cgi-bin/probe", port: 80, ...httpGet },
  ...often,
  ...more,
});
const respond = (status: string, ...headers: readonly string[]): string =>
  `printf 'Status: ${status}\\n${headers.map((line) => `${line}\\n`).join("")}\\nbody'`;

function becomesReady(name: string, setup: Setup): Scenario {
  return scenario(name, setup, async (t) => {
    await createPod(t, undefined, setup);
    t.observe("state", podState(await t.ready("p")));
  });
}

/** Observes the first Event that is not about a server that has yet to listen. */
function complains(name: string, reason: string, setup: Setup): Scenario {
  return scenario(name, setup, async (t) => {
    await createPod(t, undefined, setup);
    await observeEvent(t, reason, /^(?!.*refused)/);
  });
}

/** Runs a server of the test image beside the scenario, which saves importing that image. Returns a pod's script that relays to it. */
async function agnhost(
  t: Context,
  { port, args, env = {} }: { port: number; args: readonly string[]; env?: object },
): Promise<string> {
  const server = spawn(
    process.execPath,
    [join(import.meta.dirname, "../../../../fixtures/image/agnhost/main.ts"), ...args],
    {
      env: { ...env },
      stdio: "ignore",
    },
  );
  t.atEnd(() => server.kill());
  await t.eventually("the server", async () => (await t.onHost(`busybox nc 127.0.0.1 ${port} -e true`)).code === 0);
  return `exec nc -ll -p ${port} -e nc ${machineNetwork(0).gateway} ${port}`;
}

export const scenarios: readonly Scenario[] = [
  scenario(
    "an HTTP probe sends its path, headers and named port",
    {
      fields: [
        "Probe.httpGet.path",
        "HTTPGetAction.port",
        "HTTPGetAction.httpHeaders.name",
        "HTTPHeader.value",
        "ContainerPort.name",
      ],
    },
    async (t) => {
      const journal = new Journal(t);
      const httpHeaders = [
        { name: "Host", value: "app.test" },
        { name: "X-Twice", value: "1" },
        { name: "x-twice", value: "2" },
        { name: "Accept", value: "" },
      ];
      const script = `while read -r line && [ \${#line} -gt 1 ]; do echo "$line"; done > /j/part; mv /j/part /j/log; printf 'HTTP/1.0 200 OK\\r\\n\\r\\n'`;
      journal.set("serve", script);
      const container = {
        ports: [{ name: "web", containerPort: 8080 }],
        readinessProbe: httpProbe({ path: "a b/é?x=1&y=%20#f", port: "web", httpHeaders }),
      };
      await journal.pod({
        containers: [shell("main", "while true; do nc -l -p 8080 -e sh /j/serve; done", container)],
      });
      await t.ready("p");
      const [request, ...headers] = journal.lines().map((line) => line.trim().replace(/\/1\.\d+$/, "/1.x"));
      t.observe("request", request);
      t.observe(
        "headers",
        headers
          .map((line) => line.toLowerCase())
          .filter(Boolean)
          .toSorted(),
      );
    },
  ),
  becomesReady("an HTTP probe accepts header lines that end in LF alone", {
    container: { ...cgi("printf 'Content-Type: text/plain\\n\\nok'"), readinessProbe: httpProbe() },
  }),
  becomesReady("an HTTP probe accepts status 399", {
    slow: true,
    container: { ...cgi(respond("399 Odd")), readinessProbe: httpProbe() },
  }),
  becomesReady("an HTTP probe does not read an endless body", {
    slow: true,
    container: { ...cgi(`${respond("200 OK")}; yes`), readinessProbe: httpProbe() },
  }),
  complains("an HTTP probe fails on status 500", "Unhealthy", {
    container: { ...cgi(respond("500 Broken")), readinessProbe: httpProbe() },
  }),
  complains("an HTTP probe follows a local redirect", "Unhealthy", {
    container: { ...cgi(respond("302 Found", "Location: ../absent")), readinessProbe: httpProbe() },
  }),
  complains("an HTTP probe warns of a redirect to another host", "ProbeWarning", {
    container: { ...cgi(respond("302 Found", "Location: http://other.test/")), readinessProbe: httpProbe() },
  }),
  complains("an HTTP probe gives up on a redirect loop", "Unhealthy", {
    slow: true,
    container: { ...cgi(respond("302 Found", "Location: /cgi-bin/probe")), readinessProbe: httpProbe() },
  }),
  complains("an HTTP probe times out", "Unhealthy", {
    slow: true,
    container: { ...cgi("sleep 5"), readinessProbe: httpProbe({}, { timeoutSeconds: 1, periodSeconds: 2 }) },
  }),
  complains("an HTTP probe fails if the body does not arrive in time", "Unhealthy", {
    slow: true,
    container: {
      ...cgi(`${respond("200 OK")}; sleep 9`),
      readinessProbe: httpProbe({}, { timeoutSeconds: 4, periodSeconds: 5 }),
    },
  }),
  reports("an HTTP probe of a closed port", "Unhealthy", { container: { readinessProbe: httpProbe({ path: "/" }) } }),
  reports("a probe of an unknown port name", "Unhealthy", {
    container: { readinessProbe: httpProbe({ port: "absent" }) },
  }),
  reports("a TCP probe of a closed port on another host", "Unhealthy", {
    fields: ["TCPSocketAction.host"],
    container: { readinessProbe: { tcpSocket: { host: "127.0.0.1", port: 9 }, ...often } },
  }),
  becomesReady("a TCP probe of an open port", {
    fields: ["Probe.tcpSocket.port"],
    container: { command: ["serve"], readinessProbe: { tcpSocket: { port: 80 }, ...often } },
  }),
  becomesReady("an HTTP probe of a host-network pod on loopback", {
    fields: ["HTTPGetAction.host"],
    spec: { hostNetwork: true },
    container: {
      command: ["serve"],
      env: [{ name: "PORT", value: "127.0.0.1:18101" }],
      readinessProbe: httpProbe({ host: "127.0.0.1", port: 18_101, path: "/" }),
    },
  }),
  scenario(
    "an HTTPS probe does not verify the certificate",
    { fields: ["HTTPGetAction.scheme"], slow: true },
    async (t) => {
      const relay = await agnhost(t, { port: 18_102, args: ["porter"], env: { SERVE_TLS_PORT_18102: "secure" } });
      await createPod(t, relay, {
        container: { readinessProbe: httpProbe({ scheme: "HTTPS", port: 18_102, path: "/" }) },
      });
      t.observe("state", podState(await t.ready("p")));
    },
  ),
  scenario(
    "a gRPC probe asks for its service",
    { fields: ["Probe.grpc.port", "GRPCAction.service"], slow: true },
    async (t) => {
      const port = 18_103;
      const relay = await agnhost(t, { port, args: ["grpc-health-checking", `--port=${port}`, "--http-port=18104"] });
      const container = {
        startupProbe: { grpc: { port }, ...often, failureThreshold: 1_000 },
        readinessProbe: { grpc: { port, service: "absent" }, ...often },
      };
      await createPod(t, relay, { container });
      await observeEvent(t, "Unhealthy", /^Readiness/);
      t.observe("state", podState(await t.until("Pod", "p", (pod) => statusOf(pod)?.started)));
    },
  ),
  scenario("probes use the new sandbox's address", { slow: true }, async (t) => {
    await t.pod("p", {
      shareProcessNamespace: true,
      containers: [{ name: "main", image, readinessProbe: httpProbe({ path: "/" }) }],
    });
    await t.ready("p");
    await killSandbox(t);
    await running(t, "main", 1);
    t.observe("state", podState(await t.ready("p")));
  }),
];
