// Proves the mechanisms that work on any kind: references, an object's own words, comparison, and time.
import { type JsonObject, objectsAt } from "@keelson/api";
import { describe, expect, test } from "vitest";
import { type Case, inputOf, type Parts, rootsOf } from "../testing/cases.ts";
import {
  ago,
  app,
  condition,
  crd,
  custom,
  log,
  node,
  object,
  ownedBy,
  podStatus,
  repeated,
  states,
  warning,
  written,
} from "../testing/objects.ts";
import type { Found } from "./cluster/object-ref.ts";
import { diagnose } from "./diagnose.ts";
import { addressesMax, callDepthMax, inventoryMax, settingLengthMax } from "./limits.ts";

const day = 86_400;
const kinds = [crd("Widget", { subresources: { status: {} } }), crd("Gadget")];
const answerOf = (...parts: Parts) => diagnose(inputOf([kinds, ...parts]), { type: "all" });
const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index));
const withFields = ({ ref, object: own }: Found, fields: JsonObject): Found => ({ ref, object: { ...own, ...fields } });

const unready = (name: string, message = "", fields: JsonObject = {}) =>
  custom("Widget", name, { status: condition("Ready", "False", { message }), ...fields });
const notReady = (name: string): string => `ConditionUnmet widgets.example.com/${name} is not Ready`;
const exited = (pod: string): string =>
  `ContainerExited pod/${pod} container main exited with code 1 (CrashLoopBackOff)`;
const fromSecret = (name: string) => ({ container: { envFrom: [{ secretRef: { name } }] } });
const crashing = { status: states.crashing() };

describe("one cause is one problem", () => {
  const agents = object("DaemonSet", "net/agent", {
    spec: { template: { spec: { volumes: [{ name: "cni", hostPath: { path: "/etc/cni/net.d" } }] } } },
  });
  const deleted = { metadata: { deletionTimestamp: ago(600), finalizers: ["example.com/keep"] } };
  test.for<Case>([
    [
      "eleven that depend on one",
      [times(11, (index) => unready(`w${index}`, "", { spec: { dependsOn: [{ name: "base" }] } })), unready("base")],
      notReady("base"),
    ],
    ["two that have nothing in common", [unready("a"), unready("b", "a timeout")], notReady("a"), notReady("b")],
    [
      "a field that is named after the end of a kind",
      [
        crd("BackupStorageLocation"),
        custom("BackupStorageLocation", "default", { status: { phase: "Unavailable" } }),
        times(7, (index) => unready(`w${index}`, "no such bucket", { spec: { storageLocation: "default" } })),
      ],
      "ConditionUnmet backupstoragelocations.example.com/default reports phase: Unavailable",
    ],
    ...[{ persistentVolumeClaim: { claimName: "web-1-0-data" } }, { ephemeral: {} }].map((source): Case => [
      `a claim without its driver, as ${Object.keys(source).join()}`,
      [
        app("web", {
          spec: { volumes: [{ name: "data", ...source }] },
          status: states.unschedulable('running PreBind plugin "VolumeBinding": binding volumes: timed out'),
        }),
        object("PersistentVolumeClaim", "web-1-0-data", {
          metadata: { annotations: { "volume.kubernetes.io/storage-provisioner": "csi.example.com" } },
        }),
      ],
      "ClaimUnbound persistentvolumeclaim/web-1-0-data is not bound",
    ]),
    ["a name in a message", [unready("a", "dependency 'shop/base' is not ready"), unready("base")], notReady("base")],
    [
      "a dependent that names its owner",
      [
        unready("a"),
        custom("Gadget", "g", {
          metadata: ownedBy(unready("a")),
          spec: { widgetName: "a" },
          status: { phase: "Failed" },
        }),
      ],
      "ConditionUnmet gadgets.example.com/g reports phase: Failed",
    ],
    [
      "a missing Secret that the message names",
      [unready("a", 'secret "key" not found', { spec: { secretRef: { name: "key" } } })],
      "NotFound secret/key does not exist",
    ],
    [
      "the object that should create a Secret",
      [unready("a", "rate limited", { spec: { secretName: "key" } }), app("web", fromSecret("key"))],
      notReady("a"),
    ],
    [
      "the agent of the network plug-in",
      [
        node("n1", { status: condition("Ready", "False", { message: "NetworkPluginNotReady" }) }),
        agents,
        object("Pod", "net/agent-a", {
          metadata: ownedBy(agents),
          spec: { nodeName: "n1", hostNetwork: true },
          ...crashing,
        }),
        app("web", { status: states.waiting("ContainerCreating") }),
      ],
      exited("agent-a"),
    ],
  ])("%s", ([, parts, ...roots]) => expect(rootsOf([kinds, ...parts])).toEqual(roots));

  test("a volume that is being deleted waits for its claim", () => {
    const volume = object("PersistentVolume", "v", {
      ...deleted,
      spec: { claimRef: { namespace: "shop", name: "c" } },
    });
    const claim = object("PersistentVolumeClaim", "c", { ...deleted, spec: { volumeName: "v" } });
    expect(rootsOf([volume, claim], { type: "object", ref: volume.ref })).toEqual([
      expect.stringContaining("Finalizer persistentvolumeclaim/c"),
    ]);
  });
});

