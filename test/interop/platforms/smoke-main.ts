// Uses an installed npm package as a person would, on whatever system runs this file. It imports nothing of the checkout.
//   node smoke-main.ts FOLDER [--no-addons | --external-store]     FOLDER has node_modules/keelson
// With --external-store nothing opens a database, and the client uses a store that runs on 127.0.0.1:12379.
import assert from "node:assert/strict";
import { type ChildProcessWithoutNullStreams, spawn, type SpawnOptionsWithoutStdio } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type * as Client from "@keelson/client";

export type SmokeFlag = "--no-addons" | "--external-store" | "--in-cluster";

const [given = "", ...flags] = process.argv.slice(2);
const has = (flag: SmokeFlag): boolean => flags.includes(flag);
const folder = resolve(given);
const launchers = join(folder, "node_modules/keelson/deploy/bootstrap");
// The space is on purpose.
const scratch = mkdtempSync(join(folder, "smoke test-"));
const isWindows = process.platform === "win32";
/** Emulated processors are slow. */
const limitMs = 15 * 60_000;

const children = new Set<ChildProcessWithoutNullStreams>();
process.once("exit", () => children.forEach((child) => child.kill()));
setTimeout(() => assert.fail("the checks take too long"), limitMs).unref();

function start(args: readonly string[], options: SpawnOptionsWithoutStdio = {}, launcher = "keelson.cjs") {
  const child = spawn(process.execPath, [join(launchers, launcher), ...args], { cwd: scratch, ...options });
  children.add(child);
  let text = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (text += String(chunk)));
  const ended = once(child, "close").then(() => ({ code: child.exitCode, text }));
  const printed = async (pattern: RegExp): Promise<void> => {
    for (; !pattern.test(text); await sleep(100)) assert.equal(child.exitCode, null, text);
  };
  return { child, ended, printed };
}

async function succeeds(args: readonly string[], expected: RegExp): Promise<void> {
  const { code, text } = await start(args).ended;
  assert.equal(code, 0, text);
  assert.match(text, expected);
}

async function check(name: string, run: () => Promise<void>): Promise<void> {
  try {
    await run();
    process.stdout.write(`ok    ${name}\n`);
  } catch (error) {
    process.stdout.write(`FAIL  ${name}: ${String(error)}\n`);
    process.exitCode = 1;
  }
}

async function checkCommands(): Promise<void> {
  await check("help", () => succeeds(["help", "--all"], /store import/));
  if (process.platform !== "linux")
    await check("up says that it needs Linux", async () =>
      assert.match((await start(["up"]).ended).text, /needs Linux/),
    );
  await check("test-cluster run", async () => {
    const { child, ended } = start([
      "test-cluster",
      "run",
      "--",
      process.execPath,
      import.meta.filename,
      folder,
      ...flags,
      "--in-cluster",
    ]);
    for (const stream of [child.stdout, child.stderr]) stream.pipe(process.stdout, { end: false });
    assert.equal((await ended).code, 0);
  });
  if (!has("--no-addons")) await check("keelson/client with keelson-store", useClient);
}

async function checkInCluster(): Promise<void> {
  writeFileSync(join(scratch, "map.yaml"), "apiVersion: v1\r\nkind: ConfigMap\r\nmetadata:\r\n  name: planned\r\n");
  await check("why, with relative paths and a script as credential plug-in", () =>
    succeeds(["why", `--kubeconfig=${writePluginKubeconfig()}`], /No problem/),
  );
  await check("plan -f", () => succeeds(["plan", "-f", "map.yaml"], /planned/));
  await check("mcp", useMcp);
  if (isWindows) await check("no program of the current folder is run", plantProgram);
  if (!has("--no-addons") && !has("--external-store"))
    await check("record, and its recording opened twice", useRecording);
}

