// Proves that `etcdctl check datascale` and `check perf` run to their end, with certificates and a password.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Certificates, EtcdctlCluster, installed } from "./etcdctl-cluster.ts";
import { temporaryDirectory } from "./local-cluster.ts";

describe.skipIf(!installed("etcdctl"))("etcdctl check", { timeout: 300_000 }, () => {
  let directory: string;
  let certificates: Certificates;
  let cluster: EtcdctlCluster;

  beforeAll(async () => {
    directory = temporaryDirectory("etcdctl-check");
    certificates = await Certificates.create(join(directory, "pki"), ["client", "root"]);
    cluster = await EtcdctlCluster.start({ kind: "keelson", members: 1, certificates });
    await cluster.etcdctl(["user", "add", "root:pw"]);
    await cluster.etcdctl(["auth", "enable"]);
  });
  afterAll(async () => {
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  it.each([
    ["datascale", /PASS: Approximate system memory used/],
    ["perf", /Throughput is \d+ writes\/s|Throughput too low: \d+ writes\/s/],
  ])("%s", async (check, expected) => {
    const { stdout, stderr } = await cluster.etcdctl(
      ["--user", "root:pw", "check", check, "--load", "s", "--auto-compact", "--auto-defrag"],
      // etcdctl asks for /metrics without its own --cacert.
      { limitMs: 300_000, env: { SSL_CERT_FILE: certificates.file("ca.crt") } },
    );
    expect(`${stdout.toString()}${stderr}`).toMatch(expected);
  });
});
