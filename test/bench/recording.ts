// The memory of `keelson record` and its store: while they list a cluster's pods and record changes of a fifth of them, and after a
// first question has loaded the recording's API server. The cluster is a server in this process that has only pods.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { compileCache, ensureBundles, mainOf, ownModulesFlag } from "@keelson/supervisor";
import { eventually, keelson, temporaryDirectory } from "../e2e/local-cluster.ts";
import { anonymousMb, cpuSeconds, pssMb } from "../harness/process-usage.ts";
import { podOf } from "./recording/pod.ts";

const changesPerSecond = 200;

export async function recording(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { pods: { type: "string", default: "10000" } } });
  const pods = Number(values.pods);
  await ensureBundles();
  const cluster = await servePods(pods);
  const directory = temporaryDirectory("recording");
  const [kubeconfig, path] = [join(directory, "kubeconfig"), join(directory, "recording")];
  writeFileSync(
    kubeconfig,
    `{current-context: c, contexts: [{name: c, context: {cluster: c}}], clusters: [{name: c, cluster: {server: "${cluster.url}"}}]}`,
  );
  const env = { ...process.env, NODE_COMPILE_CACHE: compileCache };
  const child = spawn(process.execPath, [ownModulesFlag, mainOf("cli"), "record", `--kubeconfig=${kubeconfig}`, path], {
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const pids = (): number[] => [
    child.pid ?? 0,
    ...readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8").split(" ").filter(Boolean).map(Number),
  ];
  let [anonymous, pss] = [0, 0];
  const sum = (figures: readonly number[]): number => figures.reduce((a, b) => a + b, 0);
  const sample = (): void => {
    const now = pids();
    anonymous = Math.max(anonymous, sum(now.map(anonymousMb)));
    pss = Math.max(pss, sum(now.map(pssMb)));
  };
  const sampling = setInterval(sample, 250);
  const report = (what: string): void => {
    sample();
    const cpu = sum(pids().map(cpuSeconds)).toFixed(1);
    process.stdout.write(
      `  ${what}: at most ${anonymous.toFixed(0)} MB anonymous and ${pss.toFixed(0)} MB PSS, ${cpu} s CPU so far\n`,
    );
    [anonymous, pss] = [0, 0];
  };
  try {
    process.stdout.write(`record ${pods} pods of ${JSON.stringify(podOf(0, 1)).length} bytes\n`);
    await once(child.stdout, "data");
    report("the first list");
    const lastMs = await cluster.change(pods / 5);
    const savedMs = (): number =>
      (JSON.parse(readFileSync(join(path, "recording.json"), "utf8")) as { aliveAtMs: number }).aliveAtMs;
    await eventually("the changes to be recorded", async () => savedMs() >= lastMs, 600_000);
    report(`${pods / 5} changes, ${changesPerSecond} a second`);
    const { code, err } = await keelson(
      "blame",
      `pod/${podOf(0, 1).metadata.name}`,
      "-n",
      "team-0",
      "--recording",
      path,
    );
    if (code !== 0) throw new Error(err);
    report("after keelson blame");
  } finally {
    clearInterval(sampling);
    child.kill();
    await once(child, "exit");
    cluster.close();
    rmSync(directory, { recursive: true });
  }
}

/** Pod N has the version N + 1, and after its change `pods` more. */
async function servePods(pods: number) {
  let version = pods;
  let watch: { readonly response: ServerResponse; sent: number } | undefined;
  const flush = (): void => {
    while (watch !== undefined && watch.sent < version && !watch.response.writableNeedDrain)
      watch.response.write(`${JSON.stringify({ type: "MODIFIED", object: podOf(watch.sent - pods, ++watch.sent) })}\n`);
  };
  const server = createServer((request, response) => {
    const { pathname, searchParams: query } = new URL(request.url ?? "", "http://cluster");
    response.writeHead(200, { "content-type": "application/json" });
    if (query.has("watch")) {
      watch = { response: response.on("drain", flush), sent: Number(query.get("resourceVersion")) };
      response.flushHeaders();
      return flush();
    }
    const [from, limit] = [Number(query.get("continue")), Number(query.get("limit"))];
    const items = Array.from({ length: Math.min(limit, pods - from) }, (_, index) =>
      podOf(from + index, from + index + 1),
    );
    const metadata = {
      uid: "one",
      resourceVersion: `${version}`,
      continue: from + limit < pods ? `${from + limit}` : "",
    };
    const resources = [{ name: "pods", kind: "Pod", namespaced: true, verbs: ["list", "watch"] }];
    response.end(JSON.stringify(pathname === "/api/v1" ? { resources } : { metadata, items }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () => server.close().closeAllConnections(),
    /** Resolves with the time at which the last change was sent. */
    change: async (changes: number): Promise<number> => {
      for (;;) {
        version = Math.min(pods + changes, version + changesPerSecond / 10);
        flush();
        if (watch?.sent === pods + changes) return Date.now();
        await sleep(100);
      }
    },
  };
}
