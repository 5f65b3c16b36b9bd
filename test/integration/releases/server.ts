// An API server in memory, with the few calls that the tests of this folder need.
import type { JsonObject } from "@keelson/api";
import { createVirtualClock } from "@keelson/sim";
import { expect } from "vitest";
import {
  createTestServer,
  type TestAnswer,
  type TestRequest,
} from "../../../services/apiserver/src/testing/test-server.ts";

export const core = "/api/v1/namespaces/default";
export const containers = [{ name: "c", image: "i" }];

export type Server = Awaited<ReturnType<typeof startServer>>;

export function userNamed(commonName: string): NonNullable<TestRequest["user"]> {
  return { commonName, organizations: [] };
}

export async function startServer(flags: readonly string[] = []) {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const test = await createTestServer(clock, flags);
  const send = (request: TestRequest): Promise<TestAnswer> => test.send(request);
  const post = (path: string, body: unknown): Promise<TestAnswer> => send({ method: "POST", path, body });
  const create = async (path: string, body: unknown): Promise<JsonObject> => {
    const answer = await post(path, body);
    expect(answer.code, answer.text()).toBe(201);
    return answer.json() as JsonObject;
  };
  const patch = (path: string, body: unknown, more: Partial<TestRequest> = {}): Promise<TestAnswer> =>
    send({
      ...more,
      method: "PATCH",
      path,
      body,
      headers: { "content-type": "application/merge-patch+json", ...more.headers },
    });
  let roles = 0;
  /** Grants verbs on one resource in all namespaces. */
  const grant = async (user: string, verbs: string, group: string, resource: string, name?: string): Promise<void> => {
    const metadata = { name: `role-${roles++}` };
    const rule = {
      verbs: verbs.split(" "),
      apiGroups: [group],
      resources: [resource],
      resourceNames: name === undefined ? [] : [name],
    };
    await create("/apis/rbac.authorization.k8s.io/v1/clusterroles", { metadata, rules: [rule] });
    await create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {
      metadata,
      roleRef: { kind: "ClusterRole", name: metadata.name },
      subjects: [{ kind: "User", name: user }],
    });
  };
  await create(`${core}/serviceaccounts`, { metadata: { name: "default" } });
  return { clock, send, post, create, patch, grant };
}
