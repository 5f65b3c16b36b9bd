// `node test/interop/go-client/main.ts`: builds the Go program in go/ and runs it against a new API server. It sends and reads
// back every built-in kind in protobuf, with every field set. Needs Go.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { allDefinitions, builtinKinds, isStored, storageKey } from "@keelson/api";
import { startServer } from "../../bench/apiserver/servers.ts";
import { onPath } from "../../e2e/local-cluster.ts";

const portBase = 23_700;

const go = ["go", "/usr/local/go/bin/go"].find(onPath);
if (go === undefined) throw new Error("Go is not installed");
const scratch = mkdtempSync(join(tmpdir(), "keelson-go-client-"));
const at = (name: string): string => join(scratch, name);
const run = (command: string, ...args: string[]): boolean =>
  spawnSync(command, args, { stdio: "inherit" }).status === 0;

try {
  const isBuilt = run(go, "build", "-C", join(import.meta.dirname, "go"), "-trimpath", "-o", at("go-client"), ".");
  process.exitCode = isBuilt && (await runAgainstServer()) ? 0 : 1;
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

async function runAgainstServer(): Promise<boolean> {
  const rules = [{ level: "Request", verbs: ["create"] }];
  const policy = { apiVersion: "audit.k8s.io/v1", kind: "Policy", omitStages: ["RequestReceived"], rules };
  writeFileSync(at("policy.json"), JSON.stringify(policy));
  const flags = { "audit-policy-file": at("policy.json"), "audit-log-path": at("audit.log") };
  const server = await startServer("keelson", at("server"), portBase, flags);
  try {
    const setup = { kubeconfig: server.kubeconfig, store: server.storeUrl, auditLog: at("audit.log") };
    writeFileSync(at("setup.json"), JSON.stringify({ ...setup, kinds: kinds(), gated: gatedFields() }));
    return run(at("go-client"), at("setup.json"));
  } finally {
    await server.stop();
  }
}

function kinds(): readonly object[] {
  const upstream = builtinKinds.all.filter(({ group }) => !group.endsWith(".keelson.io"));
  return upstream.map((kind) => ({
    group: kind.group,
    version: kind.version,
    kind: kind.kind,
    resource: kind.resource,
    namespaced: kind.namespaced,
    creatable: kind.verbs.includes("create"),
    key: isStored(kind) ? storageKey(kind, kind.namespaced ? "default" : "", "filled") : "",
  }));
}

function gatedFields(): readonly string[] {
  return [...allDefinitions()].flatMap(({ name, fields }) =>
    [...(fields ?? [])].filter(([, field]) => field.gated).map(([field]) => `${name.split(".").at(-1)}.${field}`),
  );
}
