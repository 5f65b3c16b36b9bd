// Measures the dashboard in Chromium with a large number of pods, which are written straight to the store.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { parseArgs } from "node:util";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock } from "@keelson/adapters/node";
import { createPrng, utf8 } from "@keelson/base";
import { createEtcdClient } from "@keelson/feeds";
import { silentTelemetry } from "@keelson/sim";
import { ensureBundles, ownModulesFlag } from "@keelson/supervisor";
import type { Page } from "playwright-core";
import { launchBrowser } from "../e2e/browser.ts";
import { cliMain, temporaryDirectory } from "../e2e/local-cluster.ts";
import { endProcess } from "../harness/end-process.ts";
import { residentMb } from "../harness/process-usage.ts";
import { startServer, stopMs } from "./apiserver/servers.ts";

const options = { pods: { type: "string", default: "100000" } } as const;
const portBase = 27_700;
const writers = 200;
const waitMsMax = 120_000;
const scrolledFrames = 300;

export async function dashboard(args: readonly string[]): Promise<void> {
  const pods = Number(parseArgs({ args: [...args], options }).values.pods);
  await using cleanup = new AsyncDisposableStack();
  const directory = cleanup.adopt(temporaryDirectory("dashboard"), (path) =>
    rmSync(path, { recursive: true, force: true }),
  );
  const server = cleanup.adopt(await startServer("keelson", directory, portBase), (one) => one.stop());
  await ensureBundles();
  await writePods(server.storeUrl, pods);
  // The API server's cache and history index have caught up with the bulk load.
  for (const path of ["/api/v1/pods?limit=1", "/apis/history.keelson.io/v1/revisions/now"])
    await server.client.ask("GET", path);
  const words = [ownModulesFlag, cliMain, "dashboard", "--json", `--kubeconfig=${server.kubeconfig}`];
  const child = cleanup.adopt(spawn(process.execPath, words, { stdio: ["ignore", "pipe", "inherit"] }), (one) =>
    endProcess(one, "SIGTERM", stopMs),
  );
  const url = new URL((JSON.parse(String((await once(child.stdout, "data"))[0])) as { url: string }).url);
  const browser = cleanup.adopt(await launchBrowser(directory), (one) => one.close());
  const page = await browser.open("about:blank");
  print(`memory of the dashboard's process, unused: ${residentMb(child.pid ?? 0).toFixed(0)} MB`);
  await measure(page, `${url.origin}/objects/pods${url.hash}`, pods);
  print(`memory of the dashboard's process, with all rows: ${residentMb(child.pid ?? 0).toFixed(0)} MB`);
}

