// Tests `keelson why` and the dashboard's overview on a cluster without a history, and on a history that begins late.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Report } from "@keelson/why/examine";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { clusterLogsMax } from "../../../../libs/history/why/src/examine/limits.ts";
import { writeExport } from "../../../../services/cli/src/history/export-file.ts";
import { Api } from "../../../../services/dashboard/src/cluster/api.ts";
import { User } from "../../../../services/dashboard/src/cluster/user.ts";
import type { Diagnosis } from "../../../../services/dashboard/src/views/diagnosis.ts";
import { problems } from "../../../../services/dashboard/src/views/problems.ts";
import { type Reply, runWhy, startBareCluster } from "./bare-cluster.ts";
import { application, crashing, lackingKey, minutesAgo, stored, surroundings } from "./objects.ts";

const password = "hunter2hunter2";
const objects = [
  ...surroundings(),
  stored("v1 Secret", "db", { type: "Opaque", data: { user: btoa(password) } }),
  ...lackingKey("web"),
  ...lackingKey("cart"),
  ...crashing("worker"),
  ...application("ledger", { namespace: "bank" }),
  // More than one page.
  ...Array.from({ length: 60 }, (_, index) => stored("v1 ConfigMap", `settings-${index}`)),
];
const cluster = await startBareCluster(objects);
afterAll(() => cluster[Symbol.asyncDispose]());
beforeEach(() => {
  cluster.intercept = () => undefined;
  cluster.requests.length = 0;
});

const reportOf = async (...args: string[]): Promise<Report> => JSON.parse((await cluster.why("--json", ...args)).out);
const json = { "content-type": "application/json" };
const rejection = (status: number, message: string): Reply => ({
  status,
  body: JSON.stringify({ message }),
  headers: json,
});
const answering = (pattern: RegExp, reply: Reply): void => {
  cluster.intercept = (target) => (pattern.test(target) ? reply : undefined);
};

