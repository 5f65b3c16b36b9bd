// The shape of an answer: identities, order, traces, what is not known, and that no input makes the model throw.
import { isJsonObject, isList, type JsonValue, objectAt } from "@keelson/api";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { builtinRef, displayName } from "./cluster/object-ref.ts";
import { diagnose } from "./diagnose.ts";
import { needsOf } from "./graph/edges.ts";
import { strip } from "./strip.ts";
import { inputOf, lineOf, type Parts, rootsOf } from "../testing/cases.ts";
import { ago, app, condition, log, object, ownedBy, states, warning, written } from "../testing/objects.ts";

const findingsOf = (parts: Parts) => diagnose(inputOf(parts), { type: "all" }).findings;
const crashing = { status: states.crashing() };
const fromSecret = { envFrom: [{ secretRef: { name: "db" } }] };

test("two faults are two roots, and the one that breaks more comes first", () => {
  const parts = [app("api", crashing), app("db", crashing), app("web", { env: { DB_HOST: "db" } })];
  expect(rootsOf(parts).map((line) => line.split(" ")[1])).toEqual(["pod/db-1-0", "pod/api-1-0"]);
});

test("pods with the same problem are one finding, whose identity outlives them", () => {
  const [one] = findingsOf([app("web", crashing)]);
  const [many] = findingsOf([app("web", { ...crashing, replicas: 4 }).filter(({ ref }) => ref.name !== "web-1-0")]);
  expect(many).toMatchObject({ id: one?.id, object: "pod/web-1-1", similar: 2, owner: { name: "web" } });
});

test("intended states are reported for a single object, and not for a namespace", () => {
  const input = inputOf([app("web", { deployment: { spec: { paused: true } } })]);
  const own = diagnose(input, { type: "object", ref: builtinRef("deployments.apps", "shop", "web") });
  expect(own.findings.map(lineOf)).toEqual(["(intended) Paused deployment/web is paused"]);
  expect(diagnose(input, { type: "namespace", namespace: "shop" })).toMatchObject({ findings: [], unknown: [] });
});

test("a Secret is judged by its users, and an object without any state is not known to be healthy", () => {
  const env = [{ name: "KEY", valueFrom: { secretKeyRef: { name: "db", key: "key" } } }];
  const secret = object("Secret", "db");
  const role = object("Role", "reader");
  const input = inputOf([app("web", { container: { env } }), secret, role]);
  expect(diagnose(input, { type: "object", ref: secret.ref }).findings.map(lineOf)).toEqual([
    "(latent) KeyNotFound secret/db has no key key",
  ]);
  expect(diagnose(input, { type: "object", ref: role.ref }).unknown).toMatchObject([
    { reason: "NotUnderstood", ref: role.ref },
  ]);
});

test("pods for which one stands all count as checked", () => {
  const { checked } = diagnose(inputOf([app("web", { ...crashing, replicas: 4 })]), { type: "all" });
  expect(checked.find(({ resource }) => resource === "pods")?.count).toBe(4);
});

test("a Secret whose keys could not be read is not known to lack one", () => {
  const env = [{ name: "KEY", valueFrom: { secretKeyRef: { name: "db", key: "key" } } }];
  const secret = object("Secret", "db");
  const input = {
    ...inputOf([app("web", { container: { env } }), secret]),
    unreadable: [{ read: secret.ref, reason: "forbidden" }],
  };
  expect(diagnose(input, { type: "all" })).toMatchObject({
    findings: [],
    unknown: [{ text: "secret/db in shop could not be read: forbidden" }],
  });
});

test("a namespace that cannot be deleted leads to the finalizer of what is left in it", () => {
  const deleted = { deletionTimestamp: ago(600) };
  const parts = [
    object("Namespace", "shop", { metadata: deleted }),
    object("ConfigMap", "old", { metadata: { ...deleted, finalizers: ["example.com/keep"] } }),
  ];
  expect(rootsOf(parts)).toEqual([
    "Finalizer configmap/old has the finalizer example.com/keep, which its controller has not removed",
  ]);
});

