// `node test/e2e/failover/upstream.ts power-cut|partition`: times the workloads of the failover tests on upstream Kubernetes
// with its default settings, once. It needs root and upstream's programs on PATH, and takes seven minutes.
import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { must } from "@keelson/base";
import { ensureImages } from "@keelson/images";
import { outputOf } from "../../fixtures/machines/lab.ts";
import { startUpstream, type UpstreamCluster } from "../../parity/upstream/cluster.ts";
import { isolatedCommand } from "../../parity/workloads/harness/isolation.ts";
import { eventually, runCommand, temporaryDirectory } from "../local-cluster.ts";
import { OutsideWitness } from "./outside-witness.ts";
import { buildProgram, workloads } from "./workloads.ts";

const [fault = "", isolatedIn] = process.argv.slice(2);
if (fault !== "power-cut" && fault !== "partition") throw new Error("the fault must be power-cut or partition");
/** The StatefulSet gets this long after the Deployment is whole. */
const patienceMs = 20_000;

if (isolatedIn === undefined) {
  const directory = temporaryDirectory("upstream-failover");
  await buildProgram(directory);
  const [command = "", ...words] = isolatedCommand(directory, [
    process.execPath,
    import.meta.filename,
    fault,
    directory,
  ]);
  process.exitCode = spawnSync(command, words, { stdio: "inherit" }).status ?? 1;
  rmSync(directory, { recursive: true, force: true });
} else {
  const images = await ensureImages(join(isolatedIn, "images"));
  const cluster = await startUpstream(isolatedIn, {
    nodes: 2,
    hasAddOns: false,
    cgroupRoot: `/${basename(isolatedIn)}`,
    imageArchives: images.map(({ archive }) => archive),
    registryMirror: "http://127.0.0.1:1",
  });
  await measure(cluster).finally(cluster.stop);
}

async function measure({ directory, kubeconfig, network, nodes }: UpstreamCluster): Promise<void> {
  const run = async (command: string, words: readonly string[], input?: string): Promise<string> =>
    outputOf(await runCommand(command, words, { KUBECONFIG: kubeconfig }, input), words);
  const kubectl = (line: string, input?: string): Promise<string> => run("kubectl", line.split(" "), input);
  const program = join(directory, "failover");
  const address = `${network.gateway}:7000`;
  const witness = new OutsideWitness([program, "witness", address]);
  await eventually("the nodes", () => kubectl("wait node/node-1 node/node-2 --for=condition=Ready"), 120_000);
  await kubectl("cordon node-2");
  // Without a claim, `disk` stays pending.
  await kubectl(
    "apply -f -",
    JSON.stringify({ apiVersion: "v1", kind: "List", items: workloads({ program, address }) }),
  );
  await eventually(
    "a leader",
    () => Promise.resolve(witness.current("memory") && witness.current("operator")),
    120_000,
  );
  await kubectl("uncordon node-2");
  await kubectl("wait deployment/web deployment/operator --for=condition=Available --timeout=120s");

  const lost = must(nodes[0], "a node");
  const sources = `${lost.machine.network.address}, ${lost.machine.network.podCidr}`;
  const rules = `type filter hook input priority 0; ip saddr { ${sources} } th dport != 7000 drop;`;
  const startedMs = Date.now();
  await (fault === "power-cut" ? lost.powerOff() : run("nft", [`table ip partition { chain cut { ${rules} }; }`]));
  const whole = "wait pods -l app=web --field-selector=spec.nodeName=node-2 --for=condition=Ready";
  await eventually("a whole Deployment", () => sleep(1_000).then(() => kubectl(whole)), 600_000);
  const web = Date.now() - startedMs;
  await sleep(patienceMs);
  const successionOf = (identity: string): number | string => {
    const successor = witness.tenures(identity)[1];
    return successor === undefined ? "never" : successor.firstMs - startedMs;
  };
  const isOldPodWriting = Date.now() - (witness.current("memory")?.lastMs ?? 0) < 1_000;
  const result = { fault, web, memory: successionOf("memory"), operator: successionOf("operator"), isOldPodWriting };
  process.stdout.write(`${JSON.stringify(result)}\n`);
  await witness.stop();
}