async function measure(page: Page, url: string, pods: number): Promise<void> {
  const received = { rowsMax: 0, bytes: 0 };
  page.on("websocket", (socket) =>
    socket.on("framereceived", ({ payload }) => {
      const { result } = JSON.parse(String(payload)) as { result?: { rows?: unknown[] } };
      received.rowsMax = Math.max(received.rowsMax, result?.rows?.length ?? 0);
      received.bytes += payload.length;
    }),
  );
  // In the page, so that the polling of the test driver adds nothing.
  const until = (condition: string): Promise<unknown> =>
    page.evaluate(`(async () => {
      for (const endMs = performance.now() + ${waitMsMax}; !(${condition}); await new Promise(requestAnimationFrame))
        if (performance.now() > endMs) throw new Error("timed out");
    })()`);
  const note = "document.querySelector('.page-note')?.textContent";
  const firstRow = "document.querySelector('.grid-body [role=row]')?.textContent";
  const time = async (name: string, step: () => Promise<unknown>): Promise<void> => {
    const started = performance.now();
    await step();
    print(`${name}: ${(performance.now() - started).toFixed(0)} ms`);
  };
  const open = async (): Promise<void> => {
    await page.goto(url, { waitUntil: "commit" });
    await until(firstRow);
  };
  await time(`first page of ${pods} pods, nothing cached in the browser or the dashboard`, open);
  const scripts = "performance.getEntriesByType('resource').filter(({ name }) => name.endsWith('.js'))";
  print(
    `compressed script: ${(await page.evaluate<number>(`${scripts}.reduce((sum, one) => sum + one.encodedBodySize, 0) / 1000`)).toFixed(0)} KB`,
  );
  await time("the remaining rows, in the background", () => until(`${note} === "${pods.toLocaleString("en")}"`));
  print(`received until then: ${(received.bytes / 1000).toFixed(0)} KB`);
  await page.goto("about:blank");
  await time("first page again", open);

  const frames = await page.evaluate<number[]>(`(async () => {
    const [grid, times] = [document.querySelector(".grid"), []];
    for (let frame = 0; frame <= ${scrolledFrames}; frame++) {
      times.push(await new Promise(requestAnimationFrame));
      grid.scrollTop += 120;
    }
    return times.slice(1).map((ms, index) => ms - times[index]).sort((a, b) => a - b);
  })()`);
  const [median, slow] = [0.5, 0.95].map((share) => frames[Math.floor(share * frames.length)]?.toFixed(0));
  print(`scrolling 120 px a frame: ${median} ms a frame at the median, ${slow} ms at the 95th percentile`);
  await time("jump to the last row", async () => {
    await page.evaluate("document.querySelector('.grid').scrollTop = 1e9");
    await until(`document.querySelector('[aria-rowindex="${pods + 1}"]') !== null`);
  });
  const before = await page.evaluate<string>(firstRow);
  await time("sort by node", async () => {
    await page.evaluate(
      "[...document.querySelectorAll('.grid-head button')].find((one) => one.textContent === 'Node').click()",
    );
    await until(`${firstRow} !== ${JSON.stringify(before)}`);
  });
  await time("filter by a label", async () => {
    await page.getByLabel("Filter").fill("app=app-7");
    await until(`${note}.includes(" of ")`);
  });
  print(`most rows in one message: ${received.rowsMax}; rows in the page: ${await page.getByRole("row").count()}`);
}

async function writePods(storeUrl: string, count: number): Promise<void> {
  const world = { rpcClient: createGrpcClient(), clock: createNodeClock(), telemetry: silentTelemetry };
  const store = createEtcdClient({ ...world, endpoints: [storeUrl], tls: undefined });
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < count) {
      const pod = podOf(next++);
      await store.create(`/registry/pods/${pod.metadata.namespace}/${pod.metadata.name}`, utf8(JSON.stringify(pod)));
    }
  };
  await Promise.all(Array.from({ length: writers }, write)).finally(() => store.close());
}

function podOf(
  index: number,
): { readonly metadata: Record<string, unknown> & Record<"namespace" | "name", string> } & Record<string, unknown> {
  const prng = createPrng(`pod ${index}`);
  const app = `app-${prng.below(2_000)}`;
  const isReady = prng.below(100) > 0;
  const creationTimestamp = new Date(Date.now() - prng.below(86_400) * 1_000).toISOString().replace(/\.\d+/, "");
  const state = isReady ? { running: { startedAt: creationTimestamp } } : { waiting: { reason: "CrashLoopBackOff" } };
  const container = { name: "app", image: `registry.example/${app}:${prng.below(50)}` };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      namespace: `team-${prng.below(50)}`,
      name: `${app}-${index.toString(36)}`,
      uid: `uid-${index}`,
      creationTimestamp,
      labels: { app },
    },
    spec: {
      nodeName: `node-${prng.below(5_000)}`,
      containers: [{ ...container, resources: { requests: { cpu: "100m", memory: "64Mi" } } }],
    },
    status: {
      phase: "Running",
      conditions: [{ type: "Ready", status: isReady ? "True" : "False" }],
      containerStatuses: [{ ...container, ready: isReady, restartCount: isReady ? 0 : prng.below(40), state }],
    },
  };
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