test("old ReplicaSets, the times of writes and Helm's labels tell what changed, without a credential", () => {
  const annotations = { "meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "shop" };
  const options = { ...crashing, deployment: { metadata: { annotations } }, container: fromSecret };
  const [deployment, set, ...rest] = app("web", { ...options, env: { MODE: "fast", TOKEN: "new" } });
  const [, old] = app("web", { ...options, env: { MODE: "safe", TOKEN: "old" } });
  if (deployment === undefined || set === undefined || old === undefined) throw new Error("an app has these");
  const revision = (name: string, number: string, seconds: number) => ({
    ...ownedBy(deployment),
    name,
    creationTimestamp: ago(seconds),
    annotations: { "deployment.kubernetes.io/revision": number },
  });
  const parts = [
    [deployment, ...rest],
    object("ReplicaSet", "web-1", { ...set.object, metadata: revision("web-1", "2", 700) }),
    object("ReplicaSet", "web-0", {
      spec: { ...objectAt(old.object, "spec"), replicas: 0 },
      metadata: revision("web-0", "1", 9_000),
    }),
    object("Secret", "db", { metadata: written(800, { "f:data": { "f:password": {} } }) }),
    object("Secret", "sh.helm.release.v1.shop.v7", {
      metadata: { creationTimestamp: ago(701), labels: { version: "7", status: "deployed" } },
    }),
  ];
  expect(rootsOf(parts)).toHaveLength(1);
  expect(findingsOf(parts)[0]?.evidence.map(({ source, text }) => `${source}: ${text}`)).toEqual([
    "trace: revision 2 changed spec.containers[main].env[MODE].value from safe to fast; changed spec.containers[main].env[TOKEN].value",
    "trace: the Helm release shop went to revision 7 (deployed)",
    "trace: secret/db, which it uses, was changed",
  ]);
  expect(diagnose({ ...inputOf(parts), hasHistory: true }, { type: "all" }).findings[0]?.evidence).toEqual([]);
});

test("a StatefulSet's ControllerRevisions tell what changed, and a change long before the problem is not offered", () => {
  const set = object("StatefulSet", "db", { spec: { replicas: 1 } });
  const pod = object("Pod", "db-0", { metadata: ownedBy(set), spec: { nodeName: "n1" }, ...crashing });
  const revision = (number: number, seconds: number) =>
    object("ControllerRevision", `db-${number}`, {
      metadata: { ...ownedBy(set), creationTimestamp: ago(seconds) },
      revision: number,
      data: { spec: { template: { spec: { containers: [{ name: "main", image: `db:${number}` }] } } } },
    });
  const tracesAt = (seconds: number) =>
    findingsOf([set, pod, revision(1, 80_000), revision(2, seconds)])[0]?.evidence.map(({ text }) => text);
  expect(tracesAt(700)).toEqual(["revision 2 changed spec.containers[main].image from db:1 to db:2"]);
  expect(tracesAt(70_000)).toEqual([]);
});

test("the needs are known also where nothing is wrong", () => {
  const edges = needsOf(inputOf([app("api"), app("web", { env: { API_URL: "http://api" }, container: fromSecret })]));
  expect(edges.map(({ from, why, to }) => `${displayName(from)} ${why} ${displayName(to)}`)).toEqual([
    "deployment/api uses serviceaccount/default",
    "deployment/web uses secret/db",
    "deployment/web uses serviceaccount/default",
    "deployment/web calls service/api",
    "service/api selects deployment/api",
    "service/web selects deployment/web",
  ]);
});

test("a stripped Secret has no value, also not in kubectl's copy of it, and stripped pods share their containers", () => {
  const annotations = { "kubectl.kubernetes.io/last-applied-configuration": "hunter2" };
  const secret = object("Secret", "db", {
    metadata: { annotations },
    data: { password: "hunter2" },
    stringData: { more: "hunter2" },
  });
  expect(JSON.stringify(strip(secret.ref, secret.object))).not.toContain("hunter2");
  const shared = new Map();
  const [first, second] = app("web", { replicas: 2 })
    .slice(2)
    .map((pod) => objectAt(strip(pod.ref, pod.object, shared), "spec")["containers"]);
  expect(first).toBe(second);
});

test("a custom resource may have anything in any field", async () => {
  const definition = object("CustomResourceDefinition", "widgets.example.com", {
    spec: { group: "example.com", names: { plural: "widgets", kind: "Widget" }, scope: "Namespaced" },
  });
  const metadata = { annotations: { a: "b" } };
  const widget = object("widgets.example.com", "blue", {
    metadata,
    spec: { replicas: 1 },
    status: condition("Ready", "False", { message: "no" }),
  });
  const background = [definition, app("web", crashing), warning("Pod/web-1-0", "BackOff", "again")];
  await fc.assert(
    fc.property(
      fc.array(fc.nat(), { maxLength: 5 }),
      fc.jsonValue(),
      fc.array(fc.string({ unit: "binary-ascii" })),
      (path, value, lines) => {
        const changed = { ref: widget.ref, object: objectAt(withValue(widget.object, path, value as JsonValue)) };
        const findings = findingsOf([changed, ...background, log("web", lines, true)]);
        expect(findings.length).toBeGreaterThan(0);
        expect(findings.flatMap(({ summary, detail, next }) => [summary, detail, next]).join()).not.toMatch(
          /[\p{Cc}\p{Cf}]/u,
        );
      },
    ),
    { seed: 1, numRuns: 100 },
  );
});

/** A copy in which the value at a path, given by positions among each level's children, is replaced. */
function withValue(old: JsonValue, [step, ...rest]: readonly number[], value: JsonValue): JsonValue {
  if (step === undefined) return value;
  if (isList(old)) return old.map((item, index) => (index === step % old.length ? withValue(item, rest, value) : item));
  const entries = isJsonObject(old) ? Object.entries(old) : [];
  return Object.fromEntries(
    entries.map(([name, item = null], index) => [
      name,
      index === step % entries.length ? withValue(item, rest, value) : item,
    ]),
  );
}

test("no name from an object or a log changes the path of a read, or becomes a flag of the next command", () => {
  const line = 'User "system:serviceaccount:shop:default" cannot get resource "--server=x" in API group ""';
  const input = inputOf([
    app("web", { ...crashing, container: { envFrom: [{ secretRef: { name: "../x" } }] } }),
    log("web", [line], true),
  ]);
  const { findings, missed } = diagnose({ ...input, reads: [] }, { type: "all" });
  expect(missed.filter(({ name }) => name.includes("/"))).toEqual([]);
  expect(findings.map(({ next }) => next).join()).not.toContain("--server");
});