describe("an object speaks", () => {
  const again = (about: string, fields: JsonObject = {}) =>
    withFields(warning(about, "FailedBuild", "no subnet"), { count: 9, ...fields });
  const ingress = object("Ingress", "site");
  const recovered = withFields(warning("Ingress/site", "SuccessfullyReconciled", ""), {
    type: "Normal",
    lastTimestamp: ago(5),
  });
  const sidecar = { name: "proxy", ready: false, state: { running: { startedAt: ago(600) } } };
  const pulling = { name: "main", ready: false, state: { waiting: { reason: "ImagePullBackOff" } } };
  test.for<Case>([
    [
      "an Ingress without an address",
      [ingress, again("Ingress/site")],
      "WarningRepeated ingress/site keeps getting the warning FailedBuild",
    ],
    [
      "a custom object without a status",
      [custom("Widget", "w"), again("Widget/w")],
      "WarningRepeated widgets.example.com/w keeps getting the warning FailedBuild",
    ],
    ["a single warning", [ingress, again("Ingress/site", { count: 1 })]],
    ["a warning that has stopped", [ingress, again("Ingress/site", { lastTimestamp: ago(3_000) })]],
    ["a warning before a success", [ingress, again("Ingress/site"), recovered]],
    [
      "a missing image beside a sidecar whose probe fails",
      [
        app("web", { status: { phase: "Pending", containerStatuses: [sidecar, pulling] } }),
        warning("Pod/web-1-0", "Unhealthy", "Readiness probe failed: connection refused"),
        warning("Pod/web-1-0", "Failed", "Failed to pull image: not found"),
      ],
      "ImageNotFound deployment/web names the image registry.test/app:1, which does not exist",
    ],
    [
      "the name of a token's issuer is not called",
      [
        object("Service", "default/kubernetes"),
        app("apiserver", {
          spec: { hostNetwork: true },
          container: { args: ["--service-account-issuer=https://kubernetes.default.svc.cluster.local"] },
        }),
      ],
    ],
  ])("%s", ([, parts, ...roots]) => expect(rootsOf([kinds, ...parts])).toEqual(roots));

  const ready = { status: { ...condition("Ready", "True"), observedGeneration: 1 } };
  const unreplicated = { type: "Replicated", status: "False" };
  test.for<readonly [string, Parts]>([
    ["a status that is not understood", [custom("Widget", "w", { status: { phase: "Simmering" } })]],
    ["a spec that its controller has not seen", [custom("Widget", "w", { ...ready, metadata: { generation: 2 } })]],
    [
      "seems to work, but is not Replicated",
      [custom("Widget", "w", { status: { conditions: [...objectsAt(ready.status, "conditions"), unreplicated] } })],
    ],
    ["no status, unlike others", [custom("Widget", "w"), custom("Widget", "other", ready)]],
    ["is not configured", [unready("w", "no bucket is specified", { metadata: written(day, {}, "operator") })]],
    ["keeps getting a warning: no subnet", [app("web"), again("Deployment/web")]],
  ])("it is not known to be healthy: %s", ([text, parts]) => {
    expect(answerOf(...parts)).toMatchObject({ findings: [], unknown: [{ text: expect.stringContaining(text) }] });
  });

  test("it is healthy if it says so, or if its kind has no state", () => {
    expect(answerOf(custom("Widget", "w", ready), custom("Gadget", "g"))).toMatchObject({ findings: [], unknown: [] });
  });
});

