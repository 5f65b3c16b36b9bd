// Proves on a local cluster that one list of problems is behind status, why, the metrics and the notifications, also without a
// quorum, with a real Alertmanager and a real Prometheus.
import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { parseKubeconfig } from "@keelson/control";
import type { ProblemList } from "@keelson/findings/problems";
import type { IncidentReport } from "@keelson/why/incidents";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Alertmanager, alertmanagerProgram, startAlertmanager } from "../fixtures/alertmanager.ts";
import {
  eventually,
  filesWith,
  keelson,
  type LocalCluster,
  onPath,
  type Ran,
  startLocalCluster,
  temporaryDirectory,
} from "./local-cluster.ts";

const portBase = 25_200;
const prometheusAddress = `127.0.0.1:${portBase + 198}`;
const password = "s3cret-password";
const token = "T0KEN-in-the-path";
const limitMs = 90_000;

type Received = { readonly url: string; readonly authorization: string | undefined; readonly body: string };
type Notice = { readonly id: string; readonly check: string; readonly status: string };

describe.skipIf(!onPath(alertmanagerProgram) || !onPath("prometheus"))("the problems of a local cluster", () => {
  const folder = temporaryDirectory("problems");
  const received: Received[] = [];
  const outputs: string[] = [];
  let isReceiverUp = true;
  // A careless receiver, which repeats the request in its error.
  const receiver = createServer((request, response) => {
    void text(request).then((body) => {
      const { url = "", headers } = request;
      if (isReceiverUp) received.push({ url, authorization: headers.authorization, body });
      response.writeHead(isReceiverUp ? 200 : 503).end(`${url} ${headers.authorization}`);
    });
  });
  let cluster: LocalCluster;
  let alertmanager: Alertmanager;
  let prometheus: ChildProcess | undefined;
  let base = "";

  const run = async (...words: readonly string[]): Promise<Ran> => {
    const ran = await keelson(...words, "--data-dir", cluster.dataDir);
    outputs.push(ran.out, ran.err);
    return ran;
  };
  const json = async <T>(...words: readonly string[]): Promise<T> =>
    JSON.parse((await run(...words, "--json")).out) as T;
  const pings = (): number => received.filter(({ url }) => url.startsWith("/ping")).length;
  const notices = (): readonly Notice[] =>
    received.flatMap(({ body }) => (body === "" ? [] : (JSON.parse(body) as { problems: Notice[] }).problems));
  const alerted = async (): Promise<readonly string[]> =>
    (await alertmanager.alerts()).map(({ labels }) => `${labels["check"]} ${labels["object"] ?? ""}`.trim()).toSorted();
  const fires = (name: string, check?: string): Promise<boolean> =>
    eventually(
      `the rule ${name} to fire`,
      async () => {
        type Alerts = { data: { alerts: { state: string; labels: Record<string, string> }[] } };
        const { data } = (await (await fetch(`http://${prometheusAddress}/api/v1/alerts`)).json()) as Alerts;
        const own = data.alerts.filter(({ labels }) => labels["alertname"] === name && labels["check"] === check);
        return own.length === 1 && own[0]?.state === "firing";
      },
      limitMs,
    );
  const isWell = (): Promise<boolean> =>
    eventually("an all-clear", async () => (await run("status", "--check")).code === 0, limitMs);

  /** The shipped rules, except that they wait for 2 s instead of a minute. */
  async function startPrometheus(): Promise<void> {
    const file = (name: string, content = ""): string => (
      writeFileSync(join(folder, name), content),
      join(folder, name)
    );
    const read = (path: string): string => readFileSync(path, "utf8");
    const { ca, certificate, key } = parseKubeconfig(read(cluster.report.kubeconfig ?? ""), read);
    const config = {
      global: { scrape_interval: "1s", evaluation_interval: "1s" },
      rule_files: [file("rules.yaml", (await keelson("notify", "rules")).out.replaceAll('"1m"', '"2s"'))],
      scrape_configs: [
        {
          job_name: "apiserver",
          scheme: "https",
          tls_config: { ca_file: file("ca", ca), cert_file: file("cert", certificate), key_file: file("key", key) },
          static_configs: [{ targets: cluster.report.apiservers.map((url) => new URL(url).host) }],
        },
      ],
    };
    const flags = [
      `--config.file=${file("config.yaml", JSON.stringify(config))}`,
      `--storage.tsdb.path=${folder}/data`,
    ];
    prometheus = spawn("prometheus", [...flags, `--web.listen-address=${prometheusAddress}`], { stdio: "ignore" });
  }

  beforeAll(async () => {
    await new Promise<void>((resolve) => receiver.listen(0, "127.0.0.1", resolve));
    base = `http://ops:${password}@127.0.0.1:${(receiver.address() as AddressInfo).port}`;
    alertmanager = await startAlertmanager(`127.0.0.1:${portBase + 199}`);
    const small = ["--nats-servers=0", "--apiservers=2", "--schedulers=1", "--controller-managers=1", "--nodes=2"];
    cluster = await startLocalCluster([`--port-base=${portBase}`, "--runtime=hollow", "--disable=metrics", ...small]);
    await startPrometheus();
  }, 300_000);

  afterAll(async () => {
    prometheus?.kill("SIGKILL");
    receiver.close();
    await Promise.all([cluster?.remove(), alertmanager?.stop()]);
    rmSync(folder, { recursive: true, force: true });
  });

  test("a healthy cluster has none, pings the dead man's switch, and sends a test", async () => {
    await isWell();
    expect((await run("notify", "test")).err).toContain("no notifications are set");
    const urlFile = join(folder, "url");
    writeFileSync(urlFile, `\u{FEFF}${base}/hook/${token}\r\n`);
    const set = await run(
      "notify",
      "--webhook",
      `@${urlFile}`,
      "--heartbeat",
      `${base}/ping/${token}`,
      "--heartbeat-every=1s",
    );
    expect(set.code, set.err).toBe(0);
    await eventually("two pings", async () => pings() >= 2);
    expect((await run("notify", "test")).code).toBe(0);
    expect(received.find(({ body }) => body !== "")).toMatchObject({
      url: `/hook/${token}`,
      authorization: `Basic ${btoa(`ops:${password}`)}`,
    });
    expect(notices()).toMatchObject([{ check: "Test", status: "firing" }]);
  }, 120_000);

  test("a stopped member is in every reader of the list, and reaches a receiver that was down", async () => {
    isReceiverUp = false;
    expect(await run("notify", "test")).toMatchObject({ code: 1, err: expect.stringContaining("status 503") });
    await run("stop", "store-3");
    await Promise.all([fires("KeelsonProblem", "MemberDown"), fires("KeelsonProblem", "QuorumAtRisk")]);
    const { problems } = await json<ProblemList>("status");
    expect(problems.map(({ check, object }) => `${check} ${object}`)).toEqual(["MemberDown store-3", "QuorumAtRisk "]);
    expect((await run("status", "--check")).code).toBe(2);
    const why = await run("why", "--exit-code");
    expect(why).toMatchObject({ code: 2, out: expect.stringContaining("tolerates no further failure") });
    const pingsBefore = pings();
    isReceiverUp = true;
    await eventually("the notification", async () => notices().length >= 3, limitMs);
    expect(notices().slice(1)).toEqual(problems.map(({ id }) => expect.objectContaining({ id, status: "firing" })));
    expect(pings()).toBe(pingsBefore);
  }, 180_000);

  test("without a quorum Alertmanager is told, and afterwards it is all one incident", async () => {
    await run("notify", "--alertmanager", alertmanager.url);
    await run("stop", "store-2");
    await eventually("the alert", async () => (await alerted()).includes("Quorum"), limitMs);
    expect(await alerted()).toEqual(["MemberDown store-3", "Quorum", "QuorumAtRisk"]);
    await fires("KeelsonProblem", "Quorum");
    expect((await run("why")).out).toContain("the store has no quorum");
    expect((await run("incidents")).out).toMatch(/to now {2}the store has no quorum/);
    await Promise.all([run("start", "store-2"), run("start", "store-3")]);
    await isWell();
    await eventually("the alerts to end", async () => (await alerted()).length === 0, limitMs);
    const { incidents } = await json<{ incidents: IncidentReport[] }>("incidents", "--since=12h");
    expect(incidents).toMatchObject([
      { title: expect.stringContaining("no quorum"), endMs: expect.any(Number), unknown: [] },
    ]);
  }, 240_000);

  test("on the morning after, why names the incident of a workload and the volume that it has lost", async () => {
    const labels = { app: "db" };
    const container = { name: "db", image: "db", volumeMounts: [{ name: "data", mountPath: "/data" }] };
    const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
    const spec = {
      serviceName: "db",
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
    };
    await cluster.kubectlApply(
      JSON.stringify({ apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "db" }, spec }),
    );
    const rollout = ["rollout", "status", "statefulset/db", "--timeout=60s"];
    expect((await cluster.kubectl(...rollout)).code).toBe(0);
    const node = (await cluster.kubectl("get", "pod/db-0", "--output=jsonpath={.spec.nodeName}")).out;
    await eventually("the pod to have run for a while", async () => {
      const since = await cluster.kubectl("get", "pod/db-0", "--output=jsonpath={.status.startTime}");
      return Date.now() - Date.parse(since.out) > 5_000;
    });
    expect((await run("node", "destroy", node)).code).toBe(0);
    await eventually("the alert", async () => (await alerted()).includes(`MachineDown ${node}`), limitMs);
    await cluster.kubectl("delete", "--wait=false", `node/${node}`, "pvc/data-db-0");
    await cluster.kubectl("delete", "--force", "pod/db-0");
    await eventually(
      "a new pod",
      async () => (await cluster.kubectl("wait", "--for=condition=Ready", "pod/db-0")).code === 0,
    );
    await run("node", "start", node);
    await isWell();

    expect((await run("why")).out).toContain("2 incidents in the last 24 hours");
    const why = (await run("why", "statefulset/db")).out;
    expect(why).toContain(`the node ${node} is off`);
    expect(why).toMatch(/statefulset\/db -n default had no ready pod for \d+s\n/);
    expect(why).toContain(`data-db-0 -n default were on the disk of ${node}, and are lost`);
    const incidents = (await run("incidents")).out;
    expect(incidents).toMatch(/did +\S+ statefulset\/db: create .*Pod db-0/);
    expect(incidents).toContain("Restore the data of persistentvolumeclaim/data-db-0");
  }, 240_000);

  test("the credentials are in no output, log or object", async () => {
    await run("notify", "--webhok", `${base}/hook/${token}`);
    await run("notify", "--webhook", `${base}/hook/${token} x`);
    await run("notify", "--webhook", `http://ops:${password}@127.0.0.1:${portBase + 197}/${token}`);
    expect(await run("notify", "test")).toMatchObject({ code: 1, err: expect.stringContaining("cannot be reached") });
    await run("notify");
    for (const secret of [password, token]) {
      expect(outputs.join("\n")).not.toContain(secret);
      expect((await filesWith(secret, cluster.dataDir)).trim()).toMatch(/^[^\n]*notifications\.json$/);
    }
    await run("notify", "--off");
  }, 120_000);

  test("the other rules fire when the list is not known, and when no API server answers", async () => {
    // The API servers then find no supervisor.
    const socket = join(cluster.dataDir, "run/control.sock");
    renameSync(socket, `${socket}.away`);
    await fires("KeelsonProblemsUnknown").finally(() => renameSync(`${socket}.away`, socket));
    await Promise.all([run("stop", "apiserver-1"), run("stop", "apiserver-2")]);
    expect(await fires("KeelsonMetricsAbsent")).toBe(true);
  }, 240_000);
});
