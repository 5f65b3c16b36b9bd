// Proves that the manual's consumers mirror a cluster of three machines through kills, a compaction, and the loss of all
// machines with a restore on a new one. The consumers, the relays and their NATS run outside the machines.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterReport } from "@keelson/supervisor";
import { onTestFinished, test } from "vitest";
import { expectMirrorsThroughFaults, type Site } from "../fixtures/feed/mirror-run.ts";
import { UserProject } from "../fixtures/feed/user-project.ts";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const machines = ["cp-1", "cp-2", "cp-3"];

test.skipIf(whyNoMachine() !== undefined)(
  "both mirrors equal a cluster on machines",
  { timeout: 2_400_000 },
  async () => {
    const lab = new Lab("hollow");
    onTestFinished(() => lab.close(), 120_000);
    const project = new UserProject(lab.folder);
    await project.install();
    await lab.act("up", "1", "0");
    for (const name of machines.slice(1)) await lab.act("join", name, "cp-1");
    const site = siteOf(lab);
    const { out } = await lab.run("cp-1", ["cat", adminKubeconfig]);
    writeFileSync(site.kubeconfig, out.replace(/server: .*/, `server: https://${lab.address("cp-1")}:6443`));
    await expectMirrorsThroughFaults(site, project);
  },
);

function siteOf(lab: Lab): Site {
  // With a passphrase, the backup has the cluster's keys, so the consumers' kubeconfig stays valid.
  const passphraseFile = join(lab.folder, "passphrase");
  writeFileSync(passphraseFile, "correct horse battery staple");
  const backup = [join(lab.folder, "backup"), `--passphrase-file=${passphraseFile}`];
  const keelson = async (name: string, ...words: string[]) => outputOf(await lab.keelson(name, ...words), words);
  const processesOf = async (name: string) => {
    const ask = ["curl", "--silent", "--unix-socket", "/var/lib/keelson/run/control.sock", "http://localhost/cluster"];
    return (JSON.parse((await lab.run(name, ask)).out) as ClusterReport).processes;
  };
  const findLeader = async () => {
    const members = (await Promise.all(machines.map(processesOf))).flat().filter(({ kind }) => kind === "store");
    return members.every(({ ready }) => ready) && members.find(({ role }) => role === "leader")?.pid;
  };
  // The kubeconfig names only this API server.
  const findApiserver = async () =>
    (await processesOf("cp-1")).find(({ kind, ready }) => kind === "apiserver" && ready)?.pid;
  return {
    kubeconfig: join(lab.folder, "kubeconfig"),
    enter: lab.outside,
    killStoreLeader: async () => void process.kill(await eventually("a leader", findLeader, 120_000), "SIGKILL"),
    killApiserver: async () => void process.kill(await eventually("an API server", findApiserver, 120_000), "SIGKILL"),
    compact: (revision) => keelson("cp-1", "etcdctl", "compact", revision),
    backUp: () => keelson("cp-1", "backup", ...backup),
    restore: async () => {
      for (const name of machines) await lab.act("lose", name);
      // As the only machine, it gets the address that cp-1 had.
      await lab.act("on", "cp-4");
      await keelson("cp-4", "restore", ...backup);
    },
  };
}