function writePluginKubeconfig(): string {
  const original = readFileSync(process.env["KUBECONFIG"] ?? "", "utf8");
  const setting = (name: string): string => new RegExp(`\\b${name}"?: *"?([^\\s",]+)`).exec(original)?.[1] ?? "";
  const home = join(scratch, "kube");
  mkdirSync(home);
  writeFileSync(join(home, "ca.crt"), atob(setting("certificate-authority-data")));
  const credential = JSON.stringify({ status: { token: setting("token") } });
  writeFileSync(join(home, "login.cjs"), `if (process.argv[2] === "a b&c") process.stdout.write('${credential}');`);
  const call = `"${process.execPath}" "${join(home, "login.cjs")}"`;
  if (isWindows) writeFileSync(join(home, "login.cmd"), `@${call} %*\r\n`);
  else writeFileSync(join(home, "login"), `#!/bin/sh\nexec ${call} "$@"\n`, { mode: 0o700 });
  const config = {
    "current-context": "c",
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster: { server: setting("server"), "certificate-authority": "ca.crt" } }],
    users: [{ name: "u", user: { exec: { command: isWindows ? ".\\login" : "./login", args: ["a b&c"] } } }],
  };
  writeFileSync(join(home, "config"), JSON.stringify(config));
  return join(home, "config");
}

async function useMcp(): Promise<void> {
  const { child, ended } = start(["mcp"]);
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const send = (message: object): boolean => child.stdin.write(`${JSON.stringify({ jsonrpc: "2.0", ...message })}\n`);
  const clientInfo = { name: "smoke", version: "1" };
  send({ id: 1, method: "initialize", params: { protocolVersion: "2025-06-18", capabilities: {}, clientInfo } });
  await answers.next();
  send({ method: "notifications/initialized" });
  // This tool starts a process of its own.
  const apply = readFileSync(join(scratch, "map.yaml"), "utf8");
  send({ id: 2, method: "tools/call", params: { name: "plan", arguments: { apply } } });
  const answer = String((await answers.next()).value);
  child.stdin.end();
  assert.match(answer, /planned/);
  assert.doesNotMatch(answer, /"isError":true/);
  assert.equal((await ended).code, 0);
}

async function plantProgram(): Promise<void> {
  copyFileSync(join(process.env["SystemRoot"] ?? "", "System32/hostname.exe"), join(scratch, "kubectl.exe"));
  const { text } = await start(["plan", "-k", "."], { env: { ...process.env, PATH: "." } }).ended;
  assert.match(text, /cannot run kubectl/);
}

async function useRecording(): Promise<void> {
  const recorder = start(["record", "recording"]);
  await recorder.printed(/Try: keelson log/);
  assert.match((await start(["record", "recording"]).ended).text, /in use by another process/);
  recorder.child.kill();
  await recorder.ended;
  for (let opened = 0; opened < 2; opened++)
    await succeeds(["blame", "namespace/default", "--recording=recording"], /name: default/);
}

async function useClient(): Promise<void> {
  const url = "http://127.0.0.1:12379";
  const urls = [
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    "--listen-peer-urls=http://127.0.0.1:12380",
  ];
  const store = has("--external-store")
    ? undefined
    : start(["--data-dir=store", ...urls], {}, "programs/keelson-store.cjs");
  const library = createRequire(join(folder, "program.js")).resolve("keelson/client");
  const { connect } = (await import(pathToFileURL(library).href)) as typeof Client;
  while ((await fetch(`${url}/readyz`).catch(() => undefined))?.ok !== true) {
    if (store !== undefined && store.child.exitCode !== null) assert.fail((await store.ended).text);
    await sleep(200);
  }
  const client = connect({ endpoints: [url] });
  await client.put("greeting", "hello");
  assert.equal((await client.get("greeting"))?.value, "hello");
  client.close();
  store?.child.kill();
  await store?.ended;
}

await (has("--in-cluster") ? checkInCluster() : checkCommands());
process.stdout.write("", () => process.exit());
