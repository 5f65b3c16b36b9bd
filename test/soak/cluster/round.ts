// One round in the life of a cluster: kubectl creates a List of objects with new names, waits for its Job, and deletes it.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { NodesCluster } from "../../../chaos/cluster/nodes-cluster.ts";

const timeout = "--timeout=300s";
/** NATS caches the block of logs that it is filling. With less output, the whole run would not fill the first one. */
const script = "cp /secret/word /data/word && head -c 100000 /dev/urandom | base64 -w 1000";

/** Runs a round for each name, with the same three calls of kubectl. `folder` takes the manifests and kubectl's cache. */
export async function runRounds(
  cluster: NodesCluster,
  { names, folder }: { names: readonly string[]; folder: string },
): Promise<void> {
  const own = mkdtempSync(join(folder, "rounds-"));
  const listFlag = (name: string, items: readonly object[]): string => {
    writeFileSync(join(own, name), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    return `--filename=${join(own, name)}`;
  };
  const lists = names.map((name) => objectsOf(name, cluster.image));
  const files = lists.map((items, i) => listFlag(`${i}.json`, items));
  const jobs = lists.flat().filter(({ kind }) => kind === "Job");
  const kubectl = (...words: string[]) => cluster.kubectl(...words, `--cache-dir=${own}`);
  await kubectl("create", ...files);
  await kubectl("wait", "--for=condition=Complete", listFlag("jobs.json", jobs), timeout);
  await kubectl("delete", "--ignore-not-found", ...files, timeout);
  rmSync(own, { recursive: true });
}

function objectsOf(name: string, image: string): readonly Readonly<Record<string, unknown>>[] {
  const metadata = { name, namespace: name };
  const volumes = [
    { name: "secret", secret: { secretName: name } },
    { name: "data", persistentVolumeClaim: { claimName: name } },
  ];
  const volumeMounts = volumes.map((volume) => ({ name: volume.name, mountPath: `/${volume.name}` }));
  const containers = [{ name: "main", image, command: ["sh", "-c", script], volumeMounts }];
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  const group = `${name}.example.com`;
  const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }];
  return [
    { apiVersion: "v1", kind: "Namespace", metadata: { name } },
    { apiVersion: "v1", kind: "Secret", metadata, stringData: { word: name } },
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: claim },
    { apiVersion: "v1", kind: "Service", metadata, spec: { selector: { "job-name": name }, ports: [{ port: 80 }] } },
    {
      apiVersion: "batch/v1",
      kind: "Job",
      metadata,
      spec: { template: { spec: { restartPolicy: "Never", containers, volumes } } },
    },
    {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: `widgets.${group}` },
      spec: { group, scope: "Namespaced", names: { plural: "widgets", kind: "Widget" }, versions },
    },
  ];
}
