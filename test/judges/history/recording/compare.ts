// Compares the present of a recording with the cluster, object by object.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, createNodeTerminal, readTextFile } from "@keelson/adapters/node";
import { jsonEqual, type JsonObject, objectAt } from "@keelson/api";
import { createPatientClient, listCluster, loadUserKubeconfig } from "@keelson/control";
import {
  isLease,
  isSecret,
  keyOfRef,
  mapSecretValues,
  type ObjectRef,
  unrecordedValuesAnnotation,
  withoutFields,
} from "@keelson/history";
import { readExport } from "../../../../services/cli/src/history/export-file.ts";
import { keelsonJson } from "./upstream.ts";

/** The keys of the objects that differ, among those that the kubeconfig's user may list. */
export async function differences(
  kubeconfig: string,
  recording: string,
): Promise<{ readonly keys: readonly string[]; readonly count: number }> {
  const file = `${recording}.jsonl.gz`;
  await keelsonJson("export", "--recording", recording, "--since", "now", "--output", file);
  const recorded = new Map(
    (await readExport(file)).objects.map(({ ref, object }) => [keyOfRef(ref), comparable(ref, object)]),
  );
  const config = loadUserKubeconfig([kubeconfig], {
    readFile: readTextFile,
    context: "prod",
    terminal: createNodeTerminal(),
  });
  const clock = createNodeClock();
  const client = createPatientClient({ http: createNodeHttpClient(), clock, config, userAgent: "compare" });
  const real = new Map<string, JsonObject>();
  await listCluster(client, {
    clock,
    fallbackNamespace: config.namespace,
    onPage: ({ group, resource }, objects) => {
      for (const object of objects) {
        const ref = { group, resource, namespace: object.metadata?.namespace ?? "", name: object.metadata?.name ?? "" };
        real.set(keyOfRef(ref), comparable(ref, object as JsonObject));
      }
    },
  }).finally(() => client.close());
  const keys = [...new Set([...real.keys(), ...recorded.keys()])].filter(
    (key) => !jsonEqual(real.get(key), recorded.get(key)),
  );
  return { keys, count: real.size };
}

/** Without what a recording leaves out on purpose. */
function comparable(ref: ObjectRef, object: JsonObject): JsonObject {
  const rest = withoutFields(isSecret(ref) ? mapSecretValues(object, () => "") : object, [
    ["metadata", "resourceVersion"],
    ["metadata", "annotations", unrecordedValuesAnnotation],
    ...(isLease(ref)
      ? [
          ["spec", "renewTime"],
          ["metadata", "managedFields"],
        ]
      : []),
  ]);
  const isEmpty = Object.keys(objectAt(rest, "metadata", "annotations")).length === 0;
  return isEmpty ? withoutFields(rest, [["metadata", "annotations"]]) : rest;
}
