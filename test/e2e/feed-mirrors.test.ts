// Proves with the installed package that the manual's consumers mirror a local cluster: through faults, through
// `keelson relay up`, and through a recording.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { askControl, type ClusterReport, layoutOf } from "@keelson/supervisor";
import { connect } from "nats";
import { afterAll, beforeAll, expect, test } from "vitest";
import { expectMirrored, expectMirrorsThroughFaults, type Site } from "../fixtures/feed/mirror-run.ts";
import { natsCommand, Program } from "../fixtures/feed/program.ts";
import { succeed, UserProject } from "../fixtures/feed/user-project.ts";
import { cleanUpAfterExit } from "../harness/cleanup-guard.ts";
import { freePorts } from "../harness/free-ports.ts";
import { eventually, temporaryDirectory } from "./local-cluster.ts";

const project = new UserProject(temporaryDirectory("feed"));
const layout = layoutOf(join(project.folder, "cluster"));
const dataDir = `--data-dir=${layout.dataDir}`;
const backup = join(project.folder, "backup.db");
const shape = ["--port-base=25600", "--runtime=hollow", "--nodes=0", "--apiservers=2", "--nats-servers=1"];

const keelson = (...words: string[]): Promise<string> => succeed([project.keelson, ...words, dataDir]);
const kubectl = (...words: string[]): Promise<string> =>
  succeed(["kubectl", `--kubeconfig=${site.kubeconfig}`, ...words]);
const up = (): Promise<string> => keelson("up", "--detach", ...shape, "--schedulers=1", "--controller-managers=1");
const processes = async () => ((await askControl(layout.controlSocket, "GET", "/cluster")) as ClusterReport).processes;

async function kill(kind: string, choose: (process: { name: string; role?: unknown }) => boolean): Promise<void> {
  const find = async () => {
    const all = (await processes()).filter((one) => one.kind === kind);
    return all.every(({ ready }) => ready) && all.find(choose)?.pid;
  };
  process.kill(await eventually(`a ${kind} to kill`, find, 120_000), "SIGKILL");
}

const site: Site = {
  kubeconfig: layout.adminKubeconfig,
  enter: [],
  killStoreLeader: () => kill("store", ({ role }) => role === "leader"),
  killApiserver: (round) => kill("apiserver", ({ name }) => name === `apiserver-${(round % 2) + 1}`),
  compact: (revision) => succeed([project.keelson, "etcdctl", dataDir, "compact", revision]),
  backUp: () => keelson("backup", backup),
  restore: async () => {
    await keelson("down");
    await keelson("restore", backup);
    await up();
  },
};

let cancelCleanup: (() => void) | undefined;
beforeAll(async () => {
  await project.install();
  cancelCleanup = cleanUpAfterExit([project.keelson, "down", dataDir]);
  await up();
}, 900_000);

afterAll(async () => {
  await keelson("down");
  cancelCleanup?.();
  rmSync(project.folder, { recursive: true, force: true });
}, 120_000);

test(
  "both mirrors equal the cluster after kills, a compaction and a restore",
  () => expectMirrorsThroughFaults(site, project),
  1_200_000,
);

test("relay up gives a URL that can only read, and outlasts a restore to a time before it", async () => {
  await site.backUp();
  await expect(keelson("relay", "up", "--kinds=nothing")).rejects.toThrow('does not have a resource type "nothing"');
  const url = (await keelson("relay", "up", "--kinds=cm,deploy")).trim();
  const mirror = project.startPythonMirror(url, []);
  await kubectl("create", "configmap", "undone");
  await expectMirrored(site, [mirror]);
  const asRelay = "--as=system:serviceaccount:kube-system:keelson-relay";
  await expect(kubectl("get", "secrets", asRelay)).rejects.toThrow("Forbidden");
  const { host, username, password } = new URL(url);
  const consumer = await connect({ servers: host, user: username, pass: password });
  for (const subject of ["keelson.control.reset", "$JS.API.STREAM.PURGE.KEELSON"])
    await expect(consumer.request(subject, "", { timeout: 20_000 })).rejects.toThrow(/permissions.violation/i);
  await consumer.close();
  await site.restore();
  await expectMirrored(site, [mirror]);
  await keelson("relay", "down");
  expect((await processes()).filter(({ name, alive }) => name.startsWith("relay") && alive)).toEqual([]);
}, 400_000);

test("a relay follows a recording, also when its recorder restarts", async () => {
  const recording = join(project.folder, "recording");
  const recorder = new Program([project.keelson, "record", "--json", dataDir, recording]);
  await eventually("the recording", async () => recorder.lines.length > 0, 120_000);
  const [port = 0] = await freePorts(1);
  const servers = `--nats-servers=127.0.0.1:${port}`;
  const nats = new Program(natsCommand(port, join(project.folder, "recording-nats")));
  const relay = new Program([project.keelson, "relay", servers, `--recording=${recording}`, "--kinds=configmaps"]);
  const stream = new Program([project.keelson, "feed", servers]);
  const expectEvent = (pattern: RegExp) => expect.poll(() => stream.out, { timeout: 120_000 }).toMatch(pattern);
  await expectEvent(/"type":"synced"/);
  await kubectl("create", "configmap", "recorded");
  await expectEvent(/"type":"create".*"name":"recorded".*"from":"/);
  await recorder.kill();
  await kubectl("delete", "configmap", "recorded");
  recorder.start();
  await expectEvent(/"type":"delete".*"name":"recorded"/);
  expect(stream.out.match(/"type":"reset"/g)).toHaveLength(1);
  expect([nats.isRunning, relay.isRunning]).toEqual([true, true]);
}, 400_000);
