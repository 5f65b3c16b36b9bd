// Proves that no service invalidates one of V8's protectors once it has started. A protector is an assumption about the whole
// process, such as that no ArrayBuffer was ever detached. Breaking one discards all optimized code that relies on it, which
// stalls a busy service for hundreds of milliseconds.
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findNatsServer } from "@keelson/components";
import { expect, onTestFinished, test, vi } from "vitest";
import { adminKeys, type ApiClient, connect } from "../bench/apiserver/client.ts";
import { repeat } from "../bench/apiserver/repeat.ts";
import { deployment, secret, service, widget, widgetDefinition } from "../bench/interfaces/objects.ts";
import { eventually, keelson, readLog, startLocalCluster, temporaryDirectory } from "./local-cluster.ts";

const core = "/api/v1/namespaces/default";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const widgets = "/apis/example.com/v1/namespaces/default/widgets";
const apps = 20;

async function load(api: ApiClient, dataDir: string) {
  const once = (...request: Parameters<ApiClient["ask"]>) => repeat(1, () => api.ask(...request));
  await once("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", widgetDefinition);
  await repeat(apps, (i) => api.ask("POST", `${core}/services`, service(i)));
  await repeat(apps, (i) => api.ask("POST", `${core}/secrets`, secret(i)));
  await repeat(apps, (i) => api.ask("POST", deployments, deployment(`app-${i}`, 1, 4, 5)));
  await repeat(apps, (i) => api.ask("POST", widgets, widget(i)));
  const large = (i: number) => ({ metadata: { name: `large-${i}` }, data: { text: `${i} `.repeat(200_000) } });
  await repeat(apps, (i) => api.ask("POST", `${core}/configmaps`, large(i)), 4);
  await eventually(
    "the pods",
    async () => {
      const { items } = JSON.parse(String((await api.ask("GET", deployments)).body));
      return items.every(({ status }: { status: { readyReplicas?: number } }) => status.readyReplicas === 5);
    },
    120_000,
  );
  const forms = [
    "application/yaml",
    "application/vnd.kubernetes.protobuf",
    "application/json;as=Table;v=v1;g=meta.k8s.io",
  ];
  for (const accept of forms) await once("GET", `${core}/pods`, undefined, { accept, "accept-encoding": "gzip" });
  for (const path of ["/openapi/v2", "/openapi/v3/api/v1", "/metrics"]) await once("GET", path);
  for (const route of ["changes?", "diagnoses?object=deploy/app-0&"])
    await once("GET", `/apis/history.keelson.io/v1/${route}namespace=default`);
  await once("POST", `${core}/serviceaccounts/default/token`, { spec: {} });
  expect(await keelson("backup", join(dataDir, "cluster.backup"), "--data-dir", dataDir)).toMatchObject({ code: 0 });
  await repeat(apps, (i) => api.ask("DELETE", `${deployments}/app-${i}`));
}

test.skipIf(findNatsServer() === undefined)(
  "services invalidate no protector under load",
  async () => {
    const directory = temporaryDirectory("protectors");
    const tracer = join(directory, "trace.cjs");
    // Only the services print the trace, because the output of `keelson up` is parsed.
    const flag = "--trace-protector-invalidation";
    writeFileSync(tracer, `if (process.env.KEELSON_DATA_DIR) require("node:v8").setFlagsFromString("${flag}");`);
    vi.stubEnv("NODE_OPTIONS", `--require=${tracer}`);
    onTestFinished(() => void vi.unstubAllEnvs());
    const flags = ["--small", "--store-members=3", "--runtime=hollow", "--nodes=3"];
    const cluster = await startLocalCluster(flags, join(directory, "cluster"));
    onTestFinished(() => cluster.remove().then(() => rmSync(directory, { recursive: true })));
    const api = connect(cluster.report.apiservers[0] ?? "", adminKeys(cluster.dataDir));
    onTestFinished(() => api.close());

    await load(api, cluster.dataDir);

    const logs = readdirSync(join(cluster.dataDir, "logs")).map((file) => file.replace(/\.log$/, ""));
    const traces = logs.flatMap((name) => {
      const [starting = "", ...running] = readLog(cluster.dataDir, name).split('"started"');
      const protectorsIn = (text: string) => text.match(/(?<=Invalidating protector cell )\w+/g) ?? [];
      return running.length === 0 ? [] : [{ name, early: protectorsIn(starting), late: protectorsIn(running.join()) }];
    });
    const services = ["store-1", "apiserver-1", "scheduler-1", "controller-manager-1"];
    expect(traces.map(({ name }) => name)).toEqual(expect.arrayContaining(services));
    for (const { name, early, late } of traces) {
      expect(early, `${name} is traced`).toContain("ArrayBufferDetaching");
      expect(late, name).toEqual([]);
    }
  },
  300_000,
);
