// Tests that the outcome of a binding is reported correctly for every API response, including a lost one.
import type { EventNote, Pod } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient, ApiOutcome } from "@keelson/control";
import { podInfo } from "@keelson/scheduling";
import { describe, expect, it } from "vitest";
import { bindPod, type BinderWorld } from "./binder.ts";

const pod: Pod = { metadata: { name: "p", namespace: "d", uid: "u" }, spec: { containers: [{ name: "c" }] } };
const uncertain = new AppError("api.uncertain", "the answer is lost");

type Answers = { readonly bind: () => ApiOutcome<unknown>; readonly get?: () => ApiOutcome<Pod> };

function bind(answers: Answers): {
  readonly outcome: Promise<string>;
  readonly events: string[];
  readonly bodies: unknown[];
} {
  const events: string[] = [];
  const bodies: unknown[] = [];
  const client = {
    createSubresource: async (_type: unknown, _key: string, _subresource: string, body: unknown) => {
      bodies.push(body);
      return answers.bind();
    },
    get: async () => answers.get?.(),
  } as unknown as ApiClient;
  const world: BinderWorld = {
    client,
    clock: { monoMs: () => 0, wallMs: () => 0, after: () => ({ cancel: () => undefined }), soon: () => undefined },
    events: { record: (note: EventNote) => void events.push(`${note.reason}: ${note.message}`) },
    authority: undefined,
  };
  return { outcome: bindPod(world, podInfo(pod), "node-1", {}).then(({ kind }) => kind), events, bodies };
}

const refused = (code: number) => (): ApiOutcome<never> => ({ ok: false, status: { code, reason: "", message: "no" } });
const found =
  (nodeName: string, uid = "u") =>
  (): ApiOutcome<Pod> => ({ ok: true, object: { metadata: { uid }, spec: { containers: [], nodeName } } });
const lost = (): never => {
  throw uncertain;
};

describe("a binding", () => {
  it("names pod, uid and node, and is told as an event", async () => {
    const { outcome, events, bodies } = bind({ bind: () => ({ ok: true, object: {} }) });
    expect(await outcome).toBe("bound");
    expect(events).toEqual(["Scheduled: Successfully assigned d/p to node-1"]);
    expect(bodies).toMatchObject([
      { kind: "Binding", metadata: { name: "p", namespace: "d", uid: "u" }, target: { kind: "Node", name: "node-1" } },
    ]);
  });

  it("is moot when the pod is gone or taken, and failed otherwise", async () => {
    expect(await bind({ bind: refused(404) }).outcome).toBe("moot");
    expect(await bind({ bind: refused(409), get: found("node-2") }).outcome).toBe("moot");
    expect(await bind({ bind: refused(500), get: found("") }).outcome).toBe("failed");
  });

  it("that is answered with 500 may be done", async () => {
    expect(await bind({ bind: refused(500), get: found("node-1") }).outcome).toBe("bound");
  });

  it("that is refused because an unanswered attempt was there before is done", async () => {
    const { outcome, events } = bind({ bind: refused(409), get: found("node-1") });
    expect(await outcome).toBe("bound");
    expect(events).toEqual(["Scheduled: Successfully assigned d/p to node-1"]);
  });

  it("that is refused needs no node once the pod is on its way out, and is tried again otherwise", async () => {
    const leaving = (): ApiOutcome<Pod> => ({
      ok: true,
      object: { ...pod, metadata: { ...pod.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" } },
    });
    expect(await bind({ bind: refused(409), get: leaving }).outcome).toBe("moot");
    expect(await bind({ bind: refused(409), get: found("") }).outcome).toBe("failed");
  });

  it("whose answer is lost is settled by looking at the pod", async () => {
    expect(await bind({ bind: lost, get: found("node-1") }).outcome).toBe("bound");
    expect(await bind({ bind: lost, get: found("") }).outcome).toBe("failed");
    expect(await bind({ bind: lost, get: found("node-2") }).outcome).toBe("moot");
    expect(await bind({ bind: lost, get: found("node-1", "other") }).outcome).toBe("moot");
    expect(await bind({ bind: lost, get: refused(404) }).outcome).toBe("moot");
  });
});
