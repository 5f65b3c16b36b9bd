// An API server without controllers, and short ways to write to it, for the tests of undo.
import type { JsonObject } from "@keelson/api";
import type { UndoPlan } from "@keelson/undo";
import { askHistory } from "./history-client.ts";
import { createTestServer, type TestRequest, type TestServer } from "./test-server.ts";

/** The user and the program behind a request. */
export type Who = Pick<TestRequest, "user" | "headers">;
/** The fields of an object that the tests read. */
export type Stored = {
  metadata: { uid: string; managedFields: { manager: string }[] };
  spec: JsonObject;
  data: JsonObject;
};

/** Returns an administrator with this name. */
export const named = (commonName: string, agent = "kubectl/v1"): Who => ({
  user: { commonName, organizations: ["system:masters"] },
  headers: { "user-agent": agent },
});
/** The controller manager. */
export const controller = named("system:kube-controller-manager");
/** Returns the path of a collection of the core group in the namespace `default`. */
export const core = (resource: string): string => `/api/v1/namespaces/default/${resource}`;
/** Returns the path of a collection of the group `apps` in the namespace `default`. */
export const apps = (resource: string): string => `/apis/apps/v1/namespaces/default/${resource}`;
/** The path of the claims. */
export const claims = core("persistentvolumeclaims");
/** The path of the volumes. */
export const volumes = "/api/v1/persistentvolumes";
/** The spec of a minimal claim. */
export const claimSpec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
/** The spec of a minimal pod. */
export const podSpec = { containers: [{ name: "c", image: "i" }] };

/** The server of the running test. */
export let test: TestServer;

/** Starts a new server. Call it before each test. */
export async function startServer(clock: Parameters<typeof createTestServer>[0]): Promise<void> {
  test = await createTestServer(clock);
  await create(core("serviceaccounts"), "default");
}

/** Returns the revision of the write. */
export async function write(method: string, path: string, body?: object, who = named("ada")): Promise<number> {
  const patch = path.includes("fieldManager") ? "apply-patch+yaml" : "merge-patch+json";
  const headers = { ...who.headers, ...(method === "PATCH" && { "content-type": `application/${patch}` }) };
  const answer = await test.send({ method, path, body, ...who, headers });
  if (answer.code >= 300) throw new Error(answer.text());
  return test.store.revision();
}
/** Creates an object, and returns the revision. */
export const create = (
  path: string,
  name: string,
  rest: { metadata?: object } & Record<string, unknown> = {},
  who?: Who,
) => write("POST", path, { ...rest, metadata: { name, ...rest.metadata } }, who);
/** Returns the object at this path. */
export const read = async (path: string): Promise<Stored> => (await test.send({ path })).json() as Stored;
/** Returns the plan that takes back a revision. */
export const planOf = (revision: number, who?: Who): Promise<UndoPlan> =>
  askHistory(test, `undoplans?revision=${revision}&showSecrets=true&deleteData=true`, who);

/** Returns metadata that names the object at this path as the controller. */
export async function ownedBy(path: string): Promise<object> {
  const { apiVersion, kind, metadata } = (await test.send({ path })).json() as Record<string, Record<string, string>>;
  return {
    ownerReferences: [{ apiVersion, kind, name: metadata?.["name"], uid: metadata?.["uid"], controller: true }],
  };
}

/** A claim, and a volume of the same name. */
export async function bind(name: string, policy = "Delete", metadata: object = {}): Promise<number> {
  const revision = await create(claims, name, { metadata, spec: { ...claimSpec, volumeName: name } });
  const claimRef = { namespace: "default", name, uid: (await read(`${claims}/${name}`)).metadata.uid };
  const spec = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/data" }, claimRef };
  await create(volumes, name, { spec: { ...spec, persistentVolumeReclaimPolicy: policy } }, controller);
  return revision;
}

/** Returns the spec of a workload whose pods have `spec`. */
export function workload(more: object, spec: object = podSpec): { spec: object } {
  const labels = { app: "a" };
  return { spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec }, ...more } };
}

/** Returns the spec of a Job. */
export function job(image: string): { spec: object } {
  return { spec: { template: { spec: { containers: [{ name: "c", image }], restartPolicy: "Never" } } } };
}

/** A user who may do anything to these resources, and nothing else. */
export async function userWith(resources: readonly string[]): Promise<Who> {
  const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
  const apiGroups = ["", "apps", "history.keelson.io"];
  await create(`${rbac}/roles`, "r", { rules: [{ apiGroups, resources, verbs: ["*"] }] });
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "r" };
  await create(`${rbac}/rolebindings`, "r", { roleRef, subjects: [{ kind: "User", name: "bob" }] });
  return { user: { commonName: "bob", organizations: [] } };
}
