// A pod that does not run leads to the one object and field that is wrong, and a healthy one to nothing.
import type { JsonObject } from "@keelson/api";
import { expect, test } from "vitest";
import { type Case, rootsOf } from "../../testing/cases.ts";
import { ago, app, condition, log, node, object, ownedBy, podStatus, states, warning } from "../../testing/objects.ts";

const pending = (message: string, spec: JsonObject = {}, container: JsonObject = {}) =>
  app("web", { status: states.unschedulable(`0/2 nodes are available: ${message}.`), spec, container });
const noMatch = "2 node(s) didn't match Pod's node affinity/selector";
const onN1 = { nodeSelector: { "kubernetes.io/hostname": "n1" } };
const terms = (key: string, value: string) => ({
  nodeSelectorTerms: [{ matchExpressions: [{ key, operator: "In", values: [value] }] }],
});
const apart = [{ topologyKey: "zone", labelSelector: { matchLabels: { app: "web" } } }];
const withClaim = { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] };
const claim = (spec: JsonObject, phase = "Pending") =>
  object("PersistentVolumeClaim", "data", {
    spec: { resources: { requests: { storage: "1Gi" } }, ...spec },
    status: { phase },
  });
const volume = (spec: JsonObject = {}) =>
  object("PersistentVolume", "disk", {
    spec: { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], ...spec },
  });
const unbound = pending("pod has unbound immediate PersistentVolumeClaims", withClaim);
const lease = (name: string, seconds: number) =>
  object("Lease", name, { spec: { holderIdentity: "n2_1", leaseDurationSeconds: 15, renewTime: ago(seconds) } });

test.for<Case>([
  [
    "a selector",
    [pending(noMatch, { nodeSelector: { disk: "ssd" } })],
    "NodeSelectorMismatch deployment/web asks for a node with disk=ssd, and there is none",
  ],
  [
    "an affinity",
    [
      pending(noMatch, {
        affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms("zone", "b") } },
      }),
    ],
    "NodeAffinityMismatch deployment/web asks for a node with zone In (b), and there is none",
  ],
  [
    "a selector that fits only a cordoned node",
    [pending(noMatch, onN1), node("n1", { spec: { unschedulable: true } })],
    "Cordoned node/n1 is cordoned",
  ],
  [
    "a taint",
    [pending(noMatch, onN1), node("n1", { spec: { taints: [{ key: "gpu", effect: "NoSchedule" }] } })],
    "TaintNotTolerated deployment/web does not tolerate the taint gpu:NoSchedule of n1",
  ],
  [
    "a request that no node could meet",
    [
      pending(
        "2 Insufficient cpu, 1 Insufficient memory",
        {},
        { resources: { requests: { cpu: "6", memory: "1Gi" } } },
      ),
    ],
    "InsufficientCpu deployment/web requests 6 of cpu for each pod, and the largest node that it can use has 4",
  ],
  [
    "full nodes",
    [pending("2 Insufficient memory", {}, { resources: { requests: { memory: "1Gi" } } })],
    "InsufficientMemory deployment/web requests 1Gi of memory for each pod, which is not free on the 2 nodes that it can use",
  ],
  [
    "a full node beside a dead one",
    [pending("1 Insufficient memory"), node("n2", { status: condition("Ready", "Unknown") })],
    "KubeletStopped node/n2 has a kubelet that no longer reports",
  ],
  [
    "anti-affinity",
    [
      pending("2 node(s) didn't match pod anti-affinity rules", {
        affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: apart } },
      }),
    ],
    "PodAntiAffinityConflict deployment/web must keep away from pods with app=web by zone, and no node is left",
  ],
  [
    "spreading",
    [
      pending("2 node(s) didn't match pod topology spread constraints (missing required label)", {
        topologySpreadConstraints: apart,
      }),
    ],
    "TopologySpreadConflict deployment/web must spread pods with app=web by zone, and nodes lack that label",
  ],
  [
    "a host port",
    [
      pending(
        "2 node(s) didn't have free ports for the requested pod ports",
        {},
        { ports: [{ containerPort: 8080, hostPort: 80 }] },
      ),
    ],
    "HostPortConflict deployment/web asks for the host port 80, which is taken on every node that it can use",
  ],
  [
    "a volume that is too small",
    [unbound, claim({ resources: { requests: { storage: "3Gi" } } }), volume()],
    "VolumeTooSmall persistentvolumeclaim/data asks for a size of 3Gi, and persistentvolume/disk has 1Gi",
  ],
  [
    "a volume of another class",
    [unbound, claim({ storageClassName: "fats" }), volume({ storageClassName: "fast" })],
    "StorageClassMismatch persistentvolumeclaim/data asks for the storage class fats, and persistentvolume/disk has fast",
  ],
  [
    "a volume with other access",
    [unbound, claim({ accessModes: ["ReadWriteMany"] }), volume()],
    "AccessModeMismatch persistentvolumeclaim/data asks for access as ReadWriteMany, and persistentvolume/disk has ReadWriteOnce",
  ],
  [
    "a released volume",
    [unbound, claim({}), volume({ claimRef: { name: "data", uid: "earlier" } })],
    "InUse persistentvolume/disk is still reserved for another or an earlier claim named data",
  ],
  [
    "a class that does not exist",
    [unbound, claim({ storageClassName: "fast" })],
    "NotFound storageclass/fast does not exist",
  ],
  [
    "a volume whose node was deleted",
    [
      pending("2 node(s) had volume node affinity conflict", withClaim),
      claim({ volumeName: "disk" }, "Bound"),
      volume({ nodeAffinity: { required: terms("kubernetes.io/hostname", "n3") } }),
    ],
    "NotFound node/n3 does not exist",
  ],
  [
    "a scheduler that has stopped",
    [app("web", { status: { phase: "Pending" } }), lease("kube-system/kube-scheduler", 300)],
    "SchedulerStopped node/n2 runs no working scheduler (kube-scheduler)",
  ],
  [
    "another scheduler",
    [app("web", { status: { phase: "Pending" }, spec: { schedulerName: "batch" } })],
    "AwaitingScheduler pod/web-1-0 waits for the scheduler batch",
  ],
])("placement: %s", ([, parts, ...roots]) => {
  expect(rootsOf(parts)).toEqual(roots);
});

