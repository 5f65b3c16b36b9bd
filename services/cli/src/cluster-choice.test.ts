// Proves that the commands and `keelson/feed` ask kubectl's cluster, name it, and never turn to a forgotten local cluster
// when it is down.
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { follow } from "@keelson/change-feed/library";
import { renderKubeconfig } from "@keelson/pki";
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { findCommand } from "./find-command.ts";
import { clusterLoader, clusterNameOf } from "./history/kubeconfig.ts";
import { Session } from "./mcp/session.ts";

const home = mkdtempSync(join(tmpdir(), "keelson-choice-"));
const homeKubeconfig = join(home, ".kube/config");
const env = { HOME: home };
const unchosen = { dataDir: undefined, kubeconfig: undefined, context: undefined };
const connections = { local: 0, production: 0 };

/** A server that fails every request. */
async function listen(name: keyof typeof connections): Promise<Server> {
  const server = createServer((_request, response) => void response.writeHead(403).end());
  await once(server.on("connection", () => connections[name]++).listen(0, "127.0.0.1"), "listening");
  return server;
}

const servers = { local: await listen("local"), production: await listen("production") };
const localUrl = `https://127.0.0.1:${(servers.local.address() as AddressInfo).port}`;
const productionUrl = `http://127.0.0.1:${(servers.production.address() as AddressInfo).port}`;

function writeKubeconfig(server: string, current = "production"): void {
  const contexts = ["production", "staging"].map((name) => ({ name, context: { cluster: name } }));
  const clusters = [
    { name: "production", cluster: { server } },
    { name: "staging", cluster: { server: localUrl } },
  ];
  writeFileSync(homeKubeconfig, JSON.stringify({ "current-context": current, contexts, clusters }));
}

for (const name of [".keelson", ".kube"]) mkdirSync(join(home, name));
const localKubeconfig = renderKubeconfig({ user: "admin", servers: [localUrl], ca: "CA", token: "t" });
writeFileSync(join(home, ".keelson/kubeconfig"), localKubeconfig);
const startedIn = process.cwd();
process.chdir(home);

beforeEach(() => {
  writeKubeconfig(productionUrl);
  Object.assign(connections, { local: 0, production: 0 });
});

afterAll(() => {
  process.chdir(startedIn);
  for (const server of Object.values(servers)) server.close().closeAllConnections();
  rmSync(home, { recursive: true });
});

test.for([
  "why",
  "why --json",
  "plan delete deployment/web",
  "undo 5 --yes",
  "log",
  "logs",
  "forget secret/db --yes",
  "at 5 get pods",
  "record",
  "feed --no-follow",
])("keelson %s asks production, and names it when it fails", { timeout: 120_000 }, async (line) => {
  const [name = "", ...argv] = line.split(" ");
  let printed = "";
  const print = (text: string): void => void (printed += text);
  const context = { env, out: print, err: print, problem: print, interactive: false, journal: false };
  const command = await findCommand([name]);
  await command?.run(argv, context).catch(() => 1);
  expect(printed).toMatch(new RegExp(`Cluster: production \\(${productionUrl}\\)|"server":"${productionUrl}"`));
  expect(printed).not.toMatch(/No problem in|Harmless/);
  expect(connections.production).toBeGreaterThan(0);
  expect(connections.local).toBe(0);
});

test("keelson/feed asks kubectl's cluster, also in a pod", async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const inPod = { KUBERNETES_SERVICE_HOST: "127.0.0.1", KUBERNETES_SERVICE_PORT: new URL(localUrl).port };
  for (const [name, value] of Object.entries({ ...env, ...inPod, KUBECONFIG: "" })) vi.stubEnv(name, value);
  await expect(follow().next()).rejects.toMatchObject({ status: 403 });
  expect(connections).toEqual({ local: 0, production: 1 });
});

test("the local cluster is used only if it is named, or kubectl has no file", () => {
  const local = { context: "keelson", server: localUrl, dataDir: join(process.cwd(), ".keelson") };
  expect(clusterNameOf({ ...unchosen, dataDir: ".keelson" }, env)).toEqual(local);
  expect(() => clusterNameOf({ ...unchosen, context: "keelson" }, env)).toThrow('"keelson" is not defined');
  expect(() => clusterNameOf(unchosen, { ...env, KUBECONFIG: join(home, "absent") })).toThrow("no kubeconfig at");
  expect(() => clusterNameOf({ ...unchosen, dataDir: ".keelson", kubeconfig: homeKubeconfig }, env)).toThrow("one of");
  writeKubeconfig(productionUrl, "");
  expect(() => clusterNameOf(unchosen, env)).toThrow("current-context is not set");
  rmSync(homeKubeconfig);
  expect(clusterNameOf(unchosen, env)).toEqual(local);
});

test("a name has no password", () => {
  writeKubeconfig("https://ada:hunter2@127.0.0.1:1/a@b");
  expect(clusterNameOf(unchosen, env).server).toBe("https://127.0.0.1:1/a@b");
});

test("a program stays with its cluster when the context is switched, and stops when the file is replaced", async () => {
  const load = clusterLoader(unchosen, env);
  const clusterName = clusterNameOf(unchosen, env);
  const recording = { recording: undefined, "recording-ca-file": undefined };
  const cluster = { context: clusterName.context };
  const session = new Session({ env, cluster, clusterName, recording, logs: "none", allowsUndo: false });
  writeKubeconfig(productionUrl, "staging");
  expect(load().servers).toEqual([productionUrl]);

  writeKubeconfig(localUrl);
  expect(load).toThrow(`now names ${localUrl}`);
  const { logCommand } = await import("./commands/history/log.ts");
  const outcome = await session.run(logCommand, { flags: {}, args: [], signal: new AbortController().signal });
  expect(outcome).toMatchObject({ hasFailed: true, cluster: { server: productionUrl } });
  expect(outcome.err).toContain(`now names ${localUrl}`);
  expect(connections.local).toBe(0);
});
