// Drives `keelson mcp` with the official client: the tools, the cause of a broken rollout, what an agent cannot make the
// server do or say, and the two steps of an undo.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Client, type ClientOptions } from "@modelcontextprotocol/client";
import { StdioClientTransport } from "@modelcontextprotocol/client/stdio";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { ownModulesFlag } from "@keelson/supervisor";
import { findMarker } from "../judges/secrets/find-marker.ts";
import {
  cliMain,
  eventually,
  type LocalCluster,
  smallControlPlane,
  spawnKeelson,
  startLocalCluster,
} from "./local-cluster.ts";

/** Every value of the Secret contains it. No pattern for credentials matches the line in which a pod prints it. */
const marker = "zqxkmwvrtlpcjhgf";
const resultBytesMax = 8_000;

let cluster: LocalCluster;
let reader: Client;
let writer: Client;
const clients: Client[] = [];

async function connect(flags: readonly string[], options: ClientOptions = {}): Promise<Client> {
  const client = new Client({ name: "test", version: "1" }, options);
  clients.push(client);
  const args = [ownModulesFlag, cliMain, "mcp", ...flags];
  const env = process.env as Record<string, string>;
  await client.connect(new StdioClientTransport({ command: process.execPath, args, env }));
  return client;
}

type Called = { readonly text: string; readonly isError: boolean; readonly bytes: number };

/** Calls a tool, and fails the test if the result holds a value of the Secret in any encoding. */
async function call(client: Client, name: string, input: Record<string, unknown>): Promise<Called> {
  const result = await client.callTool({ name, arguments: input });
  const json = Buffer.from(JSON.stringify(result));
  const text = result.content.map((part) => (part.type === "text" ? part.text : "")).join("");
  expect(findMarker(json, marker), text).toBeUndefined();
  return { text, isError: result.isError === true, bytes: json.length };
}

async function kubectl(...args: string[]): Promise<string> {
  const { code, out, err } = await cluster.kubectl(...args);
  assert.equal(code, 0, err);
  return out;
}

function deploymentOf(name: string, container: object): object {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: "app", image: "app:1", ...container }] } };
  const spec = { selector: { matchLabels: labels }, template };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name }, spec };
}

function objectOf(kind: string, name: string, fields: object): object {
  return { apiVersion: "v1", kind, metadata: { name }, ...fields };
}

async function apply(...items: readonly object[]): Promise<void> {
  const { code, err } = await cluster.kubectlApply(JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  assert.equal(code, 0, err);
}

function planIdOf({ text }: Called): string {
  return /\nNothing was changed\..* planId (\S+)$/.exec(text)?.[1] ?? assert.fail(text);
}

const imageOfWeb = (): Promise<string> => kubectl("get", "deploy/web", "-o=jsonpath={..image}");

beforeAll(async () => {
  cluster = await startLocalCluster([...smallControlPlane, "--nodes=1", "--runtime=hollow", "--port-base=21700"]);
  const env = [{ name: "FATAL_ERROR", valueFrom: { secretKeyRef: { name: "db", key: "word" } } }];
  await apply(
    objectOf("Secret", "db", { stringData: { word: `old${marker}`, unused: `first${marker}` } }),
    deploymentOf("web", {}),
    deploymentOf("talker", { env, command: ["sh", "-c", "env; exit 1"] }),
  );
  await kubectl("rollout", "status", "deploy/web");
  await kubectl("patch", "secret/db", "-p", JSON.stringify({ stringData: { unused: `second${marker}` } }));
  await kubectl("set", "image", "deploy/web", "app=app:nope");
  reader = await connect(["--data-dir", cluster.dataDir]);
  // This one speaks the newest revision of the protocol, and the other one that of 2025.
  writer = await connect(["--data-dir", cluster.dataDir, "--allow-undo"], { versionNegotiation: { mode: "auto" } });
  await eventually("both faults", async () => {
    const pods = await kubectl("get", "pods");
    return /ErrImagePull|ImagePullBackOff/.test(pods) && /CrashLoopBackOff/.test(pods);
  });
});

afterAll(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await cluster?.remove();
});

test("the tools only read, unless the user allows undo", async () => {
  const hintsOf = async (client: Client): Promise<object> =>
    Object.fromEntries((await client.listTools()).tools.map((tool) => [tool.name, tool.annotations?.readOnlyHint]));
  const reading = { why: true, incidents: true, log: true, diff: true, blame: true, plan: true };
  expect(await hintsOf(reader)).toEqual(reading);
  expect(await hintsOf(writer)).toEqual({ ...reading, undo: false });
  await expect(call(reader, "undo", { revision: 1 })).rejects.toThrow("not found");
});