const pulling = (message: string, spec: JsonObject = {}) => [
  app("web", { status: states.waiting("ImagePullBackOff", "Back-off"), spec }),
  warning("Pod/web-1-0", "Failed", message),
];
const fromSecret = { env: [{ name: "PASSWORD", valueFrom: { secretKeyRef: { name: "db", key: "password" } } }] };
const creating = app("web", { status: states.waiting("ContainerCreating") });
const rejected = (rejection: string, spec: JsonObject = {}) => app("web", { rejection, spec });

test.for<Case>([
  [
    "a tag",
    pulling('failed to resolve reference "x": x: not found'),
    "ImageNotFound deployment/web names the image registry.test/app:1, which does not exist",
  ],
  [
    "a registry's name",
    pulling("dial tcp: lookup registry.test: no such host"),
    "RegistryUnresolvable deployment/web names the image registry.test/app:1, whose registry's name does not resolve",
  ],
  [
    "a pull Secret",
    pulling("401 Unauthorized", { imagePullSecrets: [{ name: "pull" }] }),
    "NotFound secret/pull does not exist",
  ],
  [
    "a key",
    [
      app("web", { status: states.waiting("CreateContainerConfigError", "no key"), container: fromSecret }),
      object("Secret", "db", { data: { pass: "eA==" } }),
    ],
    "KeyNotFound secret/db has no key password",
  ],
  [
    "a command",
    [
      app("web", {
        status: states.crashing({
          reason: "StartError",
          message: 'unable to start: exec: "srve": executable file not found in $PATH',
        }),
      }),
    ],
    "CommandNotRunnable deployment/web has a command that the image of container main cannot run",
  ],
  [
    "a mount after the node's restart",
    [
      app("web", {
        status: podStatus({ state: { terminated: { exitCode: 255, reason: "Unknown", finishedAt: ago(90) } } }),
      }),
      warning("Pod/web-1-0", "FailedMount", 'MountVolume.SetUp failed for volume "data" : hostPath type check failed'),
    ],
    "MountFailed deployment/web has the volume data, which cannot be mounted",
  ],
  [
    "the network plug-in",
    [
      creating,
      warning(
        "Pod/web-1-0",
        "FailedCreatePodSandBox",
        "failed to setup network for sandbox: no IP addresses available",
      ),
    ],
    "NetworkPluginFailed node/n1 has a network plug-in that does not work",
  ],
  [
    "a kubelet whose node still looks ready",
    [creating, lease("kube-node-lease/n1", 300)],
    "KubeletStopped node/n1 has a kubelet that no longer reports",
  ],
  [
    "the runtime",
    [
      app("web", { status: states.unready }),
      node("n1", { status: condition("Ready", "False", { message: "container runtime is down" }) }),
    ],
    "RuntimeDown node/n1 has a container runtime that does not answer",
  ],
  [
    "an eviction",
    [
      app("web", { status: { phase: "Failed", reason: "Evicted", message: "low on memory" } }),
      node("n1", {
        status: {
          conditions: [
            { type: "Ready", status: "True" },
            { type: "MemoryPressure", status: "True" },
          ],
        },
      }),
    ],
    "NodeUnderPressure node/n1 reports MemoryPressure",
  ],
  [
    "an account",
    [rejected('serviceaccount "web" not found', { serviceAccountName: "web" })],
    "NotFound serviceaccount/web does not exist",
  ],
  [
    "a quota",
    [
      rejected("exceeded quota: small, requested: pods=1, used: pods=2, limited: pods=2"),
      object("ResourceQuota", "small"),
    ],
    "QuotaExceeded resourcequota/small has no room for more pods",
  ],
  [
    "a range",
    [
      rejected("maximum cpu usage per Container is 1"),
      object("LimitRange", "range", {
        spec: { limits: [{ type: "Container", max: { cpu: "1" }, default: { cpu: "2" } }] },
      }),
    ],
    "LimitRangeViolated limitrange/range does not allow the resources of deployment/web",
  ],
  [
    "a controller manager that has stopped",
    [
      app("web", {
        deployment: { metadata: { generation: 2 }, spec: { replicas: 3 }, status: { observedGeneration: 1 } },
      }),
      lease("kube-system/kube-controller-manager", 300),
    ],
    "ControllerStopped node/n2 runs no working controller manager (kube-controller-manager)",
  ],
])("start: %s", ([, parts, ...roots]) => {
  expect(rootsOf(parts)).toEqual(roots);
});

