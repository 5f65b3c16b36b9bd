// Proves with real processes that `keelson forget` leaves a value in no file of a local cluster: not in a store member, the
// event log, the log store, a node or the relay. It says "erased" only then.
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join, relative } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { searchFiles } from "../judges/secrets/search-files.ts";
import { eventually, keelson, type LocalCluster, type Ran, startLocalCluster } from "./local-cluster.ts";

/** Random enough that compression cannot shorten them. */
const values = {
  deployment: "Zq7xK2mWv9RtLp4cB5nY",
  statefulSet: "Hb3nY8dQs5GwJf6uK1xC",
  custom: "Tk9eA4rXc7VmNz2pF8wD",
  pod: "Lw6gP1yUj8EsDo3hM2qS",
} as const;

let cluster: LocalCluster;

const run = (...words: string[]): Promise<Ran> => keelson(...words, "--data-dir", cluster.dataDir);

async function succeed(running: Promise<Ran>): Promise<string> {
  const { code, out, err } = await running;
  assert.equal(code, 0, out + err);
  return out;
}

const kubectl = (...words: string[]): Promise<string> => succeed(cluster.kubectl(...words));

const filesWith = (value: string): readonly string[] =>
  searchFiles([cluster.dataDir], [value]).map(({ path }) => relative(cluster.dataDir, path));

function workload(kind: string, name: string, value: string): object {
  const container = {
    name: "app",
    image: "app",
    env: [{ name: "PASSWORD", value }],
    command: ["sh", "-c", "env; sleep 3600"],
  };
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers: [container] } };
  return { apiVersion: "apps/v1", kind, metadata: { name }, spec: { selector: { matchLabels: labels }, template } };
}

const definition = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "databases.example.com" },
  spec: {
    group: "example.com",
    scope: "Namespaced",
    names: { plural: "databases", kind: "Database" },
    versions: [
      {
        ...{ name: "v1", served: true, storage: true },
        schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
      },
    ],
  },
};

const apply = (...items: object[]): Promise<string> =>
  succeed(cluster.kubectlApply(JSON.stringify({ apiVersion: "v1", kind: "List", items })));

async function untilLogged(value: string): Promise<void> {
  await eventually("the stored log", async () => (await run("logs", "--grep", value)).out.includes(value), 60_000);
}

beforeAll(async () => {
  const flags = ["--store-members=3", "--nats-servers=3", "--apiservers=1", "--nodes=1", "--runtime=hollow"];
  cluster = await startLocalCluster([...flags, "--port-base=24000"]);
  await apply(
    definition,
    workload("Deployment", "web", values.deployment),
    workload("StatefulSet", "db", values.statefulSet),
  );
  await kubectl("wait", "--for=condition=Established", "crd/databases.example.com");
  await succeed(run("relay", "up", "--kinds", "deployments"));
  await apply({
    apiVersion: "example.com/v1",
    kind: "Database",
    metadata: { name: "shop" },
    spec: { password: values.custom },
  });
  await kubectl("create", "configmap", "notes", `--from-literal=url=db://app:${values.deployment}@db`);
  for (const value of [values.deployment, values.statefulSet]) await untilLogged(value);

  await kubectl("set", "env", "deploy/web", "statefulset/db", "PASSWORD-");
  await kubectl("patch", "database/shop", "--type=merge", "-p", '{"spec":{"password":"another"}}');
  for (const name of ["deploy/web", "statefulset/db"]) await kubectl("rollout", "status", name);
  await eventually(
    "the end of the first pods",
    async () => !(await kubectl("get", "pods", "-o=json")).includes("PASSWORD"),
  );
  const { header } = JSON.parse(await succeed(cluster.etcdctl("get", "/none", "-w=json"))) as {
    header: { revision: number };
  };
  await succeed(cluster.etcdctl("compact", "--physical", String(header.revision)));
}, 400_000);

afterAll(() => cluster?.remove(), 120_000);

test("it asks first, and without an answer changes nothing", async () => {
  const { code, err } = await run("forget", "deploy/web");
  expect(code).toBe(1);
  expect(err).toMatch(
    /earlier versions of deployment\/web[^]*2 replicasets[^]*logs of 2 pods[^]*replicaset\/web-[^]*not confirmed/,
  );
  expect(await kubectl("get", "replicasets", "-o=json")).toContain(values.deployment);
});

test(
  "a workload's earlier value is in no file afterwards, once a stopped member has returned",
  { timeout: 240_000 },
  async () => {
    const isArchived = (member: string): boolean =>
      filesWith(values.deployment).some((path) => path.startsWith(`data/${member}/archive/`) && path.endsWith(".seg"));
    await eventually("the archives", async () => ["store-1", "store-3"].every(isArchived));
    // A restore leaves the previous store like this.
    cpSync(join(cluster.dataDir, "data/store-1/archive"), join(cluster.dataDir, "data/store-1.before-1"), {
      recursive: true,
    });
    const places = [/store-3\/.*\.seg$/, /store-3\/.*wal/, /nats-\d\/.*\.blk$/, /log-store/, /relay-nats/, /before-1/];
    const before = filesWith(values.deployment);
    expect(
      places.filter((place) => !before.some((path) => place.test(path))),
      before.join("\n"),
    ).toEqual([]);

    await succeed(run("stop", "store-3"));
    const partly = await run("forget", "deploy/web", "--yes");
    expect(partly.code).toBe(1);
    expect(partly.out).toMatch(
      /^NOT yet erased[^]*store member store-3: it does not answer[^]*configmap\/notes -n default: data\.url/,
    );
    await succeed(run("start", "store-3"));

    await kubectl("delete", "configmap", "notes");
    await succeed(run("forget", "configmap/notes", "--yes"));
    expect(filesWith(values.deployment)).toEqual([]);
    expect(await succeed(run("forget", "deploy/web", "--yes"))).toMatch(/^erased:[^]*logs of 2 pods/);
  },
);

test.each([
  ["statefulset/db", values.statefulSet],
  ["database/shop", values.custom],
])("the earlier value of %s is in no file when the command returns", { timeout: 120_000 }, async (object, value) => {
  expect(filesWith(value)).not.toEqual([]);
  await succeed(run("forget", object, "--yes"));
  expect(filesWith(value)).toEqual([]);
});

test("a running pod's log is erased on its node too, and the cluster goes on", { timeout: 120_000 }, async () => {
  // The value is in the log alone, and never in the pod.
  await kubectl("create", "secret", "generic", "word", `--from-literal=WORD=${values.pod}`);
  const container = {
    name: "app",
    image: "app",
    envFrom: [{ secretRef: { name: "word" } }],
    command: ["sh", "-c", "env; sleep 3600"],
  };
  await apply({ apiVersion: "v1", kind: "Pod", metadata: { name: "printer" }, spec: { containers: [container] } });
  await untilLogged(values.pod);
  expect(filesWith(values.pod).some((path) => path.includes("default_printer_"))).toBe(true);
  await succeed(run("forget", "pod/printer", "--yes"));
  expect(filesWith(values.pod)).toEqual([]);
  expect(await kubectl("logs", "printer")).not.toContain(values.pod);

  await kubectl("scale", "deploy/web", "--replicas=2");
  await kubectl("rollout", "status", "deploy/web");
  expect(await succeed(run("log", "deploy/web"))).toMatch(/scaled it from 1 to 2[^]*the earlier contents are erased/);
});
