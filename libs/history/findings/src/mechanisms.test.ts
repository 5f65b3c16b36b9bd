// Proves the mechanisms that work on any kind: references, an object's own words, comparison, and time.
import type { JsonObject } from "@keelson/api";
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
  test.for<readonly [string, Parts]>([
    ["a status that is not understood", [custom("Widget", "w", { status: { phase: "Simmering" } })]],
    ["a spec that its controller has not seen", [custom("Widget", "w", { ...ready, metadata: { generation: 2 } })]],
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
