// Tests audit policy evaluation and the resulting events.
import { parseRequestInfo, parseQuery, type Attributes, type UserInfo } from "@keelson/rest";
import { expect, it } from "vitest";
import { legacyLine, truncated } from "./event.ts";
import { readAuditPolicy, recordingOf } from "./policy.ts";
import { AuditTrail } from "./trail.ts";

const alice: UserInfo = { name: "alice", uid: "7", groups: ["dev", "system:authenticated"], extra: {} };

function policyOf(rules: string): Parameters<typeof recordingOf>[0] {
  const read = readAuditPolicy(`apiVersion: audit.k8s.io/v1\nkind: Policy\n${rules}`);
  if (!read.ok) throw new Error(read.problems.join("; "));
  return read.value;
}

function asked(method: string, path: string, user = alice): Attributes {
  const info = parseRequestInfo(method, path, parseQuery(""));
  if (info === undefined) throw new Error(`${path} is malformed`);
  return { ...info, user };
}

it("the first rule that fits decides, and what none fits is not recorded", () => {
  const policy = policyOf(`
omitStages: [RequestReceived]
omitManagedFields: true
rules:
- {level: None, users: ["system:kube-proxy"], verbs: [watch]}
- {level: Request, userGroups: [ops], omitManagedFields: false}
- level: Metadata
  omitStages: [Panic]
  resources:
  - {group: "", resources: [secrets, "pods/log", "*/scale"]}
  - {group: apps, resources: ["deployments/*"], resourceNames: [web]}
- {level: RequestResponse, namespaces: [a]}
- {level: Metadata, nonResourceURLs: ["/healthz*", "/version"]}
`);
  const level = (method: string, path: string, user?: UserInfo): string =>
    recordingOf(policy, asked(method, path, user)).level;
  const core = "/api/v1/namespaces/b";
  const apps = "/apis/apps/v1/namespaces/b/deployments";
  expect([level("GET", `${core}/secrets`), level("GET", `${core}/pods/p`), level("GET", `${core}/pods/p/log`)]).toEqual(
    ["Metadata", "None", "Metadata"],
  );
  expect([level("GET", `${apps}/web`), level("GET", `${apps}/other`)]).toEqual(["Metadata", "None"]);
  expect(level("GET", `${core}/replicationcontrollers/r/scale`)).toBe("Metadata");
  expect(level("POST", "/api/v1/namespaces/a/pods")).toBe("RequestResponse");
  expect([level("GET", "/healthz/ping"), level("GET", "/version"), level("GET", "/metrics")]).toEqual([
    "Metadata",
    "Metadata",
    "None",
  ]);
  const ops = recordingOf(policy, asked("GET", "/metrics", { ...alice, groups: ["ops"] }));
  expect(ops).toEqual({ level: "Request", omitStages: new Set(["RequestReceived"]), omitManagedFields: false });
  // An unauthenticated request matches no rule that lists users.
  expect(recordingOf(policy, asked("GET", "/metrics", { ...alice, groups: ["ops"] }), false).level).toBe("None");
});

it("a policy that would not record what it seems to is refused with the field that is wrong", () => {
  const problems = (rules: string): readonly string[] => {
    const read = readAuditPolicy(`apiVersion: audit.k8s.io/v1\nkind: Policy\n${rules}`);
    return read.ok ? [] : read.problems;
  };
  expect(problems("rules: []")).toEqual(["loaded illegal policy with 0 rules"]);
  expect(problems("rules: [{level: Metadata, nonResourceURLs: [healthz, '/a*b'], namespaces: [x]}]")).toEqual([
    `rules[0].nonResourceURLs[0]: Invalid value: "healthz": non-resource URL rules must begin with a '/' character`,
    `rules[0].nonResourceURLs[1]: Invalid value: "/a*b": non-resource URL wildcards '*' must be the final character of the rule`,
    `rules[0].nonResourceURLs: Invalid value: ["healthz","/a*b"]: rules cannot apply to both regular resources and non-resource URLs`,
  ]);
  expect(problems("rules: [{level: None, resources: [{group: apps/v1}, {resourceNames: [a]}]}]")).toHaveLength(2);
  expect(problems("rules: [{level: None, omitStages: [Started]}]")[0]).toContain("allowed stages are RequestReceived");
});

it("an event tells who did what to which object, and only as much as its level allows", () => {
  const info = asked("POST", "/api/v1/namespaces/b/secrets");
  const request = {
    auditId: "x",
    uri: "/api/v1/namespaces/b/secrets?dryRun=All",
    info: { ...info, rest: "", underNamespace: true, nodeName: "" },
    user: alice,
    sourceIps: ["10.0.0.1"],
    userAgent: "kubectl",
    receivedMs: 0,
  };
  const event = (level: "Metadata" | "RequestResponse"): ReturnType<AuditTrail["event"]> => {
    const trail = new AuditTrail(request, { level, omitStages: new Set(["Panic"]), omitManagedFields: true });
    trail.sends({ kind: "Secret", metadata: { name: "s", managedFields: [{}] }, data: { a: "YQ==" } });
    trail.answers(201);
    trail.returns({ kind: "SecretList", items: [{ metadata: { name: "s", managedFields: [{}] } }] });
    expect(trail.event("Panic", 1, new Map())).toBeUndefined();
    return trail.event("ResponseComplete", 1, new Map([["a/b", "c"]]));
  };
  const whole = event("RequestResponse");
  const common = {
    auditID: "x",
    verb: "create",
    user: { username: "alice", uid: "7" },
    objectRef: { resource: "secrets", namespace: "b", name: "s", apiVersion: "v1" },
    responseStatus: { metadata: {}, code: 201 },
    requestReceivedTimestamp: "1970-01-01T00:00:00.000000Z",
    stageTimestamp: "1970-01-01T00:00:00.001000Z",
    annotations: { "a/b": "c" },
  };
  expect(whole).toMatchObject(common);
  expect(whole?.requestObject).toEqual({ kind: "Secret", metadata: { name: "s" }, data: { a: "YQ==" } });
  expect(whole?.responseObject).toEqual({ kind: "SecretList", items: [{ metadata: { name: "s" } }] });
  const bare = event("Metadata");
  expect(bare).toMatchObject(common);
  expect(JSON.stringify(bare)).not.toContain("YQ==");
  if (whole === undefined) throw new Error("there is an event");
  expect(legacyLine(whole)).toBe(
    '1970-01-01T00:00:00.000000Z AUDIT: id="x" stage="ResponseComplete" ip="10.0.0.1" method="create" user="alice" ' +
      'groups="\\"dev\\",\\"system:authenticated\\"" as="<self>" asgroups="<lookup>" user-agent="kubectl" ' +
      'namespace="b" uri="/api/v1/namespaces/b/secrets?dryRun=All" response="201"',
  );
  const size = JSON.stringify(whole).length;
  expect(truncated(whole, size)).toBe(whole);
  expect(truncated(whole, size - 1)).toMatchObject({ annotations: { "audit.k8s.io/truncated": "true", "a/b": "c" } });
  expect(truncated(whole, size - 1)).not.toHaveProperty("requestObject");
  expect(truncated(whole, 100)).toBeUndefined();
});

it("the group * stands for every API group", () => {
  const policy = policyOf(`rules: [{level: Metadata, resources: [{group: "*", resources: [jobs, pods]}]}]`);
  const levels = ["/api/v1/pods", "/apis/batch/v1/jobs", "/api/v1/nodes"].map(
    (path) => recordingOf(policy, asked("GET", path)).level,
  );
  expect(levels).toEqual(["Metadata", "Metadata", "None"]);
});