describe("keelson why without a history", () => {
  test.each([[[]], [["-A"]], [["-n", "shop"]]])("%j names each root cause once, with what it breaks", async (args) => {
    const { code, out } = await cluster.why(...args);
    expect(code).toBe(0);
    expect(out).toMatch(/^2 problems in the (?:cluster|namespace shop)\n/);
    expect(out.match(/^\d\. .*secret\/db has no key password/gm)).toHaveLength(1);
    expect(out).toMatch(
      /breaks +deployment\/cart .*\n +deployment\/web [^]* next +kubectl [^]*\nChecked \d deployments/,
    );
  });

  test("it only reads, two lists at a time and page by page, and prints no value of a Secret", async () => {
    const { out } = await cluster.why("--json", "--all");
    expect(out).not.toMatch(new RegExp(`${password}|${btoa(password)}`));
    expect(cluster.requests.filter((request) => !request.startsWith("GET "))).toEqual([]);
    expect(cluster.requests).toContainEqual(expect.stringMatching(/configmaps\?.*continue=/));
    expect(cluster.listsMax).toBe(2);
  });

  test("a healthy object or namespace gets a sentence that says what was checked", async () => {
    expect((await cluster.why("deploy/ledger", "-n", "bank")).out).toMatch(
      /^deployment\/ledger is healthy\.\nChecked .*2 pods/,
    );
    expect((await cluster.why("-n", "bank")).out).toMatch(
      /^No problem in the namespace bank\.\nChecked 1 deployment, 2 pods/,
    );
  });

  test("the answer names its cluster, in the last line or in a field", async () => {
    const { out, err } = await cluster.why("-n", "bank");
    expect([out.split("\n").at(-2), err]).toEqual([expect.stringMatching(`^Cluster: \\S+ \\(${cluster.url}\\)$`), ""]);
    expect(JSON.parse((await cluster.why("--json")).out)).toMatchObject({ cluster: { server: cluster.url } });
  });

  test("--exit-code tells healthy, broken and not known apart", async () => {
    const codeOf = async (...args: string[]) => (await cluster.why("--exit-code", ...args)).code;
    expect([await codeOf("-n", "bank"), await codeOf("-n", "shop"), await codeOf("svc", "web")]).toEqual([0, 2, 2]);
    answering(/\/pods\?/, rejection(403, "no"));
    expect(await codeOf("-n", "bank")).toBe(3);
  });

  test.each([
    ["forbidden", rejection(403, "no"), /you may not read all pods/],
    ["failing", rejection(500, "etcd has no leader"), /pods.*etcd has no leader/],
    ["a proxy's answer", { status: 200, body: '{"login":"required"}' }, /pods.*not a list/],
    ["cut off", { status: 200, body: '{"kind":"PodList","items":[', headers: json }, /pods.*malformed JSON/],
  ])("a list that is %s is not known, and neither an all-clear nor a problem", async (_, reply, words) => {
    answering(/\/pods\?/, reply);
    const { out } = await cluster.why("-n", "bank");
    expect(out).toMatch(/^No problem found in the namespace bank, but not everything is known/);
    expect(out).toMatch(words);
  });

  test("an object that may not be read is not called healthy", async () => {
    answering(/\/deployments\/ledger/, rejection(403, "no"));
    const { code, out } = await cluster.why("deploy/ledger", "-n", "bank", "--exit-code");
    expect(out).toMatch(/Checked nothing of it\.\nNot known: you may not read all deployments/);
    expect(code).toBe(3);
  });

  test("a throttled list is sent again", async () => {
    const replies = [{ ...rejection(429, "later"), headers: { "retry-after": "0.01" } }];
    cluster.intercept = (target) => (target.includes("/pods?") ? replies.pop() : undefined);
    expect(await reportOf("-n", "bank")).toMatchObject({ health: "healthy" });
    expect(replies).toEqual([]);
  });

  test("a user who may read one namespace gets its problems, and is told of the rest", async () => {
    answering(/^\/(?:api\/v1|apis\/[^/]+\/[^/]+)\/(?!namespaces\/shop\/)/, rejection(403, "no"));
    const { out } = await cluster.why();
    expect(out).toMatch(/^2 problems in the namespace shop\n[^]*Not known: other namespaces were not checked/);
    expect(out).toMatch(/Not known: you may not read all .*nodes/);
  });

  test("it quotes the previous run's log as text, and reads none with --no-logs", async () => {
    answering(/\/log\?.*previous=true/, {
      status: 200,
      body: 'starting\r\nfatal: invalid WORKERS "four"\u001b[2J\u202e\r\n',
    });
    const { out } = await cluster.why("deploy/worker");
    expect(out).toContain('fatal: invalid WORKERS "four"');
    expect(out.replaceAll("\n", "")).not.toMatch(/[\p{Cc}\u202e]/u);
    expect(cluster.requests).toContainEqual(expect.stringMatching(/\/log\?.*tailLines=\d+&limitBytes=\d+/));
    cluster.requests.length = 0;
    expect((await cluster.why("deploy/worker", "--no-logs")).out).toContain("Logs were not read.");
    expect(cluster.requests.filter((request) => request.includes("/log?"))).toEqual([]);
  });

  test("a log that cannot be read is not known", async () => {
    answering(/\/log\?/, rejection(403, "no"));
    expect((await cluster.why("deploy/worker")).out).toMatch(
      /Not known: the logs of pod\/worker-.* you may not get pods\/log/,
    );
  });

  test("the next command reaches the same cluster", async () => {
    expect((await cluster.why("deploy/web", "--context", "prod")).out).toMatch(/next +kubectl --context prod /);
  });

  test("the time is the server's", async () => {
    const date = new Date(Date.now() - 3_600_000).toUTCString();
    answering(/^\/api$/, { status: 200, body: '{"kind":"APIVersions"}', headers: { ...json, date } });
    // That answer is also one of a server without aggregated discovery.
    const { atMs, checked } = await reportOf("-n", "bank");
    expect(checked).toContainEqual(expect.objectContaining({ resource: "deployments.apps", count: 1 }));
    expect(Math.round((Date.now() - atMs) / 600_000)).toBe(6);
  });

  test.each([
    [["-n", "shpo"], "namespace/shpo does not exist; did you mean shop?"],
    [["deploy/wbe"], "deployment/wbe does not exist in the namespace shop"],
    [["widget/blue"], 'does not have a resource type "widget"'],
    [["deploy/web", "image"], "keelson record"],
    [["deploy/web", "image", "--exit-code"], "cannot be combined"],
  ])("%j is an error", async (args, words) => {
    await expect(cluster.why(...args)).rejects.toThrow(words);
  });
});

