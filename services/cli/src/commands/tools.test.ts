// Proves that a flag on etcdctl's command line replaces its environment variable, that a snapshot gets a single
// endpoint, and that only an old etcdctl gets ETCDCTL_API.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { endpointsFor, withApiVersion3, withoutFlags } from "./tools.ts";

it("leaves out the variables of flags that were given", () => {
  const env = { PATH: "/bin", ETCDCTL_ENDPOINTS: "a", ETCDCTL_CACERT: "b", ETCDCTL_INSECURE_SKIP_TLS_VERIFY: "true" };
  expect(withoutFlags(env, ["get", "endpoints"])).toEqual(env);
  expect(withoutFlags(env, ["--endpoints", "x", "--insecure-skip-tls-verify=false", "get", "k"])).toEqual({
    PATH: "/bin",
    ETCDCTL_CACERT: "b",
  });
});

it("takes a backup from one member that is ready", () => {
  const report = {
    store: { endpoints: ["a", "b"], ca: undefined, cert: undefined, key: undefined },
    processes: [
      { kind: "store", address: "a", ready: false },
      { kind: "store", address: "b", ready: true },
    ],
  } as unknown as Parameters<typeof endpointsFor>[1];
  expect(endpointsFor(["get", "k"], report)).toEqual(["a", "b"]);
  expect(endpointsFor(["snapshot", "save", "file"], report)).toEqual(["b"]);
});

it("sets ETCDCTL_API only for an etcdctl that needs it", () => {
  const PATH = mkdtempSync(join(tmpdir(), "keelson-etcdctl-"));
  onTestFinished(() => rmSync(PATH, { recursive: true }));
  const install = (script: string): void =>
    writeFileSync(join(PATH, "etcdctl"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  install("exit 0");
  expect(withApiVersion3({ PATH, ETCDCTL_API: "3" })).toEqual({ PATH });
  install('test "$ETCDCTL_API" = 3');
  expect(withApiVersion3({ PATH, ETCDCTL_API: "2" })).toEqual({ PATH, ETCDCTL_API: "3" });
});
