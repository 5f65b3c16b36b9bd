// Plants markers in a Secret, and proves that no command, output format, file, log or page of the dashboard shows them.
// The commands come from the catalogue and the pages from their links, so new ones are covered unasked.
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { commands } from "../../services/cli/src/catalogue.ts";
import type { Command } from "../../services/cli/src/command.ts";
import { findMarker } from "../judges/secrets/find-marker.ts";
import { invoke, variantsOf } from "../judges/secrets/invocations.ts";
import { chromiumPath, launchBrowser } from "./browser.ts";
import {
  eventually,
  keelson,
  type LocalCluster,
  type Ran,
  smallControlPlane,
  spawnKeelson,
  startLocalCluster,
} from "./local-cluster.ts";

/** Every value of the Secret contains it. */
const marker = "Zq7xK2mWv9RtLp4c";

/** CI leaves out the dashboard, the backup and the variants of each command. The nightly run does all. */
const isShort = process.env["KEELSON_TESTS"] === "all";

/** Commands that can reach the cluster and are not run with generated arguments, and why. */
const notGenerated: readonly (readonly [names: RegExp, reason: string])[] = [
  [/^(kubectl|at|etcdctl|crictl|node shell)$/, "they run another program, which prints what it is asked for"],
  [
    /^(up|down|stop|start|kill|chaos drill|pause|resume|restore|node (start|stop|destroy)|certs (renew|rotate-ca))$/,
    "they interrupt the cluster",
  ],
  [
    /^(store .*|test-cluster .*|fork)$/,
    "they act on other stores; a fork and a saved test cluster hold what export writes",
  ],
  [
    /^(upgrade|reconfigure|image (load|remove|registries)|backup (schedule|continuous))$/,
    "they change settings, and read no objects",
  ],
  [/^(record|dashboard)$/, "they run until they are stopped, so this file starts them itself"],
  [/^relay( up| down)?$/, "a relay publishes the events that feed prints"],
  [/^notify test$/, "it needs a receiver, and reads no objects"],
  [/^mcp$/, "it needs a client, with which mcp.test.ts looks for the same leaks"],
];

let cluster: LocalCluster;
let folder: string;
let revisions: readonly string[];
const children: ChildProcess[] = [];
/** What the long-running commands have printed. */
let printed = "";

function manifest(version: string): string {
  const value = `${version}-${marker}`;
  const metadata = {
    name: "db",
    namespace: "default",
    labels: { copy: value },
    annotations: { url: `db://app:${value}@db` },
  };
  const secret = { apiVersion: "v1", kind: "Secret", metadata, stringData: { password: value, [version]: value } };
  const release = gzipSync(JSON.stringify({ name: "db", version: 1, manifest: JSON.stringify(secret) })).toString(
    "base64",
  );
  const container = {
    name: "app",
    image: "app",
    env: ["password", "missing"].map((key) => ({ name: key, valueFrom: { secretKeyRef: { name: "db", key } } })),
  };
  const labels = { app: "web" };
  return JSON.stringify({
    apiVersion: "v1",
    kind: "List",
    items: [
      secret,
      {
        apiVersion: "v1",
        kind: "Secret",
        type: "helm.sh/release.v1",
        metadata: {
          name: "sh.helm.release.v1.db.v1",
          namespace: "default",
          labels: { owner: "helm", name: "db", version: "1" },
        },
        stringData: { release },
      },
      {
        apiVersion: "apps/v1",
        kind: "Deployment",
        metadata: { name: "web", namespace: "default" },
        spec: {
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: { containers: [container] } },
        },
      },
    ],
  });
}

/** Resolves with the first match of `ready` in its output. */
async function start(words: readonly string[], ready: RegExp): Promise<string> {
  const child = spawnKeelson([...words, "--data-dir", cluster.dataDir]);
  children.push(child);
  let own = "";
  for (const stream of [child.stdout, child.stderr])
    stream?.on("data", (text: Buffer) => ((own += String(text)), (printed += String(text))));
  await eventually(`keelson ${words[0]}`, async () => ready.test(own), 120_000);
  return ready.exec(own)?.[0] ?? "";
}

