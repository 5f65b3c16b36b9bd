// Creates, changes and deletes ConfigMaps in the cluster of $KUBECONFIG until it is killed, for at most an hour. It prints
// the revision of each acknowledged write, other than a deletion.
import { randomInt, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, readTextFile } from "@keelson/adapters/node";
import { textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import { ApiTransport, loadKubeconfig } from "@keelson/control";

const config = loadKubeconfig(process.env["KUBECONFIG"] ?? "", readTextFile);
const api = new ApiTransport(config, {
  http: createNodeHttpClient(),
  clock: createNodeClock(),
  headers: {},
  timeoutMs: 5_000,
});
const apply = { "content-type": "application/apply-patch+yaml" };

for (; performance.now() < 3_600_000; await sleep(30)) {
  const name = `map-${randomInt(20)}`;
  const path = `/api/v1/namespaces/default/configmaps/${name}`;
  const object = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name },
    data: { text: `größer\u2028${randomUUID()}` },
  };
  try {
    if (randomInt(5) === 0) await api.call("DELETE", path);
    else {
      const written = await api.call("PATCH", `${path}?fieldManager=writer`, object, apply);
      process.stdout.write(`${textAt(written, "metadata", "resourceVersion")}\n`);
    }
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
  }
}
api.close();