test("a rollout that has just begun is under way, and neither healthy nor a problem", async () => {
  const [deployment] = application("fresh", { namespace: "bank" });
  const metadata = { namespace: "bank", creationTimestamp: minutesAgo(0) };
  const fresh = stored("apps/v1 Deployment", "fresh", { metadata, spec: deployment?.object["spec"] ?? {} });
  await using young = await startBareCluster([...surroundings(), fresh]);
  const { code, out } = await young.why("-n", "bank", "--exit-code");
  expect(out).toMatch(/^Under way: deployment\/fresh /m);
  expect(code).toBe(3);
});

test("a history that begins after the failure says so, and the two ReplicaSets are compared", async () => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-late-"));
  try {
    const file = join(folder, "late.gz");
    const { ref, object } = stored("v1 ConfigMap", "first-change");
    const cause = { actor: "ada", at: Date.now() };
    await writeExport(file, 10, ReadableStream.from([...objects, { revision: 11, ref, object, cause }]));
    const { out } = await runWhy(["deploy/worker", "-n", "shop", "--file", file]);
    expect(out).toMatch(/changed .*WORKERS.*four.*\(inferred\)/);
    expect(out).toMatch(/history .*changes before .* were not seen/);
    expect(out).not.toContain("no suspect");
  } finally {
    rmSync(folder, { recursive: true });
  }
});

describe("the dashboard's overview without a history", () => {
  async function diagnosisIn(namespace: string): Promise<Diagnosis> {
    const none = { ca: undefined, certificate: undefined, key: undefined, token: undefined, namespace: undefined };
    const user = new User(new Api(() => ({ ...none, servers: [cluster.url] })));
    const stop = new AbortController();
    try {
      return await new Promise((resolve, warn) => {
        const emit = async ({ diagnosis }: { diagnosis: Diagnosis | undefined }) => diagnosis && resolve(diagnosis);
        const context = { user, signal: stop.signal, emit, warn, onInput: () => undefined };
        problems(context, { at: undefined, namespace }).catch(warn);
      });
    } finally {
      stop.abort();
      user.close();
    }
  }

  test("has the problems that the command has", async () => {
    const { health, problems: shown } = await diagnosisIn("");
    expect(health).toBe("problems");
    expect(shown.map(({ title }) => title)).toEqual((await reportOf()).problems.map(({ title }) => title));
  });

  test("is an all-clear only if everything could be read", async () => {
    expect(await diagnosisIn("bank")).toMatchObject({ health: "healthy" });
    answering(/\/pods\?/, rejection(403, "no"));
    expect(await diagnosisIn("bank")).toMatchObject({
      health: "unknown",
      unknownTexts: [expect.stringMatching("pods")],
    });
  });
});

describe("keelson why with more workloads than it reads logs", () => {
  const names = Array.from({ length: clusterLogsMax + 6 }, (_, index) => `app-${index}`);
  const logsIn = (requests: readonly string[]): number => requests.filter((one) => one.includes("/log?")).length;

  test("a healthy cluster exits with 0 and names what was skipped, and --all-logs reads the rest", async () => {
    await using large = await startBareCluster([...surroundings(), ...names.flatMap((name) => application(name))]);
    large.intercept = (target) =>
      target.includes("/log?")
        ? { status: 200, body: target.includes("/app-69-") ? "FATAL: too many clients already\n".repeat(3) : "" }
        : undefined;
    const sampled = await large.why("--exit-code");
    expect(sampled.code).toBe(0);
    expect(sampled.out).toMatch(/Skipped the logs of ready pod\/app-\d+-r2-a in shop and 5 more; .*--all-logs/);
    expect(logsIn(large.requests.splice(0))).toBe(clusterLogsMax);

    const whole = await large.why("--exit-code", "--all-logs");
    expect(whole.code).toBe(2);
    expect(whole.out).toMatch(/deployment\/app-69/);
    expect(whole.out).not.toContain("Skipped");
    expect(logsIn(large.requests)).toBe(names.length);
  });

  test("the log of a failing container beyond the limit is not known", async () => {
    await using large = await startBareCluster([...surroundings(), ...names.flatMap((name) => crashing(name))]);
    expect((await large.why()).out).toMatch(/Not known: the logs of pod.* were not read: the limit is 64/);
  });
});
