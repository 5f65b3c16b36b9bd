// Tests which API server rejections count as success, so that controllers do not retry them forever.
import { resources, type Action } from "@keelson/api";
import { expect, it } from "vitest";
import type { ApiClient, ApiFailure } from "../client/contract.ts";
import type { EventRecorder } from "../client/event-recorder.ts";
import { execute, type Executor } from "./execute.ts";

const object = { apiVersion: "v1", kind: "Pod", metadata: { name: "p", namespace: "a" } };
const create: Action = { verb: "create", type: resources.pods, object };
const remove: Action = { verb: "delete", type: resources.pods, key: "a/p", uid: undefined };

async function outcomeOf(action: Action, status: ApiFailure): Promise<string> {
  const refuse = async () => ({ ok: false as const, status });
  const client = { create: refuse, delete: refuse } as unknown as ApiClient;
  const recorder = { record: () => undefined } as unknown as EventRecorder;
  const executor: Executor = { client, recorder, component: "test" };
  return (await execute(executor, action, { traceparent: "" })).kind;
}

const forbidden = { code: 403, reason: "Forbidden", message: "no" };

it("creating in a namespace that is being deleted", async () => {
  const causes = [{ reason: "NamespaceTerminating", message: "", field: "metadata.namespace" }];
  expect(await outcomeOf(create, { ...forbidden, details: { causes } })).toBe("done");
  expect(await outcomeOf(create, forbidden)).toBe("refused");
});

it("deleting what is gone", async () => {
  expect(await outcomeOf(remove, { code: 404, reason: "NotFound", message: "no" })).toBe("done");
  expect(await outcomeOf(remove, forbidden)).toBe("refused");
});
