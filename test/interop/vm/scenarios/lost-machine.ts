// A worker loses power in a cluster with WireGuard and ufw, and the other machine stops sending requests to its pod.
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { image } from "../application.ts";
import { type Cluster, installPackage } from "../cluster.ts";
import { type Guest, patiently } from "../guest.ts";
import type { Scenario } from "../scenario.ts";

const objectiveSeconds = 3;
/** How long the client goes on after the lost pod's last answer. By then the control plane has reacted too. */
const observedSeconds = 12;
const serviceAddress = "10.96.0.80";
const paths = ["ClusterIP", "Ingress"] as const;

/** Logs `UPTIME PATH ANSWER` for each attempt. An attempt is given up after a second, and the next does not wait for it. */
const clientScript = ({ address }: Guest): string => `
call() {
  read -r started _ </proc/uptime; path=$1; shift
  echo "$started $path $(timeout 1 busybox wget -qO- "$@" 2>/dev/null || echo failed)" >>/run/attempts
}
for _ in $(seq 6000); do
  call ClusterIP http://${serviceAddress}/ &
  call Ingress --header 'Host: web.example' http://${address}/ &
  sleep 0.1
done`;

type Attempt = { readonly seconds: number; readonly path: string; readonly answer: string };

export const lostMachine: Scenario = {
  name: "lost-machine",
  summary: "on fresh guests with WireGuard and ufw, requests fail for at most 3 s after a worker's power cut",
  async run({ cluster, second, packages, report }) {
    const server = cluster.guest;
    await Promise.all([server, second].map((guest) => installAfresh(guest, packages.current)));
    await openPorts(server, await server.run("keelson init phase preflight --pod-encryption=wireguard 2>&1"));
    await cluster.init("--pod-encryption=wireguard");
    const join = await server.run("keelson token create --print-join-command");
    await openPorts(second, await second.run(`${join.trim()} 2>&1`));
    await deploy(cluster);
    const remotePod = await patiently("the worker's pod", async () => {
      return (await cluster.podValues("web", ".metadata.name", `--field-selector=spec.nodeName=${second.name}`))[0];
    });
    await patiently("two ready pods", async () => {
      return (await cluster.kubectl("get", "daemonset/web", "-o", "jsonpath={.status.numberReady}")) === "2";
    });

    await server.write("/root/client", clientScript(server));
    await server.run("touch /run/attempts; systemd-run --unit=client sh /root/client");
    await patiently("answers of the worker's pod on each path", async () => {
      const recent = (await attemptsOn(server)).slice(-40);
      const isAnswered = (path: string): boolean => recent.some((one) => one.path === path && one.answer === remotePod);
      return paths.every(isAnswered) && recent.every(({ answer }) => answer !== "failed");
    });
    assert.match(await server.run("wg show keelson-wg transfer"), /^\S+\s+[1-9]\d*\s+[1-9]\d*$/m);
    await second.cutPower();
    await server.run(`sleep ${observedSeconds + 1}; systemctl stop client`);

    // The guest's clock lags behind the host's, so the cut is dated by the last attempt that the lost pod answered.
    const attempts = await attemptsOn(server);
    const cutSeconds = attempts.findLast(({ answer }) => answer === remotePod)?.seconds ?? NaN;
    for (const path of paths) {
      const after = attempts.filter((one) => one.path === path && one.seconds > cutSeconds);
      const seconds = (after.findLast(({ answer }) => answer === "failed")?.seconds ?? cutSeconds) - cutSeconds;
      report(`${path}: the last of ${after.length} attempts that failed began ${seconds.toFixed(2)} s after the cut`);
      assert.ok(seconds <= objectiveSeconds);
      assert.ok(after.filter((one) => one.seconds > cutSeconds + objectiveSeconds).length >= 20);
    }
    const listedSeconds = (await unreadySinceSeconds(cluster, second)) - cutSeconds;
    report(`the lost pod was Ready for ${listedSeconds.toFixed(0)} s after the cut`);
    assert.ok(listedSeconds > objectiveSeconds, "the paths must recover before the API drops the pod");
  },
};

/** The uptime of the server at which the lost guest's pod stopped being Ready. It is up to a second too early. */
async function unreadySinceSeconds(cluster: Cluster, lost: Guest): Promise<number> {
  const ready = async (field: string): Promise<string | undefined> => {
    const path = `.status.conditions[?(@.type=="Ready")].${field}`;
    return (await cluster.podValues("web", path, `--field-selector=spec.nodeName=${lost.name}`))[0];
  };
  assert.equal(await ready("status"), "False");
  const [now, uptime] = (await cluster.guest.run("date +%s.%N; cat /proc/uptime")).split(/\s/);
  return Date.parse((await ready("lastTransitionTime")) ?? "") / 1_000 - Number(now) + Number(uptime);
}

/** The guests have no wireguard-tools, so they get the host's `wg`. */
async function installAfresh(guest: Guest, file: string): Promise<void> {
  await guest.cutPower();
  rmSync(guest.folder, { recursive: true, force: true });
  await guest.powerOn();
  await installPackage(guest, file);
  await guest.upload("/usr/bin/wg", "/usr/bin/wg");
  await guest.run("chmod +x /usr/bin/wg; ufw allow 22/tcp; ufw --force enable");
}

/** Runs the commands that the preflight checks have printed, and no others. */
async function openPorts(guest: Guest, printed: string): Promise<void> {
  const commands = printed.split("\n").filter((line) => line.trim().startsWith("ufw "));
  assert.notDeepEqual(commands, [], printed);
  await guest.run(commands.join("\n"));
}

function deploy(cluster: Cluster): Promise<void> {
  const labels = { app: "web" };
  const metadata = { name: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image }] } };
  const backend = { service: { name: "web", port: { number: 80 } } };
  const rules = [{ host: "web.example", http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }];
  const service = { clusterIP: serviceAddress, selector: labels, ports: [{ port: 80 }] };
  return cluster.apply(
    { apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec: { selector: { matchLabels: labels }, template } },
    { apiVersion: "v1", kind: "Service", metadata, spec: service },
    { apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata, spec: { rules } },
  );
}

/** In the order in which they began. */
async function attemptsOn(guest: Guest): Promise<readonly Attempt[]> {
  const lines = (await guest.run("cat /run/attempts")).matchAll(/^(\S+) (\S+) (\S+)$/gm);
  return [...lines]
    .map(([, seconds, path = "", answer = ""]) => ({ seconds: Number(seconds), path, answer }))
    .sort((a, b) => a.seconds - b.seconds);
}