const probed = (probe: string, handler: JsonObject, status: JsonObject) =>
  app("web", { status, container: { [probe]: handler } });
const unhealthy = (message: string) => warning("Pod/web-1-0", "Unhealthy", message);
const readyAgain = (restartCount: number, exit: JsonObject, runningSeconds = 10) =>
  podStatus({
    ready: true,
    restartCount,
    state: { running: { startedAt: ago(runningSeconds) } },
    lastState: { terminated: { startedAt: ago(runningSeconds + 30), finishedAt: ago(runningSeconds), ...exit } },
  });
const evicted = (index: number, seconds: number) =>
  object("Pod", `web-1-${index}`, {
    metadata: { ...ownedBy(object("ReplicaSet", "web-1")), creationTimestamp: ago(seconds) },
    status: { phase: "Failed", reason: "Evicted", message: 'Usage of EmptyDir volume "tmp" exceeds the limit "1Mi".' },
  });
const refused = "probe failed: dial tcp: connect: connection refused";

test.for<Case>([
  [
    "a readiness probe's port",
    [probed("readinessProbe", { tcpSocket: { port: 8081 } }, states.unready), unhealthy(`Readiness ${refused}`)],
    "ProbePortMismatch deployment/web has a readiness probe that asks the port 8081, but the container serves 8080",
  ],
  [
    "a declared port on which nothing listens",
    [
      probed("readinessProbe", { tcpSocket: { port: 8080 } }, states.unready),
      unhealthy(`Readiness ${refused}`),
      log("web", ["listening on :3000"]),
    ],
    "ProbePortMismatch deployment/web has a readiness probe that asks the port 8080, but the container says that it listens on 3000",
  ],
  [
    "a probe's path",
    [
      probed("readinessProbe", { httpGet: { port: 8080, path: "/ok" } }, states.unready),
      unhealthy("Readiness probe failed: HTTP probe failed with statuscode: 404"),
    ],
    "ProbePathMismatch deployment/web has a readiness probe that asks for /ok, to which the answer is 404",
  ],
  [
    "a liveness probe that kills a pod which is ready at present",
    [
      probed("livenessProbe", { httpGet: { port: 8080, scheme: "HTTPS" } }, readyAgain(1, { exitCode: 137 })),
      unhealthy("Liveness probe failed: server gave HTTP response to HTTPS client"),
    ],
    "ProbeProtocolMismatch deployment/web has a liveness probe that speaks HTTPS to the port 8080, which does not",
  ],
  [
    "a liveness probe that leaves no time to start",
    [
      probed("livenessProbe", { tcpSocket: { port: 8080 } }, states.crashing({ exitCode: 137 })),
      unhealthy(`Liveness ${refused}`),
    ],
    "ProbeTooStrict deployment/web has a liveness probe that kills the container if it does not listen within 30 s of its start",
  ],
  [
    "a memory limit",
    [
      app("web", {
        status: readyAgain(1, { reason: "OOMKilled", exitCode: 137 }),
        container: { resources: { limits: { memory: "64Mi" } } },
      }),
    ],
    "MemoryLimitTooLow deployment/web limits container main to 64Mi of memory, and it uses more",
  ],
  [
    "crashes at the start, from which the pod has recovered",
    [app("web", { status: readyAgain(4, { exitCode: 1 }, 300) })],
  ],
  [
    "evictions between which the replacement is ready",
    [app("web"), evicted(1, 60), evicted(2, 30)],
    "VolumeFull deployment/web writes more to the volume tmp than its limit allows",
  ],
  ["evictions of last week", [app("web"), evicted(1, 600_000), evicted(2, 600_000)]],
  [
    "a command that ends",
    [app("web", { container: { command: ["true"] }, status: states.crashing({ exitCode: 0, reason: "Completed" }) })],
    "SettingInvalid deployment/web runs a command in container main that ends, where it must keep running",
  ],
  [
    "a node on which every probe times out",
    [
      ...["a", "b", "c"].flatMap((name) => [
        app(name, { status: states.unready }),
        warning(`Pod/${name}-1-0`, "Unhealthy", "Readiness probe failed: i/o timeout"),
      ]),
      app("web", { replicas: 3, spec: { nodeName: "n2" } }),
    ],
    "NodeSuspected node/n1 looks ready, but the pods of 3 workloads fail their probes there, and none elsewhere",
  ],
  [
    "a long grace period",
    [object("Pod", "worker", { metadata: { deletionTimestamp: ago(-3_000) }, status: states.ready })],
    "(progressing) Terminating pod/worker is being deleted",
  ],
  ["a restart of the node", [app("web", { status: readyAgain(7, { exitCode: 255, reason: "Unknown" }) })]],
  [
    "a container that has just started",
    [app("web", { service: null, status: podStatus({ state: { running: { startedAt: ago(5) } } }) })],
    "(progressing) ContainerNotReady pod/web-1-0 container main is not ready",
  ],
])("run: %s", ([, parts, ...roots]) => {
  expect(rootsOf(parts)).toEqual(roots);
});

