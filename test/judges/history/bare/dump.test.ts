// Tests `keelson why --from` on the layouts of kubectl, Troubleshoot, Rancher and must-gather, and on damaged dumps.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import type { StoredObject } from "@keelson/history";
import type { Report } from "@keelson/why/examine";
import { afterAll, expect, test } from "vitest";
import { stringify } from "yaml";
import { askDump } from "../../../../services/cli/src/why/dump/ask-dump.ts";
import { runWhy } from "./bare-cluster.ts";
import { application, crashing, lackingKey, minutesAgo, stored, surroundings } from "./objects.ts";

const root = mkdtempSync(join(tmpdir(), "keelson-dumps-"));
afterAll(() => rmSync(root, { recursive: true }));

type Files = Readonly<Record<string, string | Uint8Array>>;

function folderOf(files: Files): string {
  const folder = mkdtempSync(join(root, "dump"));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return folder;
}

const fileOf = (content: string | Uint8Array): string => join(folderOf({ dump: content }), "dump");
const reportOf = async (path: string, ...args: string[]): Promise<Report> =>
  JSON.parse((await runWhy(["--from", path, "--json", ...args])).out);
const objects: readonly StoredObject[] = [...surroundings(), ...crashing("worker")];
const listOf = (some = objects) => ({ apiVersion: "v1", items: some.map(({ object }) => object), kind: "List" });
const yaml = (value: unknown): string => stringify(value, { indentSeq: false, aliasDuplicateObjects: false });
const line = 'fatal: invalid value "four" for WORKERS';
const marked = (pod: string, text: string): string =>
  ["START", "END"].map((word) => `==== ${word} logs for container app of pod shop/${pod} ====\n`).join(text);

/** A file for each resource, with a list as the API returns it. */
function listsAt(
  pathOf: (resource: string) => string,
  format: (list: { items: unknown }) => string,
): Record<string, string> {
  return Object.fromEntries(
    [...Map.groupBy(objects, ({ ref }) => ref.resource)].map(([resource, own]) => {
      const { apiVersion, kind } = (own[0]?.object ?? {}) as Record<string, string>;
      const items = own.map(({ object }) => ({ ...object, apiVersion: undefined, kind: undefined }));
      const list = { apiVersion, kind: `${kind}List`, items };
      return [pathOf(resource), format(list)];
    }),
  );
}

const ofKubectl = {
  ...listsAt(
    (one) => `shop/${one}.json`,
    (list) => `${JSON.stringify(list, null, 4)}\n`,
  ),
  "shop/worker-r2-a/logs.txt": marked("worker-r2-a", line),
};

/** A value as Go printed kubectl's internal types. */
function internalOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(internalOf);
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value).flatMap(([key, inner]): [string, unknown][] =>
    key === "metadata"
      ? Object.entries(inner as object)
      : [[key.replace(/^./, (first) => first.toUpperCase()), key === "selector" ? inner : internalOf(inner)]],
  );
  return Object.fromEntries(fields);
}

const tarOf = (files: Files): Buffer => execFileSync("tar", ["-cf", "-", "-C", folderOf(files), "."]);

test.for<readonly [string, () => string]>([
  ["cluster-info dump in a folder", () => folderOf(ofKubectl)],
  ["its standard output", () => fileOf(Object.values(ofKubectl).join(""))],
  [
    "the same from PowerShell",
    () => fileOf(Buffer.from(`\uFEFF${Object.values(ofKubectl).join("").replaceAll("\n", "\r\n")}`, "utf16le")),
  ],
  [
    "with kubectl's closing line",
    () => fileOf(`${marked("worker-r2-a", line)}${JSON.stringify(listOf())}\nCluster info dumped to standard output\n`),
  ],
  [
    "an old kubectl's internal types",
    () => {
      const lists = [...Map.groupBy(objects, ({ ref }) => ref.resource)].map(([resource, own]) => ({
        selfLink: `/api/v1/namespaces/shop/${resource}`,
        Items: own.map(({ object }) => internalOf({ ...object, apiVersion: undefined, kind: undefined })),
      }));
      return fileOf(`${lists.map((list) => JSON.stringify(list)).join("\n")}\n${marked("worker-r2-a", line)}`);
    },
  ],
  [
    "the workloads of the group extensions",
    () => fileOf(Object.values(ofKubectl).join("").replaceAll("apps/v1", "extensions/v1beta1")),
  ],
  [
    "istioctl's bug report",
    () =>
      folderOf({
        "cluster/k8s-resources": yaml(listOf()),
        "cluster/events": "NAMESPACE   LAST SEEN\n",
        "proxies/shop/worker-r2-a/app.log": line,
      }),
  ],
  ["a compressed archive", () => fileOf(gzipSync(tarOf(ofKubectl)))],
  [
    "Troubleshoot's bundle",
    () =>
      folderOf({
        ...listsAt(
          (one) => `cluster-resources/${one}/shop.json`,
          ({ items }) => JSON.stringify(items),
        ),
        "cluster-resources/pods/logs/shop/worker-r2-a/app-previous.log": line,
      }),
  ],
  [
    "Rancher's bundle",
    () => folderOf({ "yamls/namespaced/shop/v1/all.yaml": yaml(listOf()), "logs/shop/worker-r2-a/app.log": line }),
  ],
  [
    "must-gather",
    () =>
      folderOf({
        ...listsAt(
          (one) => `namespaces/shop/core/${one}.yaml`,
          (list) => `---\n${yaml(list)}`,
        ),
        "namespaces/shop/pods/worker-r2-a/app/app/logs/previous.log": line,
      }),
  ],
])("%s gives the cause from its log, and says what it lacks", async ([, make]) => {
  const { problems, unknownTexts } = await reportOf(make());
  expect(problems).toMatchObject([{ object: "deployment/worker", reason: "SettingInvalid", detail: line }]);
  expect(unknownTexts[0]).toMatch(/^the dump lacks .*statefulsets/);
});

