// Proves with a real node that a pod runs from a compressed archive, also when it names the image by digest, and that a
// credential provider gets a private image with the token of the pod's service account.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { must } from "@keelson/base";
import { ensureImages, packImage } from "@keelson/images";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { hasRegistry, type Login } from "../../fixtures/registry/server.ts";
import {
  cliMain,
  eventually,
  type LocalCluster,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";

describe.skipIf(whyNoMachine() !== undefined || !hasRegistry)("images on a real node", () => {
  const folder = temporaryDirectory("images");
  const dataDir = join(folder, "cluster");
  let machine: OfflineMachine;
  let cluster: LocalCluster;
  let registry: ChildProcess;

  beforeAll(async () => {
    machine = createOfflineMachine(`keelson-images-${process.pid}`);
    const [program, ...words] = [
      ...machine.enter,
      process.execPath,
      join(import.meta.dirname, "../../fixtures/registry/main.ts"),
    ];
    const started = spawn(program, [...words, "5000", "team/pause:1"], { stdio: ["ignore", "pipe", "inherit"] });
    registry = started;
    const login = JSON.parse(String(await once(started.stdout, "data"))) as Login;
    const paths = `kubelet.image-credential-provider-config=${writeProvider(login)},kubelet.image-credential-provider-bin-dir=${folder}`;
    const flags = [...smallControlPlane, "--nodes=1", "--runtime=containerd", `--extra-args=${paths}`];
    cluster = await startLocalCluster(flags, dataDir, machine.enter);
  }, 600_000);

  afterAll(async () => {
    registry?.kill();
    await cluster?.down();
    machine?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  test("a pod runs from a loaded .tar.zst, named by tag and digest", async () => {
    const { archive, reference } = must((await ensureImages(folder, ["pause"]))[0], "the pause image");
    writeFileSync(`${archive}.zst`, zstdCompressSync(readFileSync(archive)));
    expect(await keelsonImage("load", `${archive}.zst`)).toBe(`loaded ${reference} (1 node)\n`);
    await run("pinned", `${reference}@${packImage("pause").manifest.digest}`, "--image-pull-policy=Never");
  });

  test("a credential provider gets a private image with the pod's token", async () => {
    writeFileSync(join(folder, "registries.yaml"), "mirrors: { private.test: { endpoint: [http://127.0.0.1:5000] } }");
    await keelsonImage("registries", join(folder, "registries.yaml"));
    const rules = [{ apiGroups: [""], resources: ["private.test"], verbs: ["request-serviceaccounts-token-audience"] }];
    await cluster.kubectlApply(
      JSON.stringify({
        apiVersion: "rbac.authorization.k8s.io/v1",
        kind: "ClusterRole",
        metadata: { name: "audience" },
        rules,
      }),
    );
    await kubectl("create", "clusterrolebinding", "audience", "--clusterrole=audience", "--group=system:nodes");
    await kubectl("run", "refused", "--image=private.test/team/pause:1", "--image-pull-policy=Always");
    const reason = "jsonpath={.status.containerStatuses[0].state.waiting.reason}";
    await eventually(
      "the pull to fail",
      async () => /ImagePull/.test(await kubectl("get", "pod", "refused", "-o", reason)),
      90_000,
    );
    await kubectl("delete", "pod", "refused", "--wait=false");

    await kubectl("annotate", "serviceaccount", "default", "private.test/role=puller");
    await run("private", "private.test/team/pause:1", "--image-pull-policy=Always");
    const request = JSON.parse(readFileSync(join(folder, "request.json"), "utf8")) as { serviceAccountToken: string };
    expect(request).toMatchObject({
      image: "private.test/team/pause",
      serviceAccountAnnotations: { "private.test/role": "puller" },
    });
    const claims: unknown = JSON.parse(
      Buffer.from(request.serviceAccountToken.split(".")[1] ?? "", "base64url").toString(),
    );
    expect(claims).toMatchObject({ aud: ["private.test"], sub: "system:serviceaccount:default:default" });
  }, 300_000);

  async function kubectl(...args: string[]): Promise<string> {
    const { code, out, err } = await cluster.kubectl(...args);
    expect(code, err).toBe(0);
    return out;
  }

  async function keelsonImage(...args: string[]): Promise<string> {
    const { code, out, err } = await cluster.run(process.execPath, [
      cliMain,
      "image",
      ...args,
      `--data-dir=${dataDir}`,
    ]);
    expect(code, err).toBe(0);
    return out;
  }

  async function run(name: string, image: string, flag: string): Promise<void> {
    await kubectl("run", name, `--image=${image}`, flag);
    const { code } = await cluster.kubectl("wait", "--for=condition=Ready", `pod/${name}`, "--timeout=90s");
    expect(code, await kubectl("describe", "pod", name)).toBe(0);
  }

  /** Writes a provider that records its request, and returns the path of its configuration. */
  function writeProvider({ user: username, password }: Login): string {
    const apiVersion = "credentialprovider.kubelet.k8s.io/v1";
    const response = {
      apiVersion,
      kind: "CredentialProviderResponse",
      cacheKeyType: "Registry",
      auth: { "*.test": { username, password } },
    };
    writeFileSync(join(folder, "provider"), '#!/bin/sh\ncat >"$1"\necho "$RESPONSE"\n', { mode: 0o755 });
    const provider = {
      name: "provider",
      apiVersion,
      matchImages: ["private.test"],
      defaultCacheDuration: "1h",
      args: [join(folder, "request.json")],
      env: [{ name: "RESPONSE", value: JSON.stringify(response) }],
      tokenAttributes: {
        serviceAccountTokenAudience: "private.test",
        cacheType: "ServiceAccount",
        requireServiceAccount: true,
        requiredServiceAccountAnnotationKeys: ["private.test/role"],
      },
    };
    const path = join(folder, "providers.json");
    writeFileSync(
      path,
      JSON.stringify({
        apiVersion: "kubelet.config.k8s.io/v1",
        kind: "CredentialProviderConfig",
        providers: [provider],
      }),
    );
    return path;
  }
});