test.for<Case>([
  [
    "a key",
    [app("web", { container: fromSecret }), object("Secret", "db")],
    "(latent) KeyNotFound secret/db has no key password",
  ],
  [
    "an account",
    [app("web", { spec: { serviceAccountName: "web" } })],
    "(latent) NotFound serviceaccount/web does not exist",
  ],
  [
    "a node's label",
    [app("web", { spec: { nodeSelector: { disk: "ssd" } } })],
    "(latent) NodeSelectorMismatch deployment/web asks for a node with disk=ssd, and there is none",
  ],
  [
    "a security standard",
    [
      app("web"),
      object("Namespace", "shop", { metadata: { labels: { "pod-security.kubernetes.io/enforce": "restricted" } } }),
    ],
    "(latent) PodSecurityViolated namespace/shop enforces the Pod Security Standard restricted:latest, which deployment/web violates",
  ],
  [
    "a quota that needs requests",
    [app("web"), object("ResourceQuota", "small", { spec: { hard: { "requests.cpu": "1" } } })],
    "(latent) QuotaExceeded resourcequota/small allows no pod that leaves its resources unspecified",
  ],
  [
    "an optional Secret, and a pull Secret",
    [
      app("web", {
        container: { envFrom: [{ secretRef: { name: "db", optional: true } }] },
        spec: { imagePullSecrets: [{ name: "pull" }] },
      }),
    ],
  ],
  ["a cordoned node that nothing needs", [app("web"), node("n2", { spec: { unschedulable: true } })]],
])("the next pod: %s", ([, parts, ...roots]) => {
  expect(rootsOf(parts)).toEqual(roots);
});
