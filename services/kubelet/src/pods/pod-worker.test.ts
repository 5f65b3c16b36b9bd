// Tests what a pod's worker starts and reports over time. Virtual time.
import type { Container, PodSpec } from "@keelson/api";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { WorkerNode } from "../../test/worker-node.ts";

const main: Container = { name: "main", image: "web:1" };
const sidecar: Container = { name: "side", image: "proxy:1", restartPolicy: "Always" };

function nodeWith(spec: Partial<PodSpec>): WorkerNode {
  const clock = createVirtualClock(async () => {
    for (let i = 0; i < 3; i++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
  return new WorkerNode({ containers: [main], ...spec }, { clock, telemetry: silentTelemetry });
}

test.each<Partial<PodSpec>>([
  { securityContext: { runAsNonRoot: true, runAsUser: 0 } },
  { securityContext: { runAsNonRoot: true }, containers: [{ ...main, securityContext: { runAsUser: 0 } }] },
  { securityContext: { runAsUser: 0 }, containers: [{ ...main, securityContext: { runAsNonRoot: true } }] },
])("runAsNonRoot keeps UID 0 from running: %j", async (spec) => {
  const node = await nodeWith(spec).start();
  expect(node.containers).toEqual([]);
  expect(node.pod.status?.containerStatuses?.[0]?.state?.waiting).toMatchObject({
    reason: "CreateContainerConfigError",
    message: expect.stringContaining("runAsUser breaks non-root policy") as string,
  });
});

test.each([
  [{ uid: undefined, username: "" }, { runAsUser: { value: 0n } }],
  [{ uid: undefined, username: "nobody" }, { runAsUsername: "nobody" }],
  [{ uid: 5, username: "" }, { runAsUser: { value: 5n } }],
])("runAsGroup alone runs as the image's user %j", async (imageUser, user) => {
  const node = nodeWith({ securityContext: { runAsGroup: 0 } });
  node.imageUser = imageUser;
  await node.start();
  expect(node.configs[0]?.linux?.securityContext).toMatchObject({ ...user, runAsGroup: { value: 0n } });
});

test("a pod with an unsafe sysctl fails without a sandbox", async () => {
  const node = await nodeWith({ securityContext: { sysctls: [{ name: "kernel.msgmax", value: "65536" }] } }).start();
  expect(node.history).toEqual([]);
  expect(node.pod.status).toMatchObject({ phase: "Failed", reason: "SysctlForbidden" });
});

test("a crashing sidecar makes its pod unready, but not uninitialized", async () => {
  const node = await nodeWith({ initContainers: [sidecar] }).start();
  const conditions = () => ["Initialized", "ContainersReady", "Ready"].map((type) => node.condition(type));
  await node.crash("side");
  await node.crash("side");
  expect(conditions()).toEqual(["True", "False", "False"]);
  await node.clock.advance(11_000);
  expect(conditions()).toEqual(["True", "True", "True"]);
});

test("Ready follows a readiness gate in both directions", async () => {
  const node = await nodeWith({ readinessGates: [{ conditionType: "gate" }] }).start();
  expect(node.condition("Ready")).toBe("False");
  for (const status of ["False", "True", "False", "True", undefined]) {
    const others = (node.pod.status?.conditions ?? []).filter(({ type }) => type !== "gate");
    const conditions = status === undefined ? others : [...others, { type: "gate", status }];
    await node.update({ status: { ...node.pod.status, conditions } });
    expect(node.condition("Ready")).toBe(status ?? "False");
  }
});

const command = (name: string) => ({ exec: { command: [name] } });
const hooked = { lifecycle: { postStart: { sleep: { seconds: 200 } } }, livenessProbe: command("live") };

test.each<[string, Partial<PodSpec>]>([
  ["a sidecar", { initContainers: [{ ...sidecar, ...hooked }] }],
  ["an earlier container", { containers: [{ name: "side", image: "proxy:1", ...hooked }, main] }],
])("the next container, probes and readiness wait for the postStart hook of %s", async (_what, spec) => {
  const node = nodeWith(spec);
  let probes = 0;
  node.exec = () => {
    probes++;
    return Promise.resolve(0);
  };
  await node.start();
  await node.clock.advance(190_000);
  expect([node.history, probes, node.pod.status?.phase]).toEqual([["run s0", "start side-0"], 0, "Pending"]);
  await node.clock.advance(10_000);
  expect([node.history.at(-1), probes, node.condition("Ready")]).toEqual(["start main-0", 1, "True"]);
});

test("a container whose postStart hook fails is stopped, and is never ready", async () => {
  const node = nodeWith({ restartPolicy: "Never", containers: [{ ...main, lifecycle: { postStart: command("no") } }] });
  const hook = Promise.withResolvers<number>();
  node.exec = () => hook.promise;
  await node.start();
  hook.resolve(1);
  await node.clock.advance(1_000);
  expect(node.pod.status?.phase).toBe("Failed");
  expect(node.statuses.filter(({ containerStatuses }) => containerStatuses?.[0]?.ready)).toEqual([]);
});

test("a kubelet restart keeps probe results, until the probes say otherwise", async () => {
  const startupProbe = { ...command("startup"), failureThreshold: 1 };
  const readinessProbe = { ...command("ready"), periodSeconds: 1, successThreshold: 3 };
  const node = await nodeWith({ containers: [{ ...main, startupProbe, readinessProbe }] }).start();
  await node.clock.advance(5_000);
  expect(node.condition("Ready")).toBe("True");
  const written = node.statuses.length;
  node.exec = (name) => Promise.resolve(name === "startup" ? 1 : 0);
  await node.start();
  await node.clock.advance(5_000);
  expect(node.history).toEqual(["run s0", "start main-0"]);
  expect(node.statuses.slice(written).filter(({ containerStatuses }) => !containerStatuses?.[0]?.ready)).toEqual([]);
  node.exec = () => Promise.resolve(1);
  await node.clock.advance(4_000);
  expect(node.condition("Ready")).toBe("False");
});

test.each([
  ["Always", ["stop s0", "run s1", "start main-1"]],
  ["Never", ["stop s0"]],
])("a sandbox that died is stopped once, with restartPolicy %s", async (restartPolicy, history) => {
  const node = await nodeWith({ restartPolicy }).start();
  node.sandboxes = node.sandboxes.map((sandbox) => ({ ...sandbox, ready: false }));
  await node.crash("main");
  await node.update({});
  expect(node.history.slice(2)).toEqual(history);
});

test("a new image does not wait out the old one's backoff", async () => {
  const node = await nodeWith({}).start();
  await node.crash("main");
  await node.crash("main");
  await node.update({ spec: { containers: [{ ...main }] } });
  expect(node.history.at(-1)).toBe("start main-1");
  await node.update({ spec: { containers: [{ ...main, image: "web:2" }] } });
  expect(node.history.at(-1)).toBe("start main-2");
});

test.each<[Partial<PodSpec>, string]>([
  [
    { securityContext: { seccompProfile: { type: "runtime/default" } } },
    'unknown seccompProfile.type "runtime/default"',
  ],
  [{ containers: [{ ...main, securityContext: { seccompProfile: { type: "" } } }] }, 'unknown seccompProfile.type ""'],
  [
    { securityContext: { appArmorProfile: { type: "runtimeDefault" } } },
    'unknown appArmorProfile.type "runtimeDefault"',
  ],
  [{ securityContext: { appArmorProfile: { type: "Localhost" } } }, 'invalid appArmorProfile.localhostProfile ""'],
  [
    { securityContext: { seccompProfile: { type: "Localhost", localhostProfile: "../x" } } },
    'invalid seccompProfile.localhostProfile "../x"',
  ],
  [{ securityContext: { supplementalGroupsPolicy: "strict" } }, 'unknown supplementalGroupsPolicy "strict"'],
])("a stored pod with a security value that is not understood does not run: %j", async (spec, message) => {
  const node = await nodeWith(spec).start();
  expect(node.containers).toEqual([]);
  expect(node.pod.status?.containerStatuses?.[0]?.state?.waiting).toEqual({
    reason: "CreateContainerConfigError",
    message,
  });
});

test("a container starts once the images of its volumes are there, and Strict groups reach the runtime", async () => {
  const node = await nodeWith({
    securityContext: { supplementalGroupsPolicy: "Strict" },
    volumes: [{ name: "model", image: { reference: "model:1" } }],
    containers: [{ ...main, volumeMounts: [{ name: "model", mountPath: "/m" }] }],
  }).start();
  expect(node.mountedImages).toEqual(["model:1"]);
  expect(node.configs[0]?.linux?.securityContext?.supplementalGroupsPolicy).toBe(1);
});

test.each([false, true])(
  "only a pod that may wait for a file server (%s) works without a permit",
  async (usesFileServer) => {
    const node = Object.assign(nodeWith({}), { usesFileServer });
    void node.work.withPermit(() => new Promise(() => undefined));
    await node.start();
    expect(node.containers).toHaveLength(usesFileServer ? 1 : 0);
  },
);

test("a crashing container waits no longer than the node's maximum", async () => {
  const node = nodeWith({});
  node.restartDelayMaxMs = 3_000;
  await node.start();
  for (let restartCount = 1; restartCount <= 4; restartCount++) {
    await node.crash("main");
    await node.clock.advance(4_000);
    expect(node.pod.status?.containerStatuses).toMatchObject([{ restartCount, ready: true }]);
  }
});

test("a container's status has the user that the runtime reports", async () => {
  const node = await nodeWith({ restartPolicy: "Never" }).start();
  const user = { uid: 0, gid: 5, supplementalGroups: [5, 7] };
  node.containers = node.containers.map((container) => ({ ...container, user }));
  await node.crash("main");
  expect(node.statuses.map((status) => status.containerStatuses?.[0]?.user)).toContainEqual({ linux: user });
});

const restartsAll = [{ action: "RestartAllContainers", exitCodes: { operator: "In", values: [1] } }];

test.each([false, true])(
  "a rule restarts all containers in their sandbox, init containers first (new kubelet: %s)",
  async (isNew) => {
    const init: Container = { name: "init", image: "setup:1" };
    const watcher: Container = { ...sidecar, restartPolicyRules: restartsAll };
    const node = await nodeWith({ restartPolicy: "Never", initContainers: [init, watcher] }).start();
    await node.crash("init", 0);
    for (const round of [1, 2, 3]) {
      node.history.length = 0;
      await node.crash("side");
      if (isNew) await node.start();
      await node.clock.advance(60_000);
      expect([node.history, node.condition("Ready")]).toEqual([[`start init-${round}`], "False"]);
      expect(node.containers.filter(({ phase }) => phase === "running")).toHaveLength(1);
      await node.crash("init", 0);
      await node.clock.advance(60_000);
      expect(node.history).toEqual(["init", "side", "main"].map((name) => `start ${name}-${round}`));
      expect([node.pod.status?.phase, node.condition("Ready"), node.condition("AllContainersRestarting")]).toEqual([
        "Running",
        "True",
        "False",
      ]);
    }
    const conditions = node.statuses.flatMap((status) => status.conditions ?? []);
    expect(conditions).toContainEqual(expect.objectContaining({ type: "AllContainersRestarting", status: "True" }));
    expect(node.statuses.map(({ phase }) => phase)).not.toContain("Failed");
    expect(node.containers.length).toBeLessThanOrEqual(6);
    await node.crash("main", 0);
    expect(node.pod.status?.phase).toBe("Succeeded");
  },
);

test("a container that keeps restarting all others backs off", async () => {
  const node = await nodeWith({
    restartPolicy: "Never",
    containers: [{ ...main, restartPolicy: "Never", restartPolicyRules: restartsAll }],
  }).start();
  await node.crash("main");
  await node.crash("main");
  expect(node.pod.status?.containerStatuses?.[0]?.state?.waiting?.reason).toBe("CrashLoopBackOff");
  await node.clock.advance(10_000);
  expect(node.history).toEqual(["run s0", "start main-0", "start main-1", "start main-2"]);
});

test("a running init container is resized in place, with an Event at the start and at the end", async () => {
  const sized = (cpu: string): PodSpec => ({
    containers: [main],
    initContainers: [{ name: "init", image: "setup:1", resources: { requests: { cpu } } }],
  });
  const node = await nodeWith(sized("100m")).start();
  await node.update({ spec: sized("200m") });
  expect(node.history).toEqual(["run s0", "start init-0", "resize init-0"]);
  expect(node.pod.status?.initContainerStatuses?.[0]?.resources).toEqual({ requests: { cpu: "200m" } });
  expect(node.events.filter((reason) => /^Resize[SC]/.test(reason))).toEqual(["ResizeStarted", "ResizeCompleted"]);
});

test("PodReadyToStartContainers is true before the image is there, and says why it is false", async () => {
  const node = nodeWith({ restartPolicy: "Never" });
  const image = Promise.withResolvers<void>();
  node.imagePresent = image.promise;
  await node.start();
  const condition = () => node.pod.status?.conditions?.find(({ type }) => type === "PodReadyToStartContainers");
  expect([node.containers, condition()?.status]).toEqual([[], "True"]);
  image.resolve();
  await node.clock.advance(1_000);
  await node.crash("main", 0);
  expect(condition()).toMatchObject({
    status: "False",
    reason: "PodSandboxNotReady",
    message: "pod sandbox is not ready",
  });
});

test("the Events Created and Started do not name the container", async () => {
  expect((await nodeWith({}).start()).eventMessages.slice(1)).toEqual(["Container created", "Container started"]);
});

test.each(["postStart", "preStop"])("a %s hook does not outlast its pod's grace period", async (hook) => {
  const node = await nodeWith({
    containers: [{ ...main, lifecycle: { [hook]: { sleep: { seconds: 600 } } } }],
  }).start();
  await node.update({
    metadata: { ...node.pod.metadata, deletionTimestamp: "2027-01-01T00:00:00Z", deletionGracePeriodSeconds: 5 },
  });
  expect(node.containers[0]?.phase).toBe(hook === "preStop" ? "running" : "exited");
  await node.clock.advance(5_000);
  expect([node.containers[0]?.phase, node.history.at(-1)]).toEqual(["exited", "stop s0"]);
});