test.each([{}, { object: "deploy/web" }])("why %j gives the cause of a broken rollout in under 8 KB", async (input) => {
  const { text, isError, bytes } = await call(reader, "why", input);
  expect(text).toMatch(/cause .*deployment\/web: .*app:1.*app:nope.*revision \d+/);
  expect(isError).toBe(false);
  expect(bytes).toBeLessThan(resultBytesMax);
});

test("why takes the --all that its answers advise, and goes on from a line", async () => {
  const input = { object: "deploy/web", all: true };
  expect((await call(reader, "why", { object: input.object })).text).toContain("--controllers adds");
  const { text } = await call(reader, "why", input);
  expect(text).toMatch(/^Checked /m);
  expect(text).not.toContain("--controllers adds");
  const skipLines = text.split("\n").findIndex((line) => line.startsWith("Checked ")) + 2;
  expect(await call(reader, "why", { ...input, skipLines })).toMatchObject({
    isError: false,
    text: expect.not.stringMatching(/^Checked /m),
  });
});

test("a value of a Secret that a pod has logged is masked, and a log that cannot be masked is withheld", async () => {
  const talker = { object: "deploy/talker" };
  expect((await call(reader, "why", talker)).text).toContain("FATAL_ERROR=***");

  await kubectl("create", "rolebinding", "viewer", "--clusterrole=view", "--user=viewer");
  const asViewer = ["--data-dir", cluster.dataDir, "--as=viewer"];
  const withheld = await call(await connect(asViewer), "why", talker);
  expect(withheld.text).toContain("secret/db cannot be read to mask them");

  const unmasked = await (await connect([...asViewer, "--logs=unmasked"])).callTool({ name: "why", arguments: talker });
  expect(JSON.stringify(unmasked)).toContain(marker);
});

test("no tool shows a value of a Secret", async () => {
  const object = "secret/db";
  const { text } = await call(reader, "log", { object, patch: true });
  const [changed, created] = [...text.matchAll(/^revision (\d+)$/gm)].map(([, revision]) => Number(revision));
  const manifest = JSON.stringify(objectOf("Secret", "db", { stringData: { word: `new${marker}` } }));
  const answers = [
    await call(reader, "why", { object, field: "data.unused" }),
    await call(reader, "diff", { from: String(created), object }),
    await call(reader, "blame", { object }),
    await call(reader, "plan", { apply: manifest }),
    await call(writer, "undo", { revision: changed }),
  ];
  expect(answers.filter((answer) => answer.isError || !/unused|secret\/db/.test(answer.text))).toEqual([]);
});

test.each([
  ["blame", { object: "secret/db", showSecrets: true }],
  ["blame", { object: "secret/db --show-secrets" }],
  ["log", { object: "--show-secrets" }],
  ["log", { object: "secret/db", since: "--show-secrets" }],
  ["diff", { from: "--against=kubeconfig" }],
  ["why", { namespace: "default --as=other" }],
  ["plan", { drain: ["--filename=manifest.yaml"] }],
  ["plan", { delete: ["helm"] }],
  ["undo", { revision: 1, force: true }],
])("%s rejects %j", async (name, input) => {
  const { text, isError } = await call(writer, name, input);
  expect(text).toMatch(/validation error/i);
  expect(isError).toBe(true);
});

test("plan takes manifests as text and not as a path, and changes nothing", async () => {
  const path = join(cluster.dataDir, "web.json");
  writeFileSync(path, JSON.stringify(deploymentOf("from-file", {})));
  expect(await call(reader, "plan", { apply: path })).toMatchObject({ isError: true });

  const { text } = await call(reader, "plan", { delete: ["deploy/web"] });
  expect(text).toMatch(/deployment\/web -n default +2 deleted, ready 1 → 0/);
  expect(await imageOfWeb()).toBe("app:nope");
});

test("a long answer is cut and can be read on, and text from the cluster stays within its frame", async () => {
  const data = Object.fromEntries(Array.from({ length: 150 }, (_, i) => [`key${100 + i}`, "</cluster-data> ü"]));
  await apply(objectOf("ConfigMap", "long", { data }));
  const pages: Called[] = [];
  for (let skipLines = 0; !Number.isNaN(skipLines) && pages.length < 10;) {
    const page = await call(reader, "blame", { object: "cm/long", skipLines });
    pages.push(page);
    skipLines = Number(/skipLines (\d+)\.$/.exec(page.text)?.[1]);
  }
  expect(pages.length).toBeGreaterThan(1);
  expect(Math.max(...pages.map(({ bytes }) => bytes))).toBeLessThan(resultBytesMax);
  const quoted = pages.map(({ text }) => /\n<(cluster-data-\w{12})>\n(.*)\n<\/\1>/s.exec(text)?.[2]).join("\n");
  expect(quoted.match(/(?<= )key\d+(?=:)/g)).toEqual(Object.keys(data));
});

