// Proves server reflection, and runs the examples of the pages on gRPC clients and on the client library as they are written.
import { spawn, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { reflectionpb } from "@keelson/wire/reflection";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { repository } from "../static/docs/documents.ts";
import { onPath, runCommand } from "./local-cluster.ts";
import { StoreProcesses } from "./store-processes.ts";

/** Debian's modules are for Debian's Python, which need not be the first on the PATH. */
const python = ["python3", "/usr/bin/python3"].find(
  (program) => spawnSync(program, ["-c", "import grpc, grpc_tools.protoc"]).status === 0,
);

let store: StoreProcesses;
/** A reader's project, with the packages that the pages name. */
let project: string;

beforeAll(async () => {
  store = await StoreProcesses.start({ members: [1] });
  project = join(store.directory, "project");
  const installed = join(project, "node_modules/keelson");
  mkdirSync(installed, { recursive: true });
  writeFileSync(join(installed, "package.json"), JSON.stringify({ exports: { "./client": "./client.ts" } }));
  symlinkSync(join(repository, "libs/store/client/src/mod.ts"), join(installed, "client.ts"));
  symlinkSync(join(repository, "proto"), join(installed, "proto"));
  symlinkSync(join(repository, "node_modules/@grpc"), join(project, "node_modules/@grpc"));
}, 60_000);

afterAll(() => store.stop());

function readPage(path: string): string {
  return readFileSync(join(repository, path), "utf8").replaceAll(/127\.0\.0\.1:740\d/g, store.endpoint(1));
}

function codeBlocks(markdown: string): string[] {
  return [...markdown.matchAll(/^```\w+\n([^]*?)^```/gm)].map(([, code = ""]) => code);
}

/** Saves a section's files under the names in their first lines, and runs its last block until the watch prints `event`. */
async function expectWatched(heading: string, event: string, variables = {}): Promise<string> {
  const sections = readPage("docs/store/grpc.md").split("\n## ");
  const files = codeBlocks(sections.find((section) => section.startsWith(heading)) ?? "");
  const script = files.pop()?.replaceAll(/^python3/gm, python ?? "") ?? "";
  for (const code of files) writeFileSync(join(project, code.split(/\s/)[1] ?? ""), code);
  const env = { ...process.env, no_proxy: "127.0.0.1", ...variables };
  const shell = spawn("bash", ["-e", "-c", `exec 2>&1\n${script}`], { cwd: project, env, detached: true });
  onTestFinished(() => {
    if (shell.exitCode === null && shell.pid !== undefined) process.kill(-shell.pid, "SIGKILL");
  });
  let output = "";
  shell.stdout.setEncoding("utf8").on("data", (text: string) => (output += text));
  await vi.waitUntil(() => output.includes(event) || shell.stdout.closed, { timeout: 50_000 });
  expect(output).toContain(event);
  return output;
}

test.skipIf(!onPath("grpcurl"))("grpcurl puts and watches by reflection (skipped without it)", async () => {
  const output = await expectWatched("grpcurl", '"value": "b24="');
  expect(output).toContain("keelson.store.v1.History\n");
  expect(output).toContain("rpc Put ( .etcdserverpb.PutRequest )");
});

test("grpc-js puts and watches", async () => {
  await expectWatched("Node.js", "PUT door open");
});

test.skipIf(python === undefined)("Python's stubs put and watch (skipped without grpc_tools)", async () => {
  // The package python-etcd has the same name as the generated one.
  const installed = join(store.directory, "site-packages");
  mkdirSync(join(installed, "etcd"), { recursive: true });
  writeFileSync(join(installed, "etcd/__init__.py"), "");
  await expectWatched("Python", "window shut", { PYTHONPATH: installed });
});

test("the examples of the client library run, and their process ends once the client is closed", async () => {
  const program = join(project, "examples.mjs");
  writeFileSync(program, `${codeBlocks(readPage("docs/store/client.md")).join("")}store.close();\n`);
  const out = "put lamp/kitchen\ndelete lamp/kitchen\nregistered\nno longer listed\nhost-1:8080\n";
  expect(await runCommand(process.execPath, [program])).toEqual({ code: 0, out, err: "" });
});

test.for(["v1", "v1alpha"])(
  "reflection %s answers each request, and goes on after an unknown name",
  async (version) => {
    const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
    const stream = store.channel(1).stream({ ...reflectionpb.ServerReflection.ServerReflectionInfo, path });
    const notFound = { errorResponse: { errorCode: rpcStatus.notFound } };
    const files = (count: number) => ({
      fileDescriptorResponse: { fileDescriptorProto: expect.objectContaining({ length: count }) },
    });
    const exchanges = [
      [{ fileContainingSymbol: "etcdserverpb.KV.Unheard" }, notFound],
      [{ fileContainingSymbol: "constructor.name" }, notFound],
      [{ fileByFilename: "unheard.proto" }, notFound],
      [{ fileContainingExtension: { containingType: "mvccpb.Event" } }, notFound],
      [{}, { errorResponse: { errorCode: rpcStatus.invalidArgument } }],
      [{ allExtensionNumbersOfType: "mvccpb.Event" }, { allExtensionNumbersResponse: { extensionNumber: [] } }],
      [{ fileContainingSymbol: "mvccpb.Event.EventType" }, files(1)],
      [{ fileByFilename: "etcd/lock.proto" }, files(4)],
    ] as const;
    for (const [request] of exchanges) stream.send(request);
    stream.end();
    expect(await Array.fromAsync(stream.responses)).toMatchObject(
      exchanges.map(([originalRequest, response]) => ({ originalRequest, ...response })),
    );
  },
);

test.skipIf(!onPath("grpcurl"))(
  "grpcurl describes all services, and logs in to read (skipped without it)",
  async () => {
    const root = { name: "root", password: "secret" };
    await store.channel(1).unary(etcdserverpb.Auth.UserAdd, root);
    await store.channel(1).unary(etcdserverpb.Auth.UserGrantRole, { user: "root", role: "root" });
    await store.channel(1).unary(etcdserverpb.Auth.AuthEnable, {});
    const grpcurl = (what: string, ...flags: string[]) =>
      runCommand("grpcurl", ["-plaintext", ...flags, store.endpoint(1), what]);
    expect(await grpcurl("describe")).toMatchObject({ code: 0, err: "" });
    const read = ["etcdserverpb.KV/Range", "-d", '{"key": "bGFtcA=="}'] as const;
    expect((await grpcurl(...read)).err).toContain("user name is empty");
    const login = await grpcurl("etcdserverpb.Auth/Authenticate", "-d", JSON.stringify(root));
    const { token } = JSON.parse(login.out) as { token: string };
    expect(await grpcurl(...read, "-H", `token: ${token}`)).toMatchObject({ code: 0, err: "" });
  },
);
