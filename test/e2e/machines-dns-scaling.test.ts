// Proves that a worker runs DNS when the cluster needs more servers, and leaves the Service when it is lost.
import { Resolver } from "node:dns/promises";
import { afterAll, expect, test } from "vitest";
import { MachineLab } from "../fixtures/machines/machine-lab.ts";
import { eventually, keelson } from "./local-cluster.ts";

const lab = new MachineLab("127.9.57");
const [m1, worker] = [lab.machine("m1"), lab.machine("w2")];
afterAll(() => lab.close([m1, worker]));

const inSystem = async (...words: string[]): Promise<string> =>
  (await lab.kubectl(m1, "-n", "kube-system", ...words)).out;
const endpoints = (): Promise<string> =>
  inSystem("get", "endpointslices", "-l", "kubernetes.io/service-name=kube-dns", "-o=jsonpath={..addresses[0]}");

test("a worker serves DNS while it is needed and alive", async () => {
  await lab.join(worker, (await lab.init(m1)).worker);
  expect((await keelson("status", "--data-dir", worker.dataDir)).out).not.toMatch(/^dns/m);

  await inSystem("create", "configmap", "kube-dns-autoscaler", '--from-literal=linear={"nodesPerReplica":1}');
  await eventually("the worker's endpoint", async () => (await endpoints()).includes(worker.address), 150_000);
  const resolver = new Resolver();
  resolver.setServers([`${worker.address}:10053`]);
  expect(await resolver.resolve4("kubernetes.default.svc.cluster.local")).toEqual(["10.96.0.1"]);
  await eventually("its log", async () => (await inSystem("logs", "kube-dns-w2")).includes("keelson-dns"));

  lab.powerCut(worker);
  await eventually("only the control plane's endpoint", async () => (await endpoints()) === m1.address);
}, 360_000);