test("a dump is judged at its own time, and an object is found without its namespace", async () => {
  const old = yaml(listOf()).replaceAll(/\b\d{4}(?=-\d\d-\d\dT)/g, (year) => String(Number(year) - 4));
  const { out, code } = await runWhy(["deploy/worker", "--from", fileOf(old), "--exit-code"]);
  expect(out).toMatch(/exited with code 1 .*\(for (?:19|20)m\)/);
  expect(code).toBe(2);
});

test("an old error in a log without the kubelet's timestamps is not a present one", async () => {
  const problemsAt = async (minutes: number) => {
    const log = `time="${minutesAgo(minutes)}" FATAL: too many clients\n`.repeat(3);
    const list = JSON.stringify(listOf([...surroundings(), ...application("web")]));
    return (await reportOf(fileOf(`${list}\n${marked("web-r2-a", log)}`))).problems.length;
  };
  expect([await problemsAt(0), await problemsAt(30)]).toEqual([1, 0]);
});

test("an object is missing only if a whole list lacks it, and no value of a Secret is shown", async () => {
  const other = stored("v1 Secret", "other", { data: { key: "aHVudGVyMg==" } });
  const reasonWith = async (secrets: unknown) => {
    const report = await reportOf(
      folderOf({ "all.yaml": yaml(listOf(lackingKey("web"))), "shop/secrets.yaml": yaml(secrets) }),
    );
    expect(JSON.stringify(report)).not.toContain("aHVudGVyMg");
    return report.problems[0]?.reason;
  };
  for (const whole of [listOf([]), listOf([other])]) expect(await reasonWith(whole)).toBe("NotFound");
  for (const part of [
    other.object,
    { ...listOf([other]), metadata: { continue: "x" } },
    { ...listOf([other]), kind: undefined },
  ])
    expect(await reasonWith(part)).toBe("NotStarted");
});

test("manifests beside a dump are not known, and neither fail nor hide what the cluster has", async () => {
  const manifestsOf = (some: readonly StoredObject[]): string =>
    yaml({
      ...listOf([]),
      items: some.map(({ ref, object }) => ({
        ...object,
        metadata: { name: ref.name, namespace: "shop" },
        status: {},
      })),
    });
  const unapplied = manifestsOf([...application("web"), stored("v1 PersistentVolumeClaim", "data")]);
  const services = manifestsOf(application("other").slice(-1));
  for (const dump of [{}, { "dump.yaml": yaml(listOf([...surroundings(), ...application("web")])) }]) {
    const { health, unknownTexts } = await reportOf(folderOf({ "app.yaml": unapplied, "b.yaml": services, ...dump }));
    expect(health).toBe("unknown");
    expect(unknownTexts.join()).toMatch(/a manifest without a status in \S*app.yaml and 6 more/);
  }
  const shadowed = await reportOf(folderOf({ "a.yaml": manifestsOf(crashing("worker")), "b.yaml": yaml(listOf()) }));
  expect(shadowed.problems).toMatchObject([{ reason: "ContainerExited", owner: { resource: "deployments" } }]);
});

test("a YAML sequence is a list", async () => {
  expect((await reportOf(fileOf(yaml(listOf().items)))).health).toBe("problems");
});

