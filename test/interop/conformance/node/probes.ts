// Liveness, readiness and startup probes.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { V1Pod, V1Probe } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Container, type Plain, shell, type TestContext, waits } from "../framework/test-context.ts";

/** How long a container that must not be restarted is watched; its probe runs every second. */
const WATCHED_MS = 20_000;

const eager: Plain<V1Probe> = { periodSeconds: 1, failureThreshold: 1, timeoutSeconds: 5 };
const healthFile: Plain<V1Probe> = { ...eager, exec: { command: ["cat", "/tmp/health"] } };
function restartsOf({ status }: V1Pod): number {
  return status?.containerStatuses?.[0]?.restartCount ?? 0;
}

async function start(context: TestContext, container: Container): Promise<void> {
  await context.pod({ containers: [container] }, { name: "probed" });
  await context.podUntil("probed", "the pod to run", ({ status }) => status?.phase === "Running");
}

async function isRestarted(context: TestContext, container: Container): Promise<void> {
  await start(context, container);
  await context.podUntil("probed", "a restart", (pod) => restartsOf(pod) > 0);
}

async function isNotRestarted(context: TestContext, container: Container): Promise<void> {
  await start(context, container);
  await sleep(WATCHED_MS);
  const pod = await context.read<V1Pod>("pods/probed");
  assert.equal(restartsOf(pod), 0);
  assert.equal(pod.status?.phase, "Running");
}

function grpcServer(context: TestContext, port: number): Container {
  const livenessProbe = { ...eager, failureThreshold: 3, initialDelaySeconds: 5, grpc: { port } };
  return agnhost(context, ["grpc-health-checking"], { livenessProbe });
}

export const tests: Tests = {
  'Probing container should be restarted with a exec "cat /tmp/health" liveness probe': (context) =>
    isRestarted(
      context,
      shell(context, `echo ok > /tmp/health; sleep 5; rm /tmp/health; ${waits}`, {
        livenessProbe: { ...healthFile, initialDelaySeconds: 2 },
      }),
    ),
  'Probing container should *not* be restarted with a exec "cat /tmp/health" liveness probe': (context) =>
    isNotRestarted(
      context,
      shell(context, `echo ok > /tmp/health; ${waits}`, { livenessProbe: { ...healthFile, initialDelaySeconds: 2 } }),
    ),

  "Probing container should be restarted with a /healthz http liveness probe": (context) =>
    isRestarted(
      context,
      agnhost(context, ["liveness"], {
        livenessProbe: { ...eager, initialDelaySeconds: 5, httpGet: { path: "/healthz", port: 8080 } },
      }),
    ),
  "Probing container should *not* be restarted with a /healthz http liveness probe": (context) =>
    isNotRestarted(
      context,
      agnhost(context, ["netexec"], {
        livenessProbe: {
          ...eager,
          failureThreshold: 3,
          initialDelaySeconds: 5,
          httpGet: { path: "/healthz", port: 8080 },
        },
      }),
    ),
  "Probing container should *not* be restarted with a tcp:8080 liveness probe": (context) =>
    isNotRestarted(
      context,
      // After ten seconds it answers with errors, but it goes on listening.
      agnhost(context, ["liveness"], {
        livenessProbe: { ...eager, initialDelaySeconds: 5, tcpSocket: { port: 8080 } },
      }),
    ),

  "Probing container should *not* be restarted with a GRPC liveness probe": (context) =>
    isNotRestarted(context, grpcServer(context, 5000)),
  // Nobody listens there.
  "Probing container should be restarted with a GRPC liveness probe": (context) =>
    isRestarted(context, grpcServer(context, 2333)),

  "Probing container should have monotonically increasing restart count": async (context) => {
    const livenessProbe = { ...eager, initialDelaySeconds: 5, httpGet: { path: "/healthz", port: 8080 } };
    await start(context, agnhost(context, ["liveness"], { livenessProbe }));
    let last = 0;
    // Between restarts the kubelet waits 10, 20, 40 … seconds.
    await context.podUntil(
      "probed",
      "five restarts",
      (pod) => {
        assert.ok(restartsOf(pod) >= last, `the count went from ${last} to ${restartsOf(pod)}`);
        last = restartsOf(pod);
        return last >= 5;
      },
      500_000,
    );
  },

  "Probing container with readiness probe should not be ready before initial delay and never restart": async (
    context,
  ) => {
    const initialDelaySeconds = 15;
    await context.pod(
      {
        containers: [
          agnhost(context, ["test-webserver"], {
            readinessProbe: { periodSeconds: 1, initialDelaySeconds, httpGet: { path: "/", port: 80 } },
          }),
        ],
      },
      { name: "probed" },
    );
    const pod = await context.podUntil(
      "probed",
      "the pod to be ready",
      (seen) => readyOf(seen)?.status === "True" && seen,
    );
    const started = pod.status?.containerStatuses?.[0]?.state?.running?.startedAt;
    const delayMs = timeOf(readyOf(pod)?.lastTransitionTime) - timeOf(started);
    assert.ok(delayMs >= initialDelaySeconds * 1000, `ready after ${delayMs} ms`);
    assert.equal(restartsOf(pod), 0);
  },

  "Probing container with readiness probe that fails should never be ready and never restart": async (context) => {
    await start(context, shell(context, waits, { readinessProbe: { ...eager, exec: { command: ["false"] } } }));
    await sleep(WATCHED_MS);
    const pod = await context.read<V1Pod>("pods/probed");
    assert.equal(readyOf(pod)?.status, "False");
    assert.equal(restartsOf(pod), 0);
  },
};

function readyOf({ status }: V1Pod) {
  return status?.conditions?.find(({ type }) => type === "Ready");
}

/** Times are text in what the API server sends. */
function timeOf(time: Date | undefined): number {
  return new Date(time ?? Number.NaN).getTime();
}
