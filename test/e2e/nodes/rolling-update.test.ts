// Proves that a rolling update cuts no connection, although it leaves a node without a ready pod. Each request is silent
// for longer than a lost node's connections last.
import { expect, onTestFinished, test } from "vitest";
import { NodesCluster } from "../../../chaos/cluster/nodes-cluster.ts";
import { whyNoMachine } from "../offline-machine.ts";

const patience = { timeout: 120_000, interval: 2_000 };
const serve = `mkdir -p /slow/cgi-bin; cd /slow
printf '#!/bin/sh\\nsleep 15; echo; echo %s' $NODE > cgi-bin/node; chmod +x cgi-bin/node; exec httpd -f`;
const call = `for i in $(seq 600); do
(echo $i $(wget -qO- http://$SLOW_SERVICE_HOST/cgi-bin/node 2>&1)) & sleep 0.5; done`;

test.skipIf(whyNoMachine() !== undefined)("a rolling update cuts no connection", { timeout: 600_000 }, async () => {
  const cluster = await NodesCluster.start(onTestFinished);
  const rollOut = async (nodeName: string): Promise<void> => {
    await cluster.apply(deployment(cluster.image, nodeName));
    await cluster.kubectl("rollout", "status", "deployment/slow", "--timeout=120s");
  };
  const responses = async () => (await cluster.kubectl("logs", "client")).split("\n").map((line) => line.split(" "));
  const answeredOn = async (node: string) => (await responses()).filter(([, answer]) => answer === node).length;
  await cluster.kubectl("create", "service", "clusterip", "slow", "--tcp=80");
  await rollOut("node-2");
  await cluster.create("client", "node-1", { command: ["sh", "-c", `sleep 3; ${call}`] });
  await expect.poll(() => answeredOn("node-2"), patience).toBeGreaterThan(0);

  await rollOut("node-1");
  await expect.poll(() => answeredOn("node-1"), patience).toBeGreaterThan(40);
  const all = await responses();
  expect(all.filter(([, answer = ""]) => !answer.startsWith("node-"))).toEqual([]);
  // A request that hangs would leave a gap. The newest ones may still overtake each other.
  const numbers = all.map(([number]) => Number(number)).sort((a, b) => a - b);
  expect(numbers.slice(0, -10).filter((number, i) => number !== i + 1)).toEqual([]);
});

function deployment(image: string, nodeName: string): object {
  const labels = { app: "slow" };
  const container = {
    name: "main",
    image,
    command: ["sh", "-c", serve],
    env: [{ name: "NODE", value: nodeName }],
    readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1 },
    lifecycle: { preStop: { sleep: { seconds: 25 } } },
  };
  const template = { metadata: { labels }, spec: { nodeName, containers: [container] } };
  const spec = { replicas: 2, selector: { matchLabels: labels }, template };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "slow" }, spec };
}