describe("what fails is compared with what works", () => {
  const surroundings: Parts = [app("mysql"), object("Secret", "address")];
  const failing = (name: string): Parts => [
    app(name, { ...crashing, ...fromSecret("address") }),
    log(name, ["com.mysql.CommunicationsException: Communications link failure"], true),
  ];
  const working: Parts = [app("cart", { env: { DB_HOST: "mysql" } }), log("cart", ["started"])];
  const twin = (name: string) => app(name, { replicas: 2, spec: { nodeName: "n2" } }).slice(3);
  const client = "CallsFail deployment/web cannot connect to mysql";
  test.for<Case>([
    ["one client fails", [...surroundings, ...failing("web"), ...working], client],
    ["the only client has its address in a Secret", [...surroundings, ...failing("web")], client],
    [
      "the clients with one Secret fail",
      [...surroundings, ...failing("web"), ...failing("api"), ...working],
      "SettingInvalid secret/address is what the clients that cannot connect to service/mysql have in common",
    ],
    [
      "all clients fail",
      [...surroundings, ...failing("web"), ...failing("api")],
      "CallsFail service/mysql takes no connections, although its pods are ready",
    ],
    [
      "the replicas on one node fail",
      [app("a", crashing), app("b", crashing), twin("a"), twin("b")],
      "NodeSuspected node/n1 looks ready, but the pods of 2 workloads fail there, and none elsewhere",
    ],
    ["one replica fails", [app("a", crashing), twin("a")], exited("a-1-0")],
  ])("%s", ([, parts, ...roots]) => expect(rootsOf([kinds, ...parts])).toEqual(roots));

  test("the finding shows the difference", () => {
    expect(
      answerOf(...surroundings, ...failing("web"), ...working).findings[0]?.evidence.map(({ text }) => text),
    ).toContain("service/mysql is called with no such error by deployment/cart, without secret/address");
  });
});

describe("time", () => {
  const job = (seconds: number) =>
    object("Job", "run", { status: condition("Failed", "True", { lastTransitionTime: ago(seconds) }) });
  const since = (name: string, seconds: number, reason = "") =>
    custom("Widget", name, { status: condition("Ready", "False", { reason, lastTransitionTime: ago(seconds) }) });
  test.for<Case>([
    [
      "an old Job is over",
      [job(195 * day), object("Service", "web", { spec: { selector: { a: "b" } } })],
      "(latent) SelectsNoPod service/web selects no pod",
      "(over) JobFailed job/run has failed",
    ],
    ["last night's is not", [job(day / 2)], "JobFailed job/run has failed"],
    ["a controller has time for its work", [since("w", 60, "Upgrading")], `(progressing) ${notReady("w")}`],
    ["but not for ever", [since("w", day, "Upgrading")], notReady("w")],
  ])("%s", ([, parts, ...roots]) => expect(rootsOf([kinds, ...parts])).toEqual(roots));

  test("a chronic problem ranks below a new one that breaks less", () => {
    const user = withFields(since("user", 30 * day), { spec: { dependsOn: ["old"] } });
    const [first, second] = answerOf(since("old", 30 * day), user, since("new", 600)).findings;
    expect([first?.ref.name, first?.isChronic, second?.ref.name, second?.isChronic]).toEqual([
      "new",
      undefined,
      "old",
      true,
    ]);
  });

  test("an old Job is explained when it is named", () => {
    expect(rootsOf([job(195 * day)], { type: "object", ref: job(0).ref })).toEqual(["JobFailed job/run has failed"]);
  });
});

