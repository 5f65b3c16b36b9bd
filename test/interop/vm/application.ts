// The application that must keep working: a Deployment behind a Service, DNS, an Ingress, a load balancer and a host port.
import assert from "node:assert/strict";
import type { Cluster } from "./cluster.ts";
import { mustRun } from "./command.ts";
import { patiently } from "./guest.ts";

export const image = "keelson.local/web:1";
export const hostPort = 8080;
/** Each web pod's preStop hook creates a file of the pod's name in this folder of the host. */
export const preStopFolder = "/var/tmp/pre-stop";
const serviceAddress = "10.96.0.80";

export function deployment(name: string, replicas: number, podSpec: object): object {
  const labels = { app: name };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } },
  };
}

export async function deployApplication(cluster: Cluster): Promise<void> {
  const nodeSelector = { "kubernetes.io/hostname": cluster.guest.name };
  const web = {
    name: "web",
    image,
    volumeMounts: [{ name: "pre-stop", mountPath: "/pre-stop" }],
    lifecycle: { preStop: { exec: { command: ["sh", "-c", "touch /pre-stop/$(hostname)"] } } },
  };
  const volumes = [{ name: "pre-stop", hostPath: { path: preStopFolder, type: "DirectoryOrCreate" } }];
  const client = { name: "client", image, ports: [{ containerPort: 80, hostPort }] };
  const backend = { service: { name: "web", port: { number: 8000 } } };
  await cluster.apply(
    deployment("web", 2, { nodeSelector, containers: [web], volumes }),
    deployment("client", 1, { nodeSelector, containers: [client] }),
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "web" },
      spec: {
        type: "LoadBalancer",
        clusterIP: serviceAddress,
        selector: { app: "web" },
        ports: [{ port: 8000, targetPort: 80 }],
      },
    },
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "Ingress",
      metadata: { name: "web" },
      spec: { rules: [{ host: "web.example", http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }] },
    },
  );
}

/** Every way to reach the application. Each resolves with the name of the pod that answered. */
export function callsOf(cluster: Cluster) {
  const { guest } = cluster;
  const fromPod = (host: string): Promise<string> =>
    cluster.kubectl("exec", "deployment/client", "--", "timeout", "20", "wget", "-qO-", `http://${host}:8000/`);
  const fromOutside = (...words: readonly string[]): Promise<string> =>
    mustRun("curl", ["--silent", "--show-error", "--fail", "--noproxy", "*", "--max-time", "30", ...words]);
  const loadBalancer = async (): Promise<string> => {
    const address = await cluster.kubectl("get", "service/web", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}");
    assert.notEqual(address, "", "the Service has no load balancer address");
    return `http://${address}:8000/`;
  };
  return {
    Service: () => fromPod(serviceAddress),
    DNS: () => fromPod("web.default.svc.cluster.local"),
    Ingress: () => fromOutside("--header", "Host: web.example", `http://${guest.address}/`),
    LoadBalancer: async () => fromOutside(await loadBalancer()),
    "LoadBalancer from its node": async () =>
      guest.run(`curl --silent --show-error --max-time 10 ${await loadBalancer()}`),
    hostPort: () => fromOutside(`http://${guest.address}:${hostPort}/`),
  } as const;
}

/** Waits until all replicas are ready and the application answers in every way but those in `except`. */
export async function awaitApplication(cluster: Cluster, except: readonly string[] = []): Promise<void> {
  for (const [way, call] of Object.entries(callsOf(cluster))) {
    if (except.includes(way)) continue;
    await patiently(`an answer by ${way}`, async () => {
      assert.match(await call(), way === "hostPort" ? /^client-/ : /^web-/);
      return true;
    });
  }
  await patiently("two ready web pods", async () => {
    return (await cluster.kubectl("get", "deployment/web", "-o", "jsonpath={.status.readyReplicas}")) === "2";
  });
}

export function containerIds(cluster: Cluster): Promise<readonly string[]> {
  return cluster.podValues("web", ".status.containerStatuses[?(@.ready==true)].containerID");
}