async function succeed(running: Promise<Ran>): Promise<void> {
  const { code, err } = await running;
  assert.equal(code, 0, err);
}

function leakIn(where: string, contents: string | Buffer): readonly string[] {
  const encoding = findMarker(Buffer.from(contents), marker);
  return encoding === undefined ? [] : [`${where}: ${encoding}`];
}

function leaksInFiles(pattern: string): readonly string[] {
  const files = globSync(pattern).filter((path) => statSync(path).isFile());
  expect(files, pattern).not.toEqual([]);
  return files.flatMap((path) => leakIn(path, readFileSync(path)));
}

beforeAll(async () => {
  cluster = await startLocalCluster([...smallControlPlane, "--nodes=1", "--runtime=hollow"]);
  folder = join(cluster.dataDir, "work");
  mkdirSync(join(folder, "written"), { recursive: true });
  await start(["record", join(folder, "recording")], /Try: keelson log/);
  for (const version of ["first", "second"]) await succeed(cluster.kubectlApply(manifest(version)));
  await succeed(cluster.kubectl("delete", "secret", "db"));
  for (const version of ["third", "fourth"]) await succeed(cluster.kubectlApply(manifest(version)));
  await succeed(cluster.kubectl("run", "plain", "--image=app"));
  writeFileSync(join(folder, "next.json"), manifest("fifth"));
  const log = await keelson("log", "secret/db", "--json", "--data-dir", cluster.dataDir);
  revisions = (JSON.parse(log.out) as { changes: { revision: number }[] }).changes
    .map(({ revision }) => revision)
    .sort((a, b) => a - b)
    .map(String);
  assert.equal(revisions.length, 5);
  await succeed(keelson("backup", join(folder, "backup.db"), "--data-dir", cluster.dataDir));
}, 400_000);

afterAll(async () => {
  for (const child of children.filter(({ exitCode }) => exitCode === null)) {
    child.kill();
    await once(child, "exit");
  }
  await cluster?.remove();
}, 120_000);

test("the search finds the values where a user asks for them", async () => {
  const shown = await keelson("show", revisions[1] ?? "", "--show-secrets", "--data-dir", cluster.dataDir);
  expect(leakIn("show", shown.out)).toHaveLength(1);
});

test.skipIf(isShort || chromiumPath() === undefined)(
  "no page of the dashboard receives a value",
  { timeout: 600_000 },
  async () => {
    const url = await start(["dashboard", "--no-open"], /http:\S+(?=\s)/);
    const browser = await launchBrowser(folder);
    const leaks = new Set<string>();
    try {
      const page = await browser.open("about:blank");
      let heardMs = 0;
      page.on("websocket", (socket) =>
        socket.on("framereceived", ({ payload }) => {
          heardMs = performance.now();
          for (const leak of leakIn(page.url(), payload)) leaks.add(leak);
        }),
      );
      const settle = async (): Promise<void> => {
        const startMs = (heardMs = performance.now());
        while (performance.now() - heardMs < 700 && performance.now() - startMs < 5_000) await page.waitForTimeout(100);
        for (const leak of leakIn(page.url(), await page.content())) leaks.add(leak);
      };
      await page.goto(url);
      await page.getByRole("link", { name: "Changes" }).first().waitFor();
      // A Set is iterated up to its current end, so this visits what the pages link to as well.
      const paths = new Set(["/", "/objects/secrets", ...revisions.map((revision) => `/changes/${revision}`)]);
      for (const path of paths.values().take(60)) {
        await page.evaluate(`history.pushState(null, "", ${JSON.stringify(path)})`);
        await settle();
        const links = await page.evaluate<string[]>(
          `[...document.querySelectorAll("a[href^='/']")].map((link) => link.pathname)`,
        );
        for (const link of links) if (/secrets|\/web\b|^\/[a-z-]+$/.test(link)) paths.add(link);
        const undo = page.getByRole("button", { name: /^Undo/ }).first();
        if (!path.startsWith("/changes/") || !(await undo.isVisible())) continue;
        await undo.click();
        await settle();
        await page.keyboard.press("Escape");
      }
      expect([...paths].filter((path) => path.includes("/default/db")).length).toBeGreaterThan(1);
    } finally {
      await browser.close();
    }
    expect([...leaks]).toEqual([]);
  },
);

