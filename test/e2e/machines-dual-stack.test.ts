// Proves that `keelson init` and `keelson join` give a dual-stack cluster with either family first: pods, Services, DNS,
// the ingress and NetworkPolicy work over both families, with direct routes and through the overlay.
import { joinHostPort, type Pod, type Service } from "@keelson/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { whyNoMachine } from "./offline-machine.ts";

const ranges = {
  IPv4: { pods: "10.244.0.0/16", services: "10.96.0.0/16" },
  IPv6: { pods: "fd00:10:244::/56", services: "fd00:10:96::/112" },
};
const other = "worker-1";
const patiently = { timeout: 90_000, interval: 500 };
const familyOf = (address: string): string => (address.includes(":") ? "IPv6" : "IPv4");

function webPod(name: string, nodeName: string): object {
  const command = ["sh", "-c", "mkdir -p /www; hostname >/www/index.html; exec httpd -f -p '[::]:80' -h /www"];
  const containers = [{ name: "main", image: "keelson.local/web:1", command }];
  return { apiVersion: "v1", kind: "Pod", metadata: { name, labels: { name } }, spec: { nodeName, containers } };
}

describe.skipIf(whyNoMachine() !== undefined).each([
  { families: ["IPv6", "IPv4"], mode: "auto" },
  { families: ["IPv4", "IPv6"], mode: "vxlan" },
] as const)("$families.0 first, in the mode $mode", ({ families, mode }) => {
  let lab: Lab;
  let targets: readonly string[];
  const get = async <T>(what: string): Promise<T> => JSON.parse(await lab.kubectl("cp-1", "get", what, "-ojson")) as T;
  const apply = (object: object): Promise<void> => lab.apply("cp-1", JSON.stringify(object));
  const inClient = async (script: string): Promise<string> =>
    (
      await lab.run("cp-1", ["kubectl", `--kubeconfig=${adminKubeconfig}`, "exec", "client", "--", "sh", "-c", script])
    ).out.trim();
  /** What each target answers, or `closed`. */
  const answers = (): Promise<string> =>
    inClient(targets.map((host) => `timeout 2 wget -qO- http://${joinHostPort(host, 80)} || echo closed`).join("; "));
  const allSay = (text: string): string => targets.map(() => text).join("\n");

  beforeAll(async () => {
    lab = new Lab();
    lab.env["KEELSON_MACHINES_IPV6"] = "1";
    for (const name of ["cp-1", other]) await lab.act("on", name);
    const both = (kind: "pods" | "services"): string => families.map((family) => ranges[family][kind]).join(",");
    const overlay = `--extra-args=pod-network.mode=${mode}`;
    const init = [
      "init",
      "--json",
      `--pod-network-cidr=${both("pods")}`,
      `--service-cidr=${both("services")}`,
      overlay,
    ];
    const { join } = JSON.parse(outputOf(await lab.keelson("cp-1", ...init), init)) as { join: { worker: string } };
    outputOf(await lab.keelson(other, ...join.worker.split(" ").slice(1), overlay), ["join"]);
    const spec = { ipFamilyPolicy: "RequireDualStack", selector: { name: "server" }, ports: [{ port: 80 }] };
    const service = { apiVersion: "v1", kind: "Service", metadata: { name: "web" }, spec };
    await apply({
      apiVersion: "v1",
      kind: "List",
      items: [webPod("server", "cp-1"), webPod("client", other), service],
    });
    await lab.kubectl("cp-1", "wait", "--for=condition=Ready", "--timeout=120s", "pod/server", "pod/client");
    const podIps = (await get<Pod>("pod/server")).status?.podIPs?.map(({ ip }) => ip) ?? [];
    targets = [...podIps, ...((await get<Service>("service/web")).spec?.clusterIPs ?? [])];
  }, 400_000);
  afterAll(() => lab.close());

  test("pods and Services have both families in order, and answer on each", async () => {
    expect(targets.map(familyOf)).toEqual([...families, ...families]);
    await expect.poll(answers, patiently).toBe(allSay("server"));
  }, 120_000);

  test("a pod reaches DNS and the API", async () => {
    const script = "wget -qO- http://web; nc -w 3 kubernetes.default 443 </dev/null && echo API";
    await expect.poll(() => inClient(script), patiently).toBe("server\nAPI");
  }, 120_000);

  test("the worker knows the API server by its IPv4 address", async () => {
    const { out } = await lab.run(other, [
      "find",
      "/var/lib/keelson",
      "-maxdepth",
      "2",
      "-name",
      "api-servers.json",
      "-exec",
      "cat",
      "{}",
      "+",
    ]);
    expect(out).toContain(`${lab.address("cp-1")}:6443`);
    expect(out).not.toContain("fd00");
  });

  test("the ingress serves both addresses of the control plane", async () => {
    await lab.kubectl("cp-1", "create", "ingress", "web", "--rule=web.example/*=web:80");
    const hosts = (
      await lab.kubectl("cp-1", "get", "node/cp-1", "-ojsonpath={.status.addresses[?(@.type=='InternalIP')].address}")
    ).split(" ");
    expect(hosts.map(familyOf)).toEqual(families);
    for (const host of hosts) {
      const curl = ["curl", "-sg", "-m3", "--noproxy", "*", "-HHost: web.example", `http://${joinHostPort(host, 80)}/`];
      await expect.poll(async () => (await lab.run(other, curl)).out.trim(), patiently).toBe("server");
    }
  }, 200_000);

  test("a policy closes and opens both families", async () => {
    const policy = (ingress: readonly object[]): object => ({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "server" },
      spec: { podSelector: { matchLabels: { name: "server" } }, ingress },
    });
    await apply(policy([]));
    await expect.poll(answers, patiently).toBe(allSay("closed"));
    await apply(policy([{ from: [{ podSelector: { matchLabels: { name: "client" } } }] }]));
    await expect.poll(answers, patiently).toBe(allSay("server"));
  }, 200_000);
});
