// Proves that a node can read the Secrets and attachments of its own pods' CSI volumes, and no others.
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { createTestServer } from "../testing/test-server.ts";

const [core, storage] = ["/api/v1/namespaces/default", "/apis/storage.k8s.io/v1"];

test("a node reads only what its CSI volumes refer to", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const server = await createTestServer(clock, ["--disable-admission-plugins=ServiceAccount"]);
  const create = async (path: string, name: string, spec?: object): Promise<string> => {
    const answer = await server.send({ method: "POST", path, body: { metadata: { name }, spec } });
    expect(answer.code, answer.text()).toBe(201);
    return (answer.json()["metadata"] as { uid: string }).uid;
  };
  for (const name of ["stage", "controller", "inline"]) await create(`${core}/secrets`, name);
  const accessModes = ["ReadWriteOnce"];
  const claim = { accessModes, volumeName: "pv", resources: { requests: { storage: "1Gi" } } };
  const uid = await create(`${core}/persistentvolumeclaims`, "bound", claim);
  await create(`${core}/persistentvolumeclaims`, "unbound", claim);
  const secret = (name: string) => ({ namespace: "default", name });
  await create("/api/v1/persistentvolumes", "pv", {
    accessModes,
    capacity: { storage: "1Gi" },
    claimRef: { namespace: "default", name: "bound", uid },
    csi: {
      driver: "disk",
      volumeHandle: "h",
      nodeStageSecretRef: secret("stage"),
      controllerPublishSecretRef: secret("controller"),
    },
  });
  const pod = (nodeName: string, claimName: string, more: readonly object[] = []) =>
    create(`${core}/pods`, nodeName, {
      nodeName,
      containers: [{ name: "c", image: "i" }],
      volumes: [{ name: "a", persistentVolumeClaim: { claimName } }, ...more],
    });
  await pod("n1", "bound", [{ name: "b", csi: { driver: "disk", nodePublishSecretRef: { name: "inline" } } }]);
  await pod("n2", "unbound");
  await create(`${storage}/volumeattachments`, "va", {
    attacher: "disk",
    nodeName: "n1",
    source: { persistentVolumeName: "pv" },
  });
  await clock.advance(1_000);

  const paths = [
    `${core}/secrets/stage`,
    `${core}/secrets/inline`,
    `${storage}/volumeattachments/va`,
    `${core}/secrets/controller`,
  ];
  const codesFor = (node: string) => {
    const user = { commonName: `system:node:${node}`, organizations: ["system:nodes"] };
    return Promise.all(paths.map(async (path) => (await server.send({ method: "GET", path, user })).code));
  };
  expect(await codesFor("n1")).toEqual([200, 200, 200, 403]);
  expect(await codesFor("n2")).toEqual([403, 403, 403, 403]);
});
