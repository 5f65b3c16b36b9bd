// Tests what kubectl shows when webhooks, policies and quotas deny a request or warn about it.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeHttpClient, createNodeHttpServer } from "@keelson/adapters";
import { createCa, issueCertificate } from "@keelson/pki";
import type { HttpListener } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createHandler } from "../../../services/apiserver/src/filters/handler.ts";
import { createTestServer } from "../../../services/apiserver/src/testing/test-server.ts";
import { onPath, type Ran, runCommand } from "../../e2e/local-cluster.ts";
import { patchOf, startWebhookServer, type WebhookServer } from "./webhook-server.ts";

describe.skipIf(!onPath("kubectl"))("kubectl (needs kubectl)", () => {
  let directory: string;
  let listener: HttpListener;
  let webhooks: WebhookServer;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "keelson-admission-"));
    webhooks = await startWebhookServer();
    const ca = await createCa("cluster");
    const server = { commonName: "server", addresses: ["127.0.0.1"], usage: ["server" as const] };
    const admin = { commonName: "admin", organizations: ["system:masters"], usage: ["client" as const] };
    const tls = { ...(await issueCertificate(ca, server)), ca: ca.certificate };
    const client = await issueCertificate(ca, admin);
    writeFileSync(join(directory, "ca"), ca.certificate);
    writeFileSync(join(directory, "certificate"), client.certificate);
    writeFileSync(join(directory, "key"), client.key, { mode: 0o600 });
    const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
    const test = await createTestServer(clock, [], createNodeHttpClient());
    const handler = createHandler(test.server, { record: () => undefined });
    listener = await createNodeHttpServer().listen({ address: "127.0.0.1:0", tls }, handler);
  });

  afterAll(async () => {
    await Promise.all([listener?.close(0), webhooks?.close()]);
    rmSync(directory, { recursive: true, force: true });
  });

  const kubectl = (args: readonly string[], input?: object): Promise<Ran> =>
    runCommand(
      "kubectl",
      [
        `--server=https://${listener.address}`,
        `--certificate-authority=${join(directory, "ca")}`,
        `--client-certificate=${join(directory, "certificate")}`,
        `--client-key=${join(directory, "key")}`,
        `--cache-dir=${join(directory, "cache")}`,
        "--disable-compression",
        ...args,
      ],
      { KUBECONFIG: join(directory, "none") },
      input === undefined ? undefined : JSON.stringify(input),
    );

  it("prints what webhooks, policies and quotas say", { timeout: 120_000 }, async () => {
    const rules = [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"] }];
    const configuration = {
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "MutatingWebhookConfiguration",
      metadata: { name: "team" },
      webhooks: [
        {
          name: "team.example.com",
          clientConfig: { url: webhooks.url, caBundle: webhooks.caBundle },
          rules,
          sideEffects: "None",
          admissionReviewVersions: ["v1"],
        },
      ],
    };
    const applied = await kubectl(["apply", "-f", "-"], configuration);
    expect(applied, applied.err).toMatchObject({
      code: 0,
      out: "mutatingwebhookconfiguration.admissionregistration.k8s.io/team created\n",
    });
    webhooks.answer = () => ({
      ...patchOf([{ op: "add", path: "/data", value: { team: "a" } }]),
      warnings: ["a team was chosen"],
    });
    const created = await kubectl(["create", "configmap", "one"]);
    expect(created).toEqual({ code: 0, out: "configmap/one created\n", err: "Warning: a team was chosen\n" });
    expect((await kubectl(["get", "configmap", "one", "-o", "jsonpath={.data.team}"])).out).toBe("a");
    webhooks.answer = () => ({ allowed: false, status: { message: "no more", code: 403 } });
    expect(await kubectl(["create", "configmap", "two"])).toMatchObject({
      code: 1,
      err: 'error: failed to create configmap: admission webhook "team.example.com" denied the request: no more\n',
    });
    expect((await kubectl(["create", "quota", "q", "--hard=secrets=0"])).code).toBe(0);
    expect((await kubectl(["create", "secret", "generic", "s"])).err).toBe(
      'error: failed to create secret secrets "s" is forbidden: exceeded quota: q, requested: secrets=1, used: secrets=0, limited: secrets=0\n',
    );
  });
});