test("what a kubelet writes in place of a log is no log", async () => {
  const list = JSON.stringify(listOf([...surroundings(), ...application("web")]));
  const log = marked("web-r2-a", "unable to retrieve container logs for containerd://4f1c");
  expect((await reportOf(fileOf(`${list}\n${log}`))).unknownTexts.join()).toContain("the logs of pod/web-r2-a");
});

test("excerpts without a name are judged if they have a status", async () => {
  const excerpt = (fields: object): string => yaml({ apiVersion: "example.com/v1", kind: "Widget", ...fields });
  const excerpts = [{ spec: {} }, { status: { phase: "Failed" } }, { status: { phase: "Running" } }].map(excerpt);
  const { problems, checked } = await reportOf(fileOf(excerpts.join("---\n")));
  expect(problems).toMatchObject([{ object: "widgets.example.com/unnamed-1" }]);
  expect(checked).toMatchObject([{ count: 2 }]);
});

test("parts of a failing object that failed together are one problem, which quotes each", async () => {
  const type = { apiVersion: "example.com/v1", kind: "Widget" };
  const ownerReferences = [{ ...type, name: "whole", uid: "whole", controller: true }];
  const widget = (name: string, status: string, minutes: number) => ({
    ...type,
    metadata: { name, uid: name, ownerReferences: name === "whole" ? [] : ownerReferences },
    status: { conditions: [{ type: "Ready", status, message: `no ${name}`, lastTransitionTime: minutesAgo(minutes) }] },
  });
  const answerTo = async (readiness: string, minutes: number): Promise<string> => {
    const items = [widget("whole", readiness, 10), widget("disk", "False", 20), widget("link", "False", minutes)];
    return (await runWhy(["--from", fileOf(yaml({ ...listOf([]), items }))])).out;
  };
  expect(await answerTo("False", 22)).toMatch(/^1 problem.*no disk.*no link/s);
  expect(await answerTo("False", 40)).toMatch(/^2 problems/);
  expect(await answerTo("True", 22)).toMatch(/^2 problems/);
});

test("a damaged file is named, and a link out of the dump is not followed", async () => {
  const folder = folderOf({ "nodes.yaml": yaml(listOf(surroundings())), "pods.json": '{"items": [' });
  symlinkSync(folderOf(ofKubectl), join(folder, "elsewhere"));
  const { health, unknownTexts } = await reportOf(folder);
  expect(health).toBe("unknown");
  expect(unknownTexts.join()).toContain("pods.json could not be read");
});

test("a member's name is never written to", async () => {
  const path = join(folderOf({ "all.yaml": yaml(listOf()) }), "all.yaml");
  const archive = fileOf(execFileSync("tar", ["-cPf", "-", path]));
  writeFileSync(path, "mine");
  expect((await reportOf(archive)).health).toBe("problems");
  expect(readFileSync(path, "utf8")).toBe("mine");
});

test("the limit of the size holds after decompression, and for a folder", async () => {
  const large = Buffer.alloc(2 ** 21, " ");
  for (const path of [fileOf(gzipSync(large)), folderOf({ "large.json": large })])
    await expect(askDump(path, { namespace: "" }, { readsLogs: true, bytesMax: 2 ** 20 })).rejects.toThrow(
      "more than 1 MiB",
    );
});

test.for<readonly [string, () => readonly string[]]>([
  ["no such file", () => [join(root, "none")]],
  ["no Kubernetes objects", () => [fileOf("")]],
  ["tar archive is incomplete", () => [fileOf(tarOf(ofKubectl).subarray(0, 1_700))]],
  ["unexpected end of file", () => [fileOf(gzipSync(tarOf(ofKubectl)).subarray(0, 300))]],
  ["the dump has no deploy/web", () => [folderOf(ofKubectl), "deploy/web"]],
  ["no object in the namespace shpo", () => [folderOf(ofKubectl), "-n", "shpo"]],
  ["cannot be combined with --context", () => [root, "--context", "prod"]],
  ["no history", () => [root, "deploy/worker", "image"]],
])("it is an error: %s", async ([words, args]) => {
  await expect(runWhy(["--from", ...args()])).rejects.toThrow(words);
});

test("a dump whose objects do not fit in the heap is rejected, and does not crash", { timeout: 120_000 }, () => {
  const items = Array.from({ length: 4_000 }, (_, index) =>
    stored("v1 ConfigMap", `c${index}`, { data: { text: "x".repeat(16_000) } }),
  );
  const main = join(import.meta.dirname, "../../../../services/cli/src/main.ts");
  const words = ["--max-old-space-size=64", main, "why", "--from", fileOf(JSON.stringify(listOf(items)))];
  const { status, stderr } = spawnSync(process.execPath, words, { encoding: "utf8" });
  expect([status, stderr]).toEqual([1, expect.stringContaining("need more memory than this process has")]);
});