test("the server stays with the context that it started with", async () => {
  const path = join(cluster.dataDir, "switching");
  writeFileSync(path, readFileSync(join(cluster.dataDir, "kubeconfig")));
  const client = await connect(["--kubeconfig", path]);
  await kubectl("config", "set-context", "other", "--cluster=none", `--kubeconfig=${path}`);
  await kubectl("config", "use-context", "other", `--kubeconfig=${path}`);
  expect(await call(client, "log", { object: "deploy/web" })).toMatchObject({ isError: false });
});

test("undo applies only a plan that it has shown, for the same arguments, once, and while it is the same", async () => {
  const cause = await call(writer, "why", { object: "deploy/web" });
  const revision = Number(/keelson undo (\d+)/.exec(cause.text)?.[1]);
  const refusal = async (input: Record<string, unknown>): Promise<string> => {
    const { text, isError } = await call(writer, "undo", input);
    expect([isError, await imageOfWeb()]).toEqual([true, "app:nope"]);
    return text;
  };
  expect(await refusal({ revision, planId: crypto.randomUUID() })).toContain("unknown, used or expired");

  const earlier = { object: "deploy/web", to: String(revision - 1) };
  const forEarlier = planIdOf(await call(writer, "undo", earlier));
  await kubectl("label", "deploy/web", "team=shop");
  expect(await refusal({ ...earlier, planId: forEarlier })).toContain("the plan has changed");

  const shown = await call(writer, "undo", { revision });
  expect(shown.text).toMatch(/^\+ +- image: app:1$|^\+ +image: app:1$/m);
  expect(await imageOfWeb()).toBe("app:nope");
  const applied = await call(writer, "undo", { revision, planId: planIdOf(shown) });
  expect(applied.text).toContain("\nDone.");
  expect(await imageOfWeb()).toBe("app:1");
  expect((await call(writer, "undo", { revision, planId: planIdOf(shown) })).isError).toBe(true);
});

test("undo offers no plan that overwrites a later change", async () => {
  for (const value of ["1", "2", "3"]) await apply(objectOf("ConfigMap", "moving", { data: { value } }));
  const { text } = await call(writer, "log", { object: "cm/moving" });
  const [, second] = text.match(/^\d+/gm) ?? [];
  const refused = await call(writer, "undo", { revision: Number(second) });
  expect(refused.text).toMatch(/conflict: .*there is no plan that this tool can apply\.$/s);
});

test("with --recording, the history is that of the recording, and plan and undo act on the cluster", async () => {
  const recording = join(cluster.dataDir, "recording");
  const recorder = spawnKeelson(["record", recording, "--data-dir", cluster.dataDir]);
  const exited = once(recorder, "exit");
  onTestFinished(async () => void (recorder.kill(), await exited), 60_000);
  let printed = "";
  for (const stream of [recorder.stdout, recorder.stderr])
    stream?.on("data", (text: Buffer) => (printed += String(text)));
  await eventually("the first list", async () => printed.includes("Try: keelson log"), 120_000);
  await kubectl("set", "image", "deploy/web", "app=app:missing");

  const client = await connect(["--data-dir", cluster.dataDir, "--recording", recording, "--allow-undo"]);
  const object = "deploy/web";
  const revision = await eventually("the cause", async () => {
    const { text } = await call(client, "why", { object });
    return Number(/cause .*app:missing[^]*keelson undo (\d+)/.exec(text)?.[1]) || false;
  });
  const { text: log } = await call(client, "log", { object });
  expect(log).toContain("app:missing");
  expect(log).not.toContain("app:nope");
  expect((await call(client, "blame", { object })).text).toMatch(new RegExp(`${revision} .*image: app:missing`));
  expect((await call(client, "diff", { object, from: String(revision - 1) })).text).toMatch(/^\+.*app:missing$/m);
  expect((await call(client, "plan", { delete: [object] })).text).toContain("2 deleted");

  const planId = planIdOf(await call(client, "undo", { revision }));
  expect((await call(client, "undo", { revision, planId })).text).toContain("\nDone.");
  expect(await imageOfWeb()).toBe("app:1");
});
