// Tests that orders, backoffs and deadlines on a node stay as they are when its wall clock is set. Virtual time.
import type { Container, PodSpec } from "@keelson/api";
import { createPrng, encodeBase64Url, utf8 } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { containerNameLabel, newMemory, planPod, podUidLabel, type RuntimePod } from "@keelson/pods";
import type { CertificateFacts, RpcChannel } from "@keelson/ports";
import { silentTelemetry } from "@keelson/sim";
import { criv1 } from "@keelson/wire/external";
import { describe, expect, test } from "vitest";
import { createSettableClock } from "../test/settable-clock.ts";
import { WorkerNode } from "../test/worker-node.ts";
import { renewalTimes } from "./certificates/renewal.ts";
import { RuntimeClient } from "./cri/runtime-client.ts";
import { PodTokens } from "./volumes/pod-tokens.ts";

const dayMs = 86_400_000;
const main: Container = { name: "main", image: "web:1" };

async function started(spec: Partial<PodSpec>) {
  const clock = createSettableClock();
  const node = new WorkerNode({ containers: [main], ...spec }, { clock, telemetry: silentTelemetry });
  return { clock, node: await node.start() };
}

/** Tokens of one hour, from an API server whose clock differs from the node's by `skewMs`. */
function tokensWith(skewMs: number) {
  const clock = createSettableClock();
  let issued = 0;
  const createSubresource = () => {
    const iat = Math.floor((clock.wallMs() + skewMs) / 1000);
    const claims = encodeBase64Url(utf8(JSON.stringify({ iat, exp: iat + 3600, jti: ++issued })));
    return Promise.resolve({ ok: true, object: { status: { token: `h.${claims}.s` } } });
  };
  const tokens = new PodTokens({ client: { createSubresource } as unknown as ApiClient, clock, prng: createPrng("t") });
  const issuedAfter = async (ms: number): Promise<number> => {
    await clock.advance(ms);
    await tokens.get({ metadata: {} }, { path: "token" }, () => Promise.resolve(undefined));
    return issued;
  };
  return { clock, issuedAfter };
}

test("the sandbox and container with the highest attempt are the newest, whatever their creation times", async () => {
  const labels = { [podUidLabel]: "u", [containerNameLabel]: "main" };
  const runs = [0, 1].map((attempt) => ({
    id: `r${attempt}`,
    metadata: { attempt },
    labels,
    annotations: {},
    mounts: [],
    createdAt: BigInt(9 - attempt) * 10n ** 17n,
    startedAt: 0n,
    finishedAt: 0n,
  }));
  const unary = (_method: unknown, { containerId }: { containerId?: string }) =>
    Promise.resolve({
      items: runs.map((run) => ({ ...run, state: criv1.PodSandboxState.SANDBOX_NOTREADY })),
      containers: runs,
      status: { ...runs.find(({ id }) => id === containerId), state: 2 },
    });
  const client = new RuntimeClient({ unary } as unknown as RpcChannel, () => Promise.resolve(""));
  const runtime = (await client.pods()).get("u") as RuntimePod;
  expect(runtime.containers.map(({ attempt }) => attempt)).toEqual([1, 0]);
  const { actions } = planPod({
    pod: { metadata: {}, spec: { containers: [main] } },
    runtime,
    memory: newMemory(0),
    nowMs: 0,
  });
  expect(actions.at(-1)).toEqual({ kind: "run-sandbox", attempt: 2 });
});

describe.each([-dayMs, dayMs])("with the clock set by %d ms", (stepMs) => {
  test("a restart backoff lasts as long as it would have, and then doubles", async () => {
    const { clock, node } = await started({});
    const runsAfter = async (ms: number): Promise<number> => {
      await node.update({});
      await clock.advance(ms);
      return node.configs.length;
    };
    await node.crash("main");
    await node.crash("main");
    clock.setBy(stepMs);
    expect([await runsAfter(5_000), await runsAfter(3_000)]).toEqual([2, 3]);
    await node.crash("main");
    expect([await runsAfter(15_000), await runsAfter(3_000)]).toEqual([3, 4]);
  });

  test("activeDeadlineSeconds counts the time that has passed", async () => {
    const { clock, node } = await started({ activeDeadlineSeconds: 60 });
    clock.setBy(stepMs);
    await node.update({});
    expect(node.pod.status?.phase).toBe("Running");
    await clock.advance(60_000);
    expect(node.pod.status?.reason).toBe("DeadlineExceeded");
  });

  test("the probes of an adopted container run", async () => {
    const readinessProbe = { exec: { command: ["ready"] }, initialDelaySeconds: 5 };
    const { clock, node } = await started({ containers: [{ ...main, readinessProbe }] });
    clock.setBy(stepMs);
    await node.start();
    await clock.advance(6_000);
    expect(node.condition("Ready")).toBe("True");
  });

  test("a token is replaced once", async () => {
    const { clock, issuedAfter } = tokensWith(0);
    await issuedAfter(0);
    clock.setBy(stepMs);
    expect([await issuedAfter(1_000), await issuedAfter(1_000)]).toEqual([2, 2]);
  });

  test("a token of an API server with the right time is replaced at 80 % of its life", async () => {
    const { issuedAfter } = tokensWith(-stepMs);
    expect([await issuedAfter(0), await issuedAfter(2_800_000), await issuedAfter(100_000)]).toEqual([1, 1, 2]);
  });

  test("a new certificate is renewed neither at once nor after it has expired", () => {
    const names = { commonName: "n", dnsNames: [], addresses: [] };
    const facts = { ...names, beginsMs: 2 * dayMs, endsMs: 2 * dayMs + 3_600_000 } as unknown as CertificateFacts;
    const wallMs = facts.beginsMs + stepMs;
    const due = renewalTimes(facts, names as never, { random: 0, wallMs, isNew: true });
    expect(Math.round(Math.min(due.atWallMs - wallMs, due.afterMs) / 60_000)).toBe(stepMs < 0 ? 42 : 21);
  });
});
