// The calls of `keelson/testing`. The small input is 200 ConfigMaps.
import { join } from "node:path";
import { startCluster } from "@keelson/test-cluster";
import { apiOf } from "../../e2e/test-cluster/objects.ts";
import { configMap } from "./objects.ts";
import type { Place, Subject } from "./timing.ts";

const smallCount = 200;

export async function testClusterSubject({ directory }: Place): Promise<Subject> {
  const cluster = await startCluster();
  const api = apiOf(cluster);
  const create = (name: string): Promise<unknown> =>
    api.call("POST", "/api/v1/namespaces/default/configmaps", configMap(name, 0, 10));
  return {
    name: "keelson",
    growTo: async (size) => {
      await cluster.reset();
      for (let i = 0; i < smallCount * size; i++) await create(`map-${i}`);
      const full = `full-${size}`;
      await cluster.tag(full);
      const history = join(directory, "history.jsonl.gz");
      return [
        { name: "startCluster, stop", call: async () => (await startCluster()).stop() },
        { name: "tag", call: (id) => cluster.tag(`tag-${id}`) },
        { name: "saveHistory", call: () => cluster.saveHistory(history) },
        { name: "reset of one object", before: (id) => create(`extra-${id}`), call: () => cluster.reset(full) },
        { name: "reset of all", call: () => cluster.reset(), after: () => cluster.reset(full) },
      ];
    },
    stop: () => {
      api.close();
      return cluster.stop();
    },
  };
}
