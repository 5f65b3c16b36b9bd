// The requests that kubectl and Helm make, as far as they matter to the history and to field owners.
import { fieldAt, isJsonObject, jsonEqual, type JsonObject, listAt, objectAt, textAt } from "@keelson/api";
import { withField } from "@keelson/history";
import { collectionOf, jobTemplate, type Manifest, manifest, namespace, pathOf } from "./applications.ts";

/** One run of a program. */
export type Client = {
  readonly send: (
    method: string,
    path: string,
    options?: { readonly body?: JsonObject; readonly type?: string },
  ) => Promise<{ readonly code: number; readonly body: JsonObject }>;
  readonly settle: () => Promise<void>;
};

const lastApplied = ["metadata", "annotations", "kubectl.kubernetes.io/last-applied-configuration"];

export function mergePatch(client: Client, path: string, body: JsonObject): ReturnType<Client["send"]> {
  return client.send("PATCH", path, { body, type: "application/merge-patch+json" });
}

export function serverSideApply(client: Client, object: Manifest, query: string): ReturnType<Client["send"]> {
  return client.send("PATCH", `${pathOf(object)}?${query}`, { body: object, type: "application/apply-patch+yaml" });
}

export async function clientSideApply(client: Client, object: Manifest): Promise<void> {
  const query = "?fieldManager=kubectl-client-side-apply";
  const body = withField(object, lastApplied, JSON.stringify(object));
  const live = await client.send("GET", pathOf(object));
  if (live.code === 404) return void (await client.send("POST", collectionOf(object.kind) + query, { body }));
  const earlier = JSON.parse(textAt(live.body, ...lastApplied) || "{}") as JsonObject;
  await mergePatch(client, pathOf(object) + query, withRemovals(body, earlier));
}

/** A merge patch that also removes what only the earlier configuration had. */
function withRemovals(wanted: JsonObject, earlier: JsonObject): JsonObject {
  const entries = [...new Set([...Object.keys(wanted), ...Object.keys(earlier)])].map((name) => {
    const [now, then] = [wanted[name], earlier[name]];
    return [name, isJsonObject(now) && isJsonObject(then) ? withRemovals(now, then) : (now ?? null)] as const;
  });
  return Object.fromEntries(entries);
}

async function recordsOf(client: Client, release: string): Promise<readonly JsonObject[]> {
  const { body } = await client.send("GET", `${collectionOf("Secret")}?labelSelector=owner=helm,name=${release}`);
  return listAt(body, "items")
    .map((item) => ({ ...objectAt(item), kind: "Secret" }))
    .toSorted((a, b) => versionOf(a) - versionOf(b));
}

function versionOf(record: JsonObject | undefined): number {
  return Number(fieldAt(record, "metadata", "labels", "version") ?? 0);
}

function objectsIn(record: JsonObject | undefined): readonly Manifest[] {
  return JSON.parse(atob(textAt(record, "data", "release")) || "[]") as Manifest[];
}

async function setStatus(client: Client, record: JsonObject, status: string): Promise<void> {
  await mergePatch(client, `${pathOf(record as Manifest)}?fieldManager=Helm`, { metadata: { labels: { status } } });
}

/** `helm upgrade --install --history-max=2`. */
export async function helmUpgrade(
  client: Client,
  release: string,
  { objects, hasHook }: { readonly objects: readonly Manifest[]; readonly hasHook: boolean },
): Promise<void> {
  const records = await recordsOf(client, release);
  const deployed = records.findLast((one) => textAt(one, "metadata", "labels", "status") === "deployed");
  for (const old of records.slice(0, -1)) if (old !== deployed) await client.send("DELETE", pathOf(old as Manifest));
  const version = versionOf(records.at(-1)) + 1;
  const status = version === 1 ? "pending-install" : "pending-upgrade";
  const labels = { owner: "helm", name: release, version: String(version), status };
  const data = { release: btoa(JSON.stringify(objects)) };
  const record = manifest("Secret", `sh.helm.release.v1.${release}.v${version}`, { data }, { labels });
  if ((await client.send("POST", collectionOf("Secret"), { body: record })).code >= 300) return;
  if (hasHook) await runHook(client, release);
  const annotations = { "meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": namespace };
  for (const object of objects) {
    const owned = withField(object, ["metadata", "annotations"], annotations) as Manifest;
    if ((await serverSideApply(client, owned, "fieldManager=helm")).code >= 300)
      return setStatus(client, record, "failed");
  }
  for (const old of objectsIn(deployed))
    if (!objects.some((object) => jsonEqual(pathOf(object), pathOf(old)))) await remove(client, pathOf(old));
  if (deployed !== undefined) await setStatus(client, deployed, "superseded");
  await setStatus(client, record, "deployed");
}

async function runHook(client: Client, release: string): Promise<void> {
  const annotations = { "helm.sh/hook": "pre-install,pre-upgrade" };
  const job = manifest("Job", `${release}-hook`, { spec: { template: jobTemplate("hook", "true") } }, { annotations });
  if ((await client.send("GET", pathOf(job))).code === 200) await remove(client, pathOf(job));
  await client.send("POST", collectionOf("Job"), { body: job });
  await client.settle();
}

export async function helmUninstall(client: Client, release: string): Promise<void> {
  const records = await recordsOf(client, release);
  const last = records.at(-1);
  if (last === undefined) return;
  await setStatus(client, last, "uninstalling");
  for (const object of objectsIn(last)) await remove(client, pathOf(object));
  for (const record of records) await client.send("DELETE", pathOf(record as Manifest));
}

export async function remove(client: Client, path: string, propagationPolicy = "Background"): Promise<void> {
  await client.send("DELETE", path, { body: { apiVersion: "v1", kind: "DeleteOptions", propagationPolicy } });
}
