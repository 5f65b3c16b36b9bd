// Tests that `forget` removes a value from the object's past and from kubectl's annotation, and lists its other copies.
import type { Copy } from "@keelson/history";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { askHistory } from "../testing/history-client.ts";
import { createTestServer, type TestServer } from "../testing/test-server.ts";

const lastApplied = "kubectl.kubernetes.io/last-applied-configuration";
const secrets = "/api/v1/namespaces/default/secrets";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const leaked = 'hunter"2!';

let test: TestServer;
beforeEach(async () => {
  test = await createTestServer(createVirtualClock(() => Promise.resolve()));
});

async function write(method: string, path: string, body?: object): Promise<void> {
  const headers = method === "PATCH" ? { "content-type": "application/merge-patch+json" } : {};
  const answer = await test.send({ method, path, body, headers });
  expect(answer.code, answer.text()).toBeLessThan(300);
}

const forget = (object: string) =>
  askHistory<{ copies: Copy[]; isComplete: boolean }>(test, `erasures?object=${object}&namespace=default`, {
    method: "POST",
  });

function deploymentWith(value: string): object {
  const spec = { containers: [{ name: "app", image: "web", env: [{ name: "DB", value }] }] };
  const labels = { app: "web" };
  return {
    metadata: { name: "web" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}

it.each(["data", "stringData"])(
  "erases a value that was applied as %s from kubectl's annotation too",
  async (field) => {
    const spell = field === "data" ? btoa : String;
    const values = { [field]: { password: spell(leaked), user: spell("postgres") } };
    await write("POST", secrets, {
      metadata: { name: "db", annotations: { [lastApplied]: JSON.stringify(values) } },
      ...values,
    });
    await write("PATCH", `${secrets}/db`, { stringData: { password: "another one" } });
    expect(await forget("secret/db")).toMatchObject({ exists: true, copies: [], isComplete: true });
    const everything = JSON.stringify(await askHistory(test, "records?object=secrets&showSecrets=true"));
    expect(everything).not.toMatch(new RegExp(`hunter|${btoa("hunter")}`));
    expect((await test.send({ path: `${secrets}/db` })).json()).toMatchObject({
      metadata: {
        annotations: { [lastApplied]: `${JSON.stringify({ [field]: { password: "", user: spell("postgres") } })}\n` },
      },
      data: { password: btoa("another one") },
    });
  },
);

it("lists the other places that hold or held the value", async () => {
  const annotations = { "meta.helm.sh/release-name": "shop" };
  await write("POST", secrets, { metadata: { name: "db", annotations }, stringData: { password: `${leaked}\n` } });
  await write("POST", secrets, { metadata: { name: "sh.helm.release.v1.shop.v1", labels: { name: "shop" } } });
  await write("POST", secrets, { metadata: { name: "unrelated" }, stringData: { password: "something else" } });
  await write("POST", "/api/v1/namespaces/kube-public/secrets", {
    metadata: { name: "url" },
    stringData: { url: `postgres://shop:${leaked}@db` },
  });
  await write("POST", deployments, deploymentWith(leaked));
  await write("DELETE", `${deployments}/web`);
  await write("DELETE", `${secrets}/db`);
  const { copies, isComplete } = await forget("secret/db");
  expect(isComplete).toBe(true);
  expect(copies.map(({ object, ref, fields, isCurrent }) => [ref.namespace, object, ...fields, isCurrent])).toEqual([
    ["default", "secret/sh.helm.release.v1.shop.v1", "data.release", true],
    ["kube-public", "secret/url", "data.url", true],
    ["default", "deployment/web", "spec.template.spec.containers[app].env[DB].value", false],
  ]);
});

it("says where the earlier value of an environment variable is, which it cannot erase", async () => {
  await write("POST", deployments, deploymentWith(leaked));
  await write("PUT", `${deployments}/web`, deploymentWith("from a Secret now"));
  await expect(forget("deploy/web")).rejects.toThrow(
    /^400: only the past of a Secret.*the history of deployment\/web in default \(.*env\[DB\]\.value\)$/,
  );
});
