// For each action: the objects that it meets, its request, and what a second client may write while it runs.
import { formatYaml, type JsonObject, textAt } from "@keelson/api";
import type { ActionRequest } from "../../../services/dashboard/src/actions/actions.ts";
import { writtenPart } from "../../../services/dashboard/src/actions/action.ts";

/** The second client. It ignores a rejection, as when the action has deleted the object already. */
export type Client = (method: string, path: string, body?: object) => Promise<JsonObject>;

export type Situation = {
  readonly request: ActionRequest;
  /** By name. */
  readonly writes: Readonly<Record<string, () => Promise<unknown>>>;
};

/** `name` is that of a new namespace, and is free for a node. */
export type Arrange = (send: Client, name: string) => Promise<Situation>;

const template = { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "web", image: "web:1" }] } };
const deployment = { spec: { replicas: 2, selector: { matchLabels: { app: "web" } }, template } };
const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid: "1", controller: true };

/** Creates an object, and returns the writes that apply to any object. */
async function create(send: Client, collection: string, name: string, fields: object) {
  const path = `${collection}/${name}`;
  const post = (): Promise<JsonObject> =>
    send("POST", collection, { ...fields, metadata: { name, ...(fields as { metadata?: object }).metadata } });
  const patch = (body: object) => (): Promise<JsonObject> => send("PATCH", path, body);
  const writes = {
    "changes another field": patch({ metadata: { labels: { second: "client" } } }),
    "deletes it": () => send("DELETE", path),
    "creates it again": () => send("DELETE", path).then(post),
  };
  return { object: await post(), patch, writes };
}

const revisionOf = (object: JsonObject): number => Number(textAt(object, "metadata", "resourceVersion"));

async function workload(send: Client, namespace: string) {
  const created = await create(send, `/apis/apps/v1/namespaces/${namespace}/deployments`, "web", deployment);
  return { ...created, target: { resource: "deployments.apps", namespace, name: "web" } };
}

async function settings(send: Client, namespace: string, resource: "configmaps" | "secrets") {
  const data = (value: string) => ({ data: { key: btoa(value) } });
  const created = await create(send, `/api/v1/namespaces/${namespace}/${resource}`, "settings", data("first"));
  const set = (value: string) => created.patch(data(value));
  const writes = { ...created.writes, "changes the same field": set("the second client's") };
  return { ...created, set, writes, target: { resource, namespace, name: "settings" } };
}

async function node(send: Client, name: string, unschedulable: boolean) {
  const created = await create(send, "/api/v1/nodes", name, { spec: { unschedulable } });
  const writes = { ...created.writes, "does the same": created.patch({ spec: { unschedulable: !unschedulable } }) };
  return { ...created, writes, target: { resource: "nodes", namespace: "", name } };
}

export const situations: Readonly<Record<string, Arrange>> = {
  scale: async (send, namespace) => {
    const { target, writes, patch } = await workload(send, namespace);
    const request = { name: "scale", target, replicas: 0 } as const;
    return { request, writes: { ...writes, "scales it": patch({ spec: { replicas: 7 } }) } };
  },
  restart: async (send, namespace) => {
    const { target, writes, patch } = await workload(send, namespace);
    const request = { name: "restart", target, time: "2030-01-01T00:00:00Z" } as const;
    return { request, writes: { ...writes, "pauses it": patch({ spec: { paused: true } }) } };
  },
  cordon: async (send, name) => {
    const { target, writes } = await node(send, name, false);
    return { request: { name: "cordon", target }, writes };
  },
  uncordon: async (send, name) => {
    const { target, writes } = await node(send, name, true);
    return { request: { name: "uncordon", target }, writes };
  },
  delete: async (send, namespace) => {
    const { target, writes } = await settings(send, namespace, "configmaps");
    return { request: { name: "delete", target }, writes };
  },
  "edit with a conflict": async (send, namespace) => {
    const { target, writes, object, set } = await settings(send, namespace, "configmaps");
    const original = formatYaml(writtenPart(object));
    await set("a conflict")();
    return { request: { name: "edit", target, original, edited: original.replace(btoa("first"), "mine") }, writes };
  },
  "edit of stringData": async (send, namespace) => {
    const { target, writes, object } = await settings(send, namespace, "secrets");
    const original = formatYaml(writtenPart(object));
    return { request: { name: "edit", target, original, edited: `${original}\nstringData: {key: mine}` }, writes };
  },
  restore: async (send, namespace) => {
    const { target, writes, object, set } = await settings(send, namespace, "secrets");
    await set("later")();
    return { request: { name: "restore", target, to: revisionOf(object) }, writes };
  },
  "undo with a conflict": async (send, namespace) => {
    const { writes, set } = await settings(send, namespace, "configmaps");
    const revision = revisionOf(await set("wrong")());
    await set("a conflict")();
    return { request: { name: "undo", revision }, writes };
  },
  "undo of a creation": async (send, namespace) => {
    const { object, writes } = await settings(send, namespace, "configmaps");
    return { request: { name: "undo", revision: revisionOf(object) }, writes };
  },
  drain: async (send, name) => {
    const { target, patch } = await node(send, name, false);
    await send("POST", `/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: "default" } });
    const pod = (podName: string, ownerReferences: readonly object[]) =>
      create(send, `/api/v1/namespaces/${name}/pods`, podName, {
        metadata: { ownerReferences },
        spec: { ...template.spec, nodeName: name, terminationGracePeriodSeconds: 0 },
      });
    await pod("bare", []);
    const managed = await pod("managed", [owner]);
    const writes = {
      ...managed.writes,
      "orphans a pod": managed.patch({ metadata: { ownerReferences: null } }),
      "adds a bare pod": () => pod("late", []),
      "uncordons the node": patch({ spec: { unschedulable: null } }),
    };
    return { request: { name: "drain", target }, writes };
  },
};
