// Proves the way back of docs/cluster/migrate.md for a cluster with default settings: etcd restores its backup, and
// kube-apiserver reads Secrets that were encrypted with the generated keys, before and after a rotation.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startServer } from "../bench/apiserver/servers.ts";
import { outputOf } from "../fixtures/machines/lab.ts";
import { MachineLab } from "../fixtures/machines/machine-lab.ts";
import { endProcess } from "../harness/end-process.ts";
import { keelson, onPath, runCommand } from "./local-cluster.ts";

const missing = ["etcd", "etcdctl", "kube-apiserver"].filter((tool) => !onPath(tool));
const portBase = 27_340;
const [clientUrl, peerUrl] = ["http://127.9.84.9:2379", "http://127.9.84.9:2380"];

test.skipIf(missing.length > 0)("kube-apiserver reads the Secrets of a backup", { timeout: 600_000 }, async () => {
  const lab = new MachineLab("127.9.84");
  const machine = lab.machine("cp-1");
  onTestFinished(() => lab.close([machine]));
  const at = (name: string): string => join(machine.root, name);
  const succeed = async (...words: readonly string[]): Promise<string> => outputOf(await keelson(...words), words);
  const create = async (name: string): Promise<string> =>
    outputOf(await lab.kubectl(machine, "create", "secret", "generic", name, `--from-literal=password=${name}`), []);
  await lab.init(machine);
  await create("before");
  await succeed("encryption", "rotate", "--root", machine.root);
  await create("after");
  await succeed("backup", at("cluster.enc"), "--data-dir", machine.dataDir);
  const passphrase = `--passphrase-file=${at("etc/kubernetes/pki/backup-passphrase")}`;
  await succeed("backup", "extract", at("cluster.enc"), at("out.db"), passphrase, "--keyring-to", at("keys.json"));
  lab.powerCut(machine);

  const member = [
    `--data-dir=${at("etcd")}`,
    `--initial-cluster=default=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
  ];
  const restore = ["snapshot", "restore", at("out.db"), ...member];
  outputOf(await runCommand(onPath("etcdutl") ? "etcdutl" : "etcdctl", restore, { ETCDCTL_API: "3" }), restore);
  const urls = [
    `--listen-peer-urls=${peerUrl}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
  ];
  const etcd = spawn("etcd", [...member, ...urls], { stdio: "ignore" });
  onTestFinished(() => endProcess(etcd, "SIGKILL", 1_000));
  const flags = {
    "etcd-servers": clientUrl,
    "encryption-provider-config": at("keys.json"),
    "service-cluster-ip-range": "10.96.0.0/16",
  };
  const upstream = await startServer("kubernetes", at("upstream"), portBase, flags);
  onTestFinished(() => upstream.stop(), 60_000);

  const read = ["--kubeconfig", upstream.kubeconfig, "get", "secrets", "-o=jsonpath={.items[*].data.password}"];
  expect(outputOf(await runCommand("kubectl", read), read)).toBe(`${btoa("after")} ${btoa("before")}`);
});
