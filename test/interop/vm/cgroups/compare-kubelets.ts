// Runs upstream's kubelet and Keelson's in the same guest, each after a fresh boot, with the same configuration and pods. Their
// control plane runs on the host.
import assert from "node:assert/strict";
import { join } from "node:path";
import { containerdConfig } from "@keelson/components";
import { ensureImages } from "@keelson/images";
import { findProgram } from "@keelson/supervisor";
import { type LocalCluster, smallControlPlane, startLocalCluster } from "../../../e2e/local-cluster.ts";
import { outputOf } from "../../../fixtures/machines/lab.ts";
import { installPackage } from "../cluster.ts";
import { type Guest, patiently } from "../guest.ts";
import type { Scenario } from "../scenario.ts";
import { differencesOf, isListed } from "./differences.ts";
import { type Observation, observeHost, readSysctls, type RunningPod } from "./observe.ts";
import { namespace, nodeName, pods, runtimeClass } from "./pods.ts";
import { readRecording, writeRecording } from "./recordings.ts";
import { configurations, type Driver } from "./variants.ts";

const folder = "/var/tmp/compared";
const programs = { upstream: `${folder}/kubelet`, keelson: "/usr/bin/keelson-kubelet --set-kernel-tunables" } as const;

export const cgroups: Scenario = {
  name: "cgroups",
  summary: "cgroups, OOM scores and sysctls equal those of upstream's kubelet, with both cgroup drivers",
  async run({ second: guest, packages, upstream: mode, report }) {
    const upstreamKubelet = findProgram("kubelet");
    assert.ok(upstreamKubelet !== undefined, "upstream's kubelet is not on PATH");
    await guest.powerOn();
    await installPackage(guest, packages.current);
    await guest.upload(upstreamKubelet, programs.upstream);
    for (const { archive } of await ensureImages(join(guest.folder, "images"), ["pause", "web"]))
      await guest.upload(archive, `${folder}/images/${archive.split("/").at(-1)}`);
    await guest.run(`cd ${folder}; chmod +x kubelet; [ -e swap ] || mkswap --file swap --size 512M`);

    const controlPlane = await startLocalCluster([...smallControlPlane, "--nodes=0", "--runtime=hollow"]);
    const unlisted: string[] = [];
    try {
      outputOf(await controlPlane.kubectlApply(JSON.stringify(runtimeClass)), []);
      for (const driver of ["cgroupfs", "systemd"] as const) {
        const setting = { guest, controlPlane, driver };
        const upstream = mode === "replay" ? readRecording(driver) : await observeKubelet(programs.upstream, setting);
        if (mode === "record") writeRecording(driver, upstream);
        const differences = differencesOf(upstream, await observeKubelet(programs.keelson, setting));
        const unexplained = differences.filter((difference) => !isListed(difference));
        report(
          `${driver}: ${Object.keys(upstream).length} values, ${differences.length} differ, ${unexplained.length} without a listed reason`,
        );
        for (const { key, upstream, keelson } of unexplained)
          unlisted.push(`${driver}: ${key}: upstream ${upstream}, Keelson ${keelson}`);
      }
    } finally {
      await controlPlane.remove();
    }
    assert.ok(unlisted.length === 0, unlisted.join("\n"));
    await guest.shutDown();
  },
};

type Setting = { readonly guest: Guest; readonly controlPlane: LocalCluster; readonly driver: Driver };

async function observeKubelet(program: string, setting: Setting): Promise<Observation> {
  const { guest, controlPlane } = setting;
  const kubectl = async (...words: string[]): Promise<string> =>
    outputOf(await controlPlane.kubectl(`--namespace=${namespace}`, ...words), words);
  await guest.run("sync");
  await guest.cutPower();
  await kubectl("delete", "pods", "-l", "app=compared", "--force", "--grace-period=0");
  await kubectl("delete", "node", nodeName, "--ignore-not-found");
  await guest.powerOn();
  await startRuntime(setting);

  const server = controlPlane.report.apiservers[0] ?? "";
  await guest.forwardToHost(Number(new URL(server).port));
  const kubeconfig = await kubectl("config", "view", "--flatten", "--minify");
  await guest.write(`${folder}/kubeconfig`, kubeconfig.replace(/server: .*/, `server: ${server}`));
  await guest.write(`${folder}/kubelet.json`, JSON.stringify(configurations[setting.driver]));
  const sysctlsBefore = await readSysctls(guest);
  await guest.run(`systemd-run --unit=kubelet ${program} --config=${folder}/kubelet.json --kubeconfig=${folder}/kubeconfig \\
    --root-dir=/run/kubelet --cert-dir=/run/kubelet/pki --node-ip=${guest.address}`);

  await patiently("the Node", () => kubectl("get", "node", nodeName));
  outputOf(await controlPlane.kubectlApply(JSON.stringify({ apiVersion: "v1", kind: "List", items: pods })), []);
  await patiently("ready pods", () =>
    kubectl("wait", "pods", "-l", "app=compared", "--for=condition=Ready", "--timeout=10s"),
  );
  await guest.run("sleep 5");
  const running = JSON.parse(await kubectl("get", "pods", "-l", "app=compared", "-o", "json")) as {
    readonly items: readonly RunningPod[];
  };
  const resources = { ...(await nodeResources(kubectl, "capacity")), ...(await nodeResources(kubectl, "allocatable")) };
  const observation = { ...(await observeHost(guest, running.items, sysctlsBefore)), ...resources };
  return Object.fromEntries(Object.entries(observation).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Without containers or images of an earlier boot. */
async function startRuntime({ guest, driver }: Setting): Promise<void> {
  const folders = { root: `${folder}/containerd`, state: "/run/containerd", socket: "/run/containerd/containerd.sock" };
  const options = {
    sandboxImage: "keelson.local/pause:1",
    cniFolder: "/usr/lib/cni",
    runc: "runc",
    restrictOomScore: false,
    folders,
  };
  const config = containerdConfig(options).replace("SystemdCgroup = false", `SystemdCgroup = ${driver === "systemd"}`);
  const ipam = { type: "host-local", subnet: "10.201.0.0/24", dataDir: "/run/cni" };
  await guest.write(`${folder}/containerd.toml`, config);
  await guest.write(
    "/run/pods.conflist",
    JSON.stringify({ cniVersion: "0.4.0", name: "pods", plugins: [{ type: "ptp", ipam }] }),
  );
  await guest.run(`systemctl stop containerd; rm -rf ${folders.root}
    swapon ${folder}/swap; sysctl --quiet vm.nr_hugepages=16
    mkdir -p /etc/cni/net.d; mount -t tmpfs none /etc/cni/net.d; cp /run/pods.conflist /etc/cni/net.d
    systemd-run --unit=runtime --service-type=notify --property=Delegate=yes --property=OOMScoreAdjust=-999 \\
      containerd --config ${folder}/containerd.toml
    for archive in ${folder}/images/*; do ctr --namespace k8s.io images import "$archive"; done`);
}

async function nodeResources(kubectl: (...words: string[]) => Promise<string>, field: string): Promise<Observation> {
  const resources = JSON.parse(
    await kubectl("get", "node", nodeName, "-o", `jsonpath={.status.${field}}`),
  ) as Observation;
  return Object.fromEntries(Object.entries(resources).map(([name, value]) => [`node ${field}.${name}`, value]));
}
