// Tests what a user is told who asks for a fence.
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { createTestServer } from "../testing/test-server.ts";

const fence = { "keelson.dev/failover": "fence" };

async function create(parts: {
  own?: object;
  annotations?: object;
  spec?: object;
  provisioner?: string;
  driver?: object;
}) {
  const { send } = await createTestServer(createVirtualClock(() => Promise.resolve()));
  const { own, annotations = fence, spec, provisioner, driver } = parts;
  const storage = "/apis/storage.k8s.io/v1";
  await send({ method: "POST", path: `${storage}/storageclasses`, body: { metadata: { name: "disks" }, provisioner } });
  await send({
    method: "POST",
    path: `${storage}/csidrivers`,
    body: { metadata: { name: provisioner, annotations: driver }, spec: {} },
  });
  const claim = {
    storageClassName: "disks",
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "1Gi" } },
  };
  const containers = [{ name: "db", image: "db", volumeMounts: [{ name: "data", mountPath: "/data" }] }];
  const body = {
    metadata: { name: "db", annotations: own },
    spec: {
      selector: { matchLabels: { app: "db" } },
      template: { metadata: { labels: { app: "db" }, annotations }, spec: { containers, ...spec } },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
    },
  };
  const answer = await send({ method: "POST", path: "/apis/apps/v1/namespaces/default/statefulsets", body });
  return answer.code === 201 ? (answer.headers["warning"] ?? "") : answer.text();
}

test("a workload that cannot be fenced is told why", async () => {
  expect(await create({ spec: { hostNetwork: true } })).toContain(
    "will not fail over, because it uses the host's network",
  );
  expect(await create({ provisioner: "keelson.dev/local-path" })).toContain(
    "its volume data is on the node's own disk",
  );
  expect(await create({ provisioner: "disks.example" })).toContain("the CSIDriver disks.example lacks the annotation");
  const driver = { "keelson.dev/detach-revokes-access": "true" };
  expect(await create({ provisioner: "disks.example", driver })).toBe("");
});

test("an unknown value is rejected, and the annotation outside the template gets a warning", async () => {
  expect(await create({ annotations: { "keelson.dev/failover": "true" } })).toContain("Unsupported value");
  expect(await create({ own: fence, annotations: {} })).toContain("put it in spec.template.metadata.annotations");
});
