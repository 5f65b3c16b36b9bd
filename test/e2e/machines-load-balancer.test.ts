// Proves on three machines, with a client outside them, that a LoadBalancer Service is reachable on the nodes'
// addresses, and then on an address from a pool, also after the announcing machine loses its network. Prints how long
// the client had no response. Also proves that `reconfigure --disable` removes a part.
import { join } from "node:path";
import { expect, test } from "vitest";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { labId } from "../fixtures/machines/real-machines.ts";
import { eventually, runCommand } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const problem = whyNoMachine();
const waitMs = 120_000;
const workers = ["worker-1", "worker-2"];

const manifest = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "keelson.local/web:1"}]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: LoadBalancer, externalTrafficPolicy: Local, selector: {app: web}, ports: [{port: 80}]}
`;

test.skipIf(problem !== undefined)(
  `LoadBalancer Services on machines (${problem ?? "skipped without root"})`,
  async () => {
    const lab = new Lab();
    const outside = `--net=/run/netns/keelson-${labId(join(lab.folder, "machines"))}`;
    const curl = async (host: string, path = "/"): Promise<string | undefined> => {
      const words = ["curl", "-sf", "--noproxy", "*", "--connect-timeout", "0.2", "-m", "5", `http://${host}${path}`];
      const { code, out } = await runCommand("nsenter", [outside, "--", ...words]);
      return code === 0 ? out : undefined;
    };
    const untilAddresses = async (...wanted: readonly string[]): Promise<void> => {
      const read = ["get", "service", "web", "-o", "jsonpath={.status.loadBalancer.ingress[*].ip}"];
      await eventually(wanted.join(), async () => (await lab.kubectl("cp-1", ...read)) === wanted.join(" "), waitMs);
    };
    try {
      await lab.act("up", "1", "2");
      await lab.apply("cp-1", manifest);
      await untilAddresses(...workers.map((name) => lab.address(name)));
      for (const name of workers) await eventually(`a response from ${name}`, () => curl(lab.address(name)), waitMs);

      const address = "172.30.0.200";
      const change = ["reconfigure", `--load-balancer-addresses=${address}`, "--disable=ingress"];
      outputOf(await lab.keelson("cp-1", ...change), change);
      await untilAddresses(address);
      expect((await lab.keelson("cp-1", "status")).out).not.toContain("ingress");
      await lab.kubectl("cp-1", "-n", "kube-system", "wait", "--for=delete", "service/ingress", "--timeout=60s");
      const holder = await eventually(
        "one holder",
        async () => {
          const shown = await Promise.all(workers.map((name) => lab.run(name, ["ip", "address"])));
          const holders = workers.filter((_, i) => shown[i]?.out.includes(`inet ${address}/32`));
          return holders.length === 1 && holders[0];
        },
        waitMs,
      );
      const before = await eventually("a response", () => curl(address), waitMs);
      await eventually("the proxy's health port", () => curl(`${lab.address(holder)}:10256`, "/healthz"), waitMs);
      expect(await curl(`${address}:10256`, "/healthz")).toBeUndefined();
      outputOf(await lab.run(holder, ["ip", "link", "set", "eth0", "down"]), []);
      const lostMs = performance.now();
      const after = await eventually("a response from the other worker", () => curl(address), waitMs);
      process.stdout.write(`no response for ${Math.round(performance.now() - lostMs)} ms\n`);
      expect(after).not.toBe(before);
    } finally {
      await lab.close();
    }
  },
  600_000,
);
