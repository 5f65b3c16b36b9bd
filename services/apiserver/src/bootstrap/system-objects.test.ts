// Tests that Keelson's controllers get their permissions on data created by an upstream API server, which binds only
// its own controllers' accounts, and that an administrator can opt out.
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { createTestServer } from "../testing/test-server.ts";
import { bootstrapSystem } from "./system-objects.ts";

test("system bindings get the subjects that they lack, unless they are not to be updated", async () => {
  const { server, send } = await createTestServer(createVirtualClock(() => Promise.resolve()));
  const account = { kind: "ServiceAccount", name: "job-controller", namespace: "kube-system" };
  const path = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/system:controller:job-controller";
  const patch = (body: object): Promise<unknown> =>
    send({ method: "PATCH", path, body, headers: { "content-type": "application/merge-patch+json" } });
  const subjects = async (): Promise<unknown> => (await send({ path })).json()["subjects"];
  await patch({ subjects: [account] });
  await bootstrapSystem(server);
  expect(await subjects()).toEqual([account, expect.objectContaining({ name: "system:kube-controller-manager" })]);
  const metadata = { annotations: { "rbac.authorization.kubernetes.io/autoupdate": "false" } };
  await patch({ metadata, subjects: [account] });
  await bootstrapSystem(server);
  expect(await subjects()).toEqual([account]);
});

test("the default StorageClass goes when it is disabled, and returns only when it is enabled again", async () => {
  const { server, send } = await createTestServer(createVirtualClock(() => Promise.resolve()));
  const path = "/apis/storage.k8s.io/v1/storageclasses/local-path";
  const kindAfterStart = async (hasLocalPathClass: boolean): Promise<unknown> => {
    await bootstrapSystem({ ...server, config: { ...server.config, hasLocalPathClass } });
    return (await send({ path })).json()["kind"];
  };
  expect(await kindAfterStart(false)).toBe("Status");
  expect(await kindAfterStart(true)).toBe("StorageClass");
  await send({ method: "DELETE", path });
  expect(await kindAfterStart(true)).toBe("Status");
});
