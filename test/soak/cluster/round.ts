// One round in the life of a cluster: kubectl creates a List of objects with new names, waits for its Job, and deletes it.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { NodesCluster } from "../../../chaos/cluster/nodes-cluster.ts";

const timeout = "--timeout=300s";

/** `folder` takes the manifest and kubectl's cache, which grows with every API group. */
export async function runRound(
  cluster: NodesCluster,
  { name, folder }: { name: string; folder: string },
): Promise<void> {
  const file = join(folder, `${name}.json`);
  const cache = join(folder, name);
  writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items: objectsOf(name, cluster.image) }));
  const kubectl = (...words: string[]) => cluster.kubectl(...words, `--cache-dir=${cache}`);
  await kubectl("create", "-f", file);
  await kubectl("wait", "--for=condition=Complete", `--namespace=${name}`, `job/${name}`, timeout);
  await kubectl("delete", "--ignore-not-found", "-f", file, timeout);
  for (const path of [file, cache]) rmSync(path, { recursive: true });
}

function objectsOf(name: string, image: string): readonly object[] {
  const metadata = { name, namespace: name };
  const volumes = [
    { name: "secret", secret: { secretName: name } },
    { name: "data", persistentVolumeClaim: { claimName: name } },
  ];
  const volumeMounts = volumes.map((volume) => ({ name: volume.name, mountPath: `/${volume.name}` }));
  const containers = [
    { name: "main", image, command: ["sh", "-c", "cat /secret/word | tee /data/word"], volumeMounts },
  ];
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