describe("the latest run of a series says how it is now", () => {
  const run = (name: string, days: number, phase: string, metadata: JsonObject = {}) =>
    custom("Gadget", name, {
      metadata: { creationTimestamp: ago(days * day + 60), ...metadata },
      status: { phase, ...(phase !== "InProgress" && { completionTimestamp: ago(days * day) }) },
    });
  const dated = (days: number, phase: string, stem = "weekly") => run(`${stem}-${20300000 - days}0100`, days, phase);
  const failed = (name: string): string => `ConditionUnmet gadgets.example.com/${name} reports phase: Failed`;
  const labelled = { labels: { "example.com/schedule-name": "weekly" } };
  const [latest, earlier] = [failed("weekly-202999980100"), `(over) ${failed("weekly-202999910100")}`];
  const job = (name: string, days: number, type: string) =>
    object("Job", name, {
      metadata: { creationTimestamp: ago(days * day) },
      status: condition(type, "True", { lastTransitionTime: ago(days * day) }),
    });
  test.for<Case>([
    ["all have failed", [dated(9, "Failed"), dated(2, "Failed")], latest, earlier],
    ["the latest has succeeded", [dated(9, "Failed"), dated(2, "Completed")], earlier],
    ["a cancelled run is no result", [dated(9, "Completed"), dated(2, "Failed"), dated(1, "Cancelled")], latest],
    ["nor is another schedule's", [dated(9, "Completed"), dated(2, "Failed"), dated(1, "Completed", "daily")], latest],
    ["a single run with a date is no series", [dated(9, "Failed")], earlier],
    ["a schedule's first run is one", [run("b-x7k2q", 3, "Failed", labelled)], failed("b-x7k2q")],
    [
      "a success ends an hour-old failure",
      [run("b-x7k2q", 0.1, "Failed", labelled), run("b-bcdfg", 0.05, "Completed", labelled)],
      `(over) ${failed("b-x7k2q")}`,
    ],
    [
      "one part of a run does not excuse another",
      [run("b-20291230-bcdfg", 2.1, "Failed"), run("b-20291230-x7k2q", 2, "Completed")],
      failed("b-20291230-bcdfg"),
    ],
    [
      "objects that are no runs",
      ["disk-1", "disk-2"].map((name) => custom("Gadget", name, { metadata: labelled, status: { phase: "Failed" } })),
      failed("disk-1"),
      failed("disk-2"),
    ],
    [
      "Jobs without their CronJob",
      [job("dump-31550000", 9, "Complete"), job("dump-31560000", 2, "Failed")],
      "JobFailed job/dump-31560000 has failed",
    ],
  ])("%s", ([, parts, ...roots]) => expect(rootsOf([kinds, ...parts])).toEqual(roots));

  test("a schedule is not healthy while its latest run has failed", () => {
    const schedule = custom("Schedule", "weekly", { status: { phase: "Enabled" } });
    const findingsWith = (phase: string) => {
      const input = inputOf([kinds, crd("Schedule"), schedule, run("b-1", 3, phase, labelled)]);
      return diagnose(input, { type: "object", ref: schedule.ref }).findings.map(({ ref }) => ref.name);
    };
    expect([findingsWith("Failed"), findingsWith("Completed")]).toEqual([["b-1", "weekly"], []]);
  });

  test("a CronJob whose last run lies in the future will not run until then", () => {
    const cronJob = (seconds: number) =>
      object("CronJob", "tick", { spec: { schedule: "* * * * *" }, status: { lastScheduleTime: ago(seconds) } });
    expect(rootsOf([cronJob(-2 * day)])).toEqual([expect.stringContaining(`will not run until ${ago(-2 * day)}`)]);
    expect(answerOf(cronJob(-1_200))).toMatchObject({ findings: [], unknown: [{ ref: { name: "tick" } }] });
    expect(answerOf(cronJob(-30))).toMatchObject({ findings: [], unknown: [] });
  });
});

