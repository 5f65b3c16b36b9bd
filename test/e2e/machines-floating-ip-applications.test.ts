// Proves with real containers that an Ingress and Gateways answer on the floating IP, also when its holder is cut off from the
// workers or from all machines while clients still reach it, and that each move is logged, is an Event and shows in the status.
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, onTestFailed, test } from "vitest";
import { gatewayDefinitions } from "../../chaos/cluster/application-objects.ts";
import { deployApplication } from "../fixtures/machines/application.ts";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const controlPlanes = ["cp-1", "cp-2", "cp-3"];
const floatingIp = "172.30.0.200";
const patience = { timeout: 60_000, interval: 500 };
const apiVersion = "gateway.networking.k8s.io/v1";

/** The first two share port 80 with the Ingress. */
const gateways = [
  { name: "first", port: 80 },
  { name: "second", port: 80 },
  { name: "third", port: 8080 },
];
const sites = [{ name: "web", port: 80 }, ...gateways];

function gatewayObjects({ name, port }: (typeof gateways)[number]): readonly object[] {
  const listeners = [{ name: "http", port, protocol: "HTTP" }];
  const matches = [{ path: { type: "PathPrefix", value: "/" } }];
  const rules = [{ matches, backendRefs: [{ name: "web", port: 80, weight: 1 }] }];
  const route = { parentRefs: [{ name }], hostnames: [`${name}.example`], rules };
  return [
    { apiVersion, kind: "Gateway", metadata: { name }, spec: { gatewayClassName: "keelson", listeners } },
    { apiVersion, kind: "HTTPRoute", metadata: { name }, spec: route },
  ];
}

describe.skipIf(whyNoMachine() !== undefined)("the floating IP", { timeout: 400_000 }, () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = new Lab();
    await lab.act("on", "cp-1");
    outputOf(await lab.keelson("cp-1", "init", `--floating-ip=${floatingIp}`), ["init"]);
    for (const name of ["cp-2", "cp-3", "worker-1"]) await lab.act("join", name, "cp-1");
    const apply = (items: readonly object[]) =>
      lab.apply("cp-1", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    await apply(gatewayDefinitions);
    await deployApplication(lab, "cp-1");
    await apply(gateways.flatMap(gatewayObjects));
  }, 600_000);
  afterAll(() => lab.close());

  function ask({ name, port }: (typeof sites)[number]): Promise<string> {
    const curl = ["curl", "-s", "--noproxy", "*", "-m1", `-HHost: ${name}.example`, `http://${floatingIp}:${port}/`];
    return lab.runOutside(curl);
  }

  async function awaitAnswers(): Promise<void> {
    for (const site of sites) await expect.poll(() => ask(site), patience).toMatch(/^web-/);
  }

  async function holders(): Promise<readonly string[]> {
    // Each look starts programs, which take CPU time from the machines.
    await sleep(patience.interval);
    const shown = await Promise.all(controlPlanes.map((name) => lab.run(name, ["ip", "-4", "address", "show"])));
    return controlPlanes.filter((_, i) => shown[i]?.out.includes(`inet ${floatingIp}/`));
  }

  test("serves the Ingress and the Gateways, which list it first", async () => {
    await awaitAnswers();
    expect(await ask({ name: "other", port: 80 })).toContain("404");
    const first = (object: string, path: string) => () =>
      lab.kubectl("cp-1", "get", object, "-o", `jsonpath={${path}}`);
    await expect.poll(first("ingress/web", ".status.loadBalancer.ingress[0].ip"), patience).toBe(floatingIp);
    for (const { name } of gateways)
      await expect.poll(first(`gateway/${name}`, ".status.addresses[0].value"), patience).toBe(floatingIp);
  });

  test.for([
    { from: "the workers", others: ["worker-1"], cause: "it cannot reach worker-1" },
    { from: "all machines", others: [...controlPlanes, "worker-1"], cause: "it is cut off from the store's quorum" },
  ])("leaves a holder that is cut off from $from", async ({ others, cause }) => {
    const holder = await eventually("a holder", async () => (await holders())[0], patience.timeout);
    onTestFailed(async () => {
      const log = ["tail", "-n", "15", "/var/lib/keelson/logs/supervisor.log", "/var/lib/keelson/logs/store.log"];
      for (const name of controlPlanes) process.stdout.write(`${name}:\n${(await lab.run(name, log)).out}`);
    });
    const links = `{ ${others.map((name) => lab.link(name)).join(", ")} }`;
    const rules = `iifname ${lab.link(holder)} oifname ${links} drop; oifname ${lab.link(holder)} iifname ${links} drop;`;
    const table = `table bridge cut { chain forward { type filter hook forward priority 0; ${rules} }; }\n`;
    await lab.runOutside(["nft", "-f", "-"], table);
    const startedMs = performance.now();
    const findOther = async (): Promise<string | undefined> => (await holders()).find((name) => name !== holder);
    const next = await eventually("another holder", findOther, patience.timeout);
    await awaitAnswers();
    process.stdout.write(`all sites answer again after ${((performance.now() - startedMs) / 1_000).toFixed(1)} s\n`);
    expect(await holders()).toEqual([next]);
    const status =
      (...flags: readonly string[]) =>
      async () =>
        (await lab.keelson(next, "status", ...flags)).out;
    await expect.poll(status("--all"), patience).toContain(`floating IP ${floatingIp}: held by ${next}`);
    await expect.poll(status(), patience).toContain(`floating IP ${floatingIp}: held by this machine`);
    const release = `${holder} gave up the floating IP ${floatingIp}: ${cause}`;
    expect((await lab.run(holder, ["cat", "/var/lib/keelson/logs/supervisor.log"])).out).toContain(release);

    await lab.runOutside(["nft", "delete", "table", "bridge", "cut"]);
    const events = () => lab.kubectl(next, "get", "events", "--field-selector=involvedObject.kind=Node");
    await expect.poll(events, patience).toContain(release);
    await expect.poll(events, patience).toContain(`${next} now holds the floating IP ${floatingIp}`);
    await lab.awaitProcesses(holder);
  });
});
