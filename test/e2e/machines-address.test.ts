// Proves that a running control plane follows its machine to another address, with its store member and its pods.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { whyNoMachine } from "./offline-machine.ts";

const patience = { timeout: 150_000, interval: 2_000 };
const next = "172.30.0.77";

describe.skipIf(whyNoMachine() !== undefined)("a running machine", { timeout: 600_000 }, () => {
  let lab: Lab;
  const kubectl = (...words: string[]) => lab.kubectl("cp-1", "--request-timeout=10s", ...words);
  const onMover = async (script: string) => outputOf(await lab.run("cp-2", ["sh", "-ec", script]), [script]);

  beforeAll(async () => {
    lab = new Lab();
    await lab.act("up", "2", "0");
  }, 600_000);
  afterAll(() => lab.close());

  test("reports that its address is gone, and takes the new one", async () => {
    await kubectl("run", "web", "--image=keelson.local/web:1", '--overrides={"spec":{"nodeName":"cp-2"}}');
    await expect.poll(() => kubectl("exec", "web", "--", "touch", "/same-container"), patience).toBe("");
    const route = (await onMover("ip route show default")).trim();
    const link = /dev (\S+)/.exec(route)?.[1];
    await onMover(`ip -4 address flush dev ${link}`);
    const status = async () => (await lab.keelson("cp-2", "status")).out;
    await expect.poll(status, patience).toContain(`this machine's address ${lab.address("cp-2")}`);

    await onMover(`ip address add ${next}/24 broadcast + dev ${link}; ip route add ${route}`);
    await expect.poll(() => kubectl("get", "node/cp-2", "--output=wide"), patience).toContain(next);
    const health = () => lab.keelson("cp-1", "etcdctl", "endpoint", "health", "--cluster");
    await expect.poll(() => health().then(({ out, err }) => out + err), patience).toContain(`${next}:2379 is healthy`);
    await expect.poll(() => kubectl("exec", "web", "--", "cat", "/same-container"), patience).toBe("");
    const pod = await kubectl("get", "pod/web", "--output=jsonpath={.status.podIP}");
    const curl = ["curl", "--silent", "--noproxy", "*", "--max-time", "5", pod];
    await expect.poll(async () => (await lab.run("cp-1", curl)).out, patience).toContain("web");
    expect(await status()).not.toContain("this machine's address");
  });
});