describe("containers that ended together are one event of their node", () => {
  const restarted = (name: string, endedAgo = 2_100, lasted = day) => {
    const terminated = { exitCode: 255, reason: "Error", startedAt: ago(endedAgo + lasted), finishedAt: ago(endedAgo) };
    const state = { running: { startedAt: ago(endedAgo - 40) } };
    return app(name, { status: podStatus({ ready: true, restartCount: 4, state, lastState: { terminated } }) });
  };
  const all = times(13, (index) => restarted(`a${index}`, 2_100 + index));
  const together = (count: string): string => `node/n1 had the containers of ${count} end together`;
  const relapsed = (name: string): string => `ContainerExited pod/${name}-1-0 container main exited with code 255`;
  const returned = node("n1", { status: condition("Ready", "True", { lastTransitionTime: ago(2_070) }) });
  test.for<Case>([
    [
      "a restart",
      [...all, app("web", crashing)],
      exited("web-1-0"),
      `(over) NodeRestarted ${together("13 workloads")}`,
    ],
    [
      "a later crash",
      [...all, restarted("b", 600, 1_400)],
      relapsed("b"),
      `(over) NodeRestarted ${together("13 workloads")}`,
    ],
    [
      "one workload on a node that came back",
      [returned, restarted("a")],
      `(over) NodeRestarted ${together("1 workload")}`,
    ],
    ["others kept running", [...all, app("web")], `NodeSuspected ${together("13 workloads")}`],
    [
      "at different times",
      [restarted("a", 600), restarted("b", 1_200), restarted("c")],
      ...["a", "b", "c"].map(relapsed),
    ],
  ])("%s", ([, parts, ...roots]) => expect(rootsOf(parts)).toEqual(roots));

  test("a loop of short runs is not over", () => {
    const looping = times(3, (index) => restarted(`a${index}`, 100, 120));
    expect(rootsOf(looping)).toEqual([`NodeSuspected ${together("3 workloads")}`]);
  });
});

describe("what is absent supports no finding", () => {
  const stopped = (lasted: number) =>
    states.crashing({ exitCode: 0, reason: "Completed", startedAt: ago(60 + lasted) });
  const livenessProbe = { httpGet: { port: 8080 } };
  const ended = "ContainerExited pod/web-1-0 container main exited with code 0 (CrashLoopBackOff)";
  const command = ["nginx"];
  test.for<Case>([
    ["no command", [app("web", { status: stopped(1) })], ended],
    [
      "a probe may have stopped it",
      [app("web", { status: stopped(30), container: { command, livenessProbe } })],
      ended,
    ],
    [
      "the probe had no time",
      [app("web", { status: stopped(1), container: { command, livenessProbe } })],
      "SettingInvalid deployment/web runs a command in container main that ends, where it must keep running",
    ],
  ])("%s", ([, parts, ...roots]) => expect(rootsOf(parts)).toEqual(roots));

  test.for([[["unable to retrieve container logs for containerd://4f1c"]], [[]]])(
    "the current log explains a crash if the previous one is %j",
    ([previous = []]) => {
      const logs = [log("web", previous, true), log("web", ["fatal: no licence"])];
      expect(answerOf(app("web", crashing), ...logs).findings[0]?.detail).toBe("fatal: no licence");
    },
  );
});

test("a StatefulSet's pod gets the advice of the out-of-service taint only if its node does not answer", () => {
  const set = object("StatefulSet", "db");
  const pod = object("Pod", "db-0", {
    metadata: { ...ownedBy(set), deletionTimestamp: ago(600) },
    spec: { nodeName: "n1" },
  });
  const adviceIf = (status: string) =>
    answerOf(node("n1", { status: condition("Ready", status) }), set, pod).findings.flatMap(
      ({ advice }) => advice ?? [],
    );
  expect(adviceIf("Unknown")).toEqual([
    expect.stringMatching(/^Only if the machine is powered off.* n1 .*out-of-service/),
  ]);
  expect(adviceIf("False")).toEqual([]);
});

test.for<readonly [string, Parts]>([
  [
    "of the addresses",
    [app("web", { container: { args: times(addressesMax + 1, (index) => `http://h${index}.example.com`) } })],
  ],
  ["too long", [app("web", { env: { RULES: " ".repeat(settingLengthMax + 1) } })]],
  [
    "calls away",
    [
      ...times(callDepthMax + 1, (index) => app(`s${index}`, { env: { URL: `http://s${index + 1}` } })),
      app(`s${callDepthMax + 1}`, crashing),
    ],
  ],
  [
    "kinds of error",
    [app("web"), log("web", times(13, (index) => repeated(`lookup h${index}.example.com: no such host`)).flat())],
  ],
  [
    "in the inventory",
    [object("applications.argoproj.io", "all", { status: { resources: times(inventoryMax + 1, () => ({})) } })],
  ],
])("a limit that is reached is not known: %s", ([text, parts]) => {
  const input = inputOf(parts);
  const { unknown } = diagnose(input, { type: "object", ref: (input.objects[0] as Found).ref });
  expect(unknown).toContainEqual(expect.objectContaining({ reason: "NotRead", text: expect.stringContaining(text) }));
});
