// Runs deploy/kubernetes/recorder.yaml, and reads the shared recording as users with different rights.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { chmodSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Change } from "@keelson/history";
import { launchBrowser, screenshot } from "../../../e2e/browser.ts";
import { eventually, keelson } from "../../../e2e/local-cluster.ts";
import { shop } from "./objects.ts";
import { keelsonJson, limitMs, say, shown, type Upstream } from "./upstream.ts";

const manifest = join(import.meta.dirname, "../../../../deploy/kubernetes/recorder.yaml");
const shared = ["--recording", "http://localhost:8081"];

export async function checkManifest(upstream: Upstream): Promise<void> {
  await upstream.apply(...shop);
  await deploy(upstream);
  const as = async (account: string): Promise<string[]> => [
    ...shared,
    `--kubeconfig=${await upstream.kubeconfigOf("shop", account)}`,
    "--context=prod",
  ];
  const [reader, viewer, editor] = [await as("reader"), await as("viewer"), await as("editor")];
  await eventually("the recording", async () => (await keelson("record", "status", ...reader)).code === 0, limitMs);
  await upstream.kubectl("-n shop create configmap ours");
  await upstream.kubectl("-n default create configmap theirs");
  const seenBy = async (flags: readonly string[]): Promise<readonly Change[]> =>
    (await keelsonJson<{ changes: Change[] }>("log", "configmaps", ...flags)).changes;
  await eventually("both changes", async () => (await seenBy(reader)).length === 2, limitMs);
  const [own, ...others] = await seenBy(viewer);
  assert.deepEqual([own?.object, others], ["configmap/ours", []]);
  assert.match((await shown("blame", "secret/database", ...viewer)).err, /you may not get/);
  const path = "/apis/history.keelson.io/v1/changes";
  for (const headers of [{}, { authorization: "Bearer expired" }])
    assert.equal((await fetch(`http://localhost:8081${path}`, { headers })).status, 401);
  assert.match((await shown("undo", `${own?.revision}`, "-y", ...editor)).out, /Done\. To take this back/);
  assert.match((await shown("log", ...viewer)).out, /system:serviceaccount:shop:editor .*configmap\/ours +deleted/);

  const browser = await launchBrowser(upstream.cluster.directory);
  const page = await browser.open("http://localhost:8080/changes?namespace=shop");
  await page.getByLabel("Bearer token").fill(await upstream.kubectl("-n shop create token viewer"));
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByText("ours").first().waitFor();
  assert.equal(await page.getByText("theirs").count(), 0);
  await screenshot(page, "recording-shared");
  await browser.close();

  await upstream.kubectl("-n shop delete rolebinding viewer");
  await eventually("the viewer to lose its rights", async () => (await seenBy(viewer)).length === 0, limitMs);
  say(await upstream.kubectl("-n keelson logs deploy/keelson-recorder -c recorder"));
  say(await upstream.kubectl("-n keelson get pods"));
}

/** The cluster has neither a provisioner nor DNS. */
async function deploy(upstream: Upstream): Promise<void> {
  const { kubeconfig, network } = upstream.cluster;
  mkdirSync("/mnt/recorder");
  chmodSync("/mnt/recorder", 0o777);
  const spec = { capacity: { storage: "4Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/mnt/recorder" } };
  await upstream.apply({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "recorder" }, spec });
  await upstream.kubectl(`apply -f ${manifest}`);
  const hostAliases = [{ ip: network.families[0].apiServiceAddress, hostnames: ["kubernetes.default.svc"] }];
  await upstream.kubectl(
    `-n keelson patch deploy/keelson-recorder -p ${JSON.stringify({ spec: { template: { spec: { hostAliases } } } })}`,
  );
  await upstream.kubectl("-n keelson rollout status deploy/keelson-recorder --timeout=240s");
  // A forwarded connection that is refused ends kubectl.
  for (const [container, text] of [
    ["recorder", "Try:"],
    ["dashboard", "The dashboard is at"],
  ] as const)
    await eventually(
      container,
      async () => (await upstream.kubectl(`-n keelson logs deploy/keelson-recorder -c ${container}`)).includes(text),
      limitMs,
    );
  spawn(
    "kubectl",
    [`--kubeconfig=${kubeconfig}`, ..."-n keelson port-forward deploy/keelson-recorder 8080 8081".split(" ")],
    { stdio: ["ignore", "ignore", "inherit"] },
  );
}