/** The flags with which a command reads this cluster, its recording and its backup. */
function sourcesOf({ flags }: Command): readonly (readonly string[])[] {
  const paths = {
    "data-dir": cluster.dataDir,
    recording: join(folder, "recording"),
    backup: join(folder, "backup.db"),
  };
  const sources = Object.entries(paths).flatMap(([name, path]) =>
    Object.hasOwn(flags, name) ? [[`--${name}=${path}`]] : [],
  );
  const hasOnlyKubeconfig = sources.length === 0 && Object.hasOwn(flags, "kubeconfig");
  return hasOnlyKubeconfig ? [[`--kubeconfig=${join(cluster.dataDir, "kubeconfig")}`]] : sources;
}

function argumentLists(): readonly (readonly string[])[] {
  const [created = "", changed = "", deleted = "", createdAgain = "", last = ""] = revisions;
  return [
    [],
    ["secret/db"],
    ["secret/db", "data.password"],
    ["secret/db", "--yes"],
    ["deployment/web"],
    ["pod/plain"],
    [changed],
    [deleted],
    [createdAgain],
    [last],
    [created, last],
    ["secret/db", `--to=${changed}`],
    ["-f", join(folder, "next.json")],
    ["delete", "secret/db"],
    [join(folder, "backup.db")],
    [join(folder, "backup.db"), join(folder, "extracted.db")],
  ];
}

// The others have no flag that leads to a cluster: they act on the machine, or on a test cluster of their own.
const generated = commands
  .filter(({ flags }) => ["data-dir", "kubeconfig", "recording", "backup"].some((name) => Object.hasOwn(flags, name)))
  .filter(({ name }) => !notGenerated.some(([names]) => names.test(name)));
// These change the Secret or its history, so they come last.
const order = ({ name }: Command): number => ["undo", "forget"].indexOf(name);

test.each(generated.toSorted((a, b) => order(a) - order(b)))(
  "keelson $name prints no value",
  { timeout: 900_000 },
  async (command) => {
    const env = { PATH: process.env["PATH"] ?? "", HOME: folder };
    const leaks: string[] = [];
    let runs = 0;
    const run = async (words: readonly string[]): Promise<boolean> => {
      const { hasRun, output } = await invoke(command, words, env);
      leaks.push(...leakIn(words.join(" "), output));
      if (hasRun) runs++;
      return hasRun;
    };
    const before = process.cwd();
    // A backup is the one file that is meant to hold the values.
    process.chdir(command.name === "backup" ? folder : join(folder, "written"));
    try {
      const [cluster = [], ...copies] = sourcesOf(command).slice(0, isShort ? 2 : undefined);
      for (const words of argumentLists()) {
        if ((await run([...words, ...cluster])) && !isShort)
          for (const variant of variantsOf(command)) await run([...words, ...cluster, ...variant]);
        // The copies have revisions of their own.
        if (["", "secret/db"].includes(words.join())) for (const copy of copies) await run([...words, ...copy]);
      }
    } finally {
      process.chdir(before);
    }
    expect(leaks).toEqual([]);
    expect(runs, "no argument list suits this command: add one").toBeGreaterThan(0);
  },
);

test("no file that a command wrote, no log and no output of the recorder has a value", () => {
  expect([
    ...leaksInFiles(join(folder, "written/**")),
    ...leaksInFiles(join(cluster.dataDir, "**/*.log")),
    ...leakIn("record and dashboard", printed),
  ]).toEqual([]);
});

test("forget erases from a recording, and leaves the recorded cluster's logs alone", async () => {
  const { code, out, err } = await keelson("forget", "deploy/web", "--yes", "--recording", join(folder, "recording"));
  expect(code, out + err).toBe(0);
  expect(out).toMatch(/^erased:(?![^]*logs of)[^]*1 pods/);
});
