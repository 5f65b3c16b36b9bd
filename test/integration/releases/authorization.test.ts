// Tests the permissions that Kubernetes 1.35 to 1.37 added or narrowed.
import { beforeEach, describe, expect, it } from "vitest";
import { containers, core, type Server, startServer, userNamed } from "./server.ts";

const authentication = "authentication.k8s.io";
let server: Server;

beforeEach(async () => {
  server = await startServer();
});

describe("constrained impersonation", () => {
  const actAs = async (name: string, path: string, headers = {}): Promise<number> =>
    (await server.send({ path, user: userNamed("bot"), headers: { "impersonate-user": name, ...headers } })).code;

  it("needs a permission on the identity, one on the request, and the user's own", async () => {
    await server.grant("ada", "list", "", "*");
    await server.grant("bot", "impersonate:user-info", authentication, "users", "ada");
    expect(await actAs("ada", `${core}/pods`)).toBe(403);
    await server.grant("bot", "impersonate-on:user-info:list impersonate-on:user-info:get", "", "pods");
    expect(await actAs("ada", `${core}/pods`)).toBe(200);
    expect(await actAs("ada", `${core}/secrets`)).toBe(403);
    expect(await actAs("ada", `${core}/pods/p`)).toBe(403);
    await server.grant("eve", "list", "", "*");
    expect(await actAs("eve", `${core}/pods`)).toBe(403);
    expect(await actAs("ada", `${core}/pods`, { "impersonate-group": "staff" })).toBe(403);
    expect(await actAs("ada", `${core}/pods`, { "impersonate-uid": "1" })).toBe(403);
    expect(await actAs("ada", `${core}/pods`, { "impersonate-extra-a.io%2fb": "1" })).toBe(403);
  });

  it("never grants system:masters, and keeps users, service accounts and nodes apart", async () => {
    const account = "system:serviceaccount:default:default";
    for (const name of ["ada", account, "system:node:n1"]) await server.grant(name, "list", "", "pods");
    await server.grant("bot", "impersonate:user-info", authentication, "*");
    await server.grant("bot", "impersonate-on:user-info:list impersonate-on:serviceaccount:list", "", "pods");
    expect(await actAs("ada", `${core}/pods`, { "impersonate-group": "staff" })).toBe(200);
    expect(await actAs("ada", `${core}/pods`, { "impersonate-group": "system:masters" })).toBe(403);
    expect(await actAs("ada", `${core}/pods`, { "impersonate-group": "" })).toBe(403);
    expect(await actAs(account, `${core}/pods`)).toBe(403);
    expect(await actAs("system:node:n1", `${core}/pods`)).toBe(403);
    await server.grant("bot", "impersonate:serviceaccount", authentication, "serviceaccounts", "default");
    expect(await actAs(account, `${core}/pods`)).toBe(200);
    expect(await actAs(account, `${core}/pods`, { "impersonate-group": "staff" })).toBe(403);
  });

  it("gives an impersonated node its group", async () => {
    await server.grant("bot", "impersonate:arbitrary-node", authentication, "nodes", "n1");
    await server.grant("bot", "impersonate-on:arbitrary-node:list", "", "services");
    expect(await actAs("system:node:n1", `${core}/services`)).toBe(200);
    expect(await actAs("system:node:n2", `${core}/services`)).toBe(403);
  });

  it("rejects groups without a user", async () => {
    expect((await server.send({ path: `${core}/pods`, headers: { "impersonate-group": "staff" } })).code).toBe(400);
  });
});

it.each(["exec", "attach", "portforward"])("a WebSocket to pods/%s needs the verb create", async (subresource) => {
  const open = async (on: Server): Promise<string> => {
    const path = `${core}/pods/p/${subresource}`;
    return String(
      (await on.send({ path, user: userNamed("ada"), headers: { upgrade: "websocket" } })).json()["message"],
    );
  };
  const lenient = await startServer(["--feature-gates=AuthorizePodWebsocketUpgradeCreatePermission=false"]);
  for (const each of [server, lenient]) {
    await each.create(`${core}/pods`, { metadata: { name: "p" }, spec: { containers } });
    await each.grant("ada", "get", "", "*");
  }
  expect(await open(server)).toContain(`cannot create resource "pods/${subresource}"`);
  expect(await open(lenient)).toContain("does not have a host assigned");
  await server.grant("ada", "create", "", `pods/${subresource}`);
  expect(await open(server)).toContain("does not have a host assigned");
});

describe("the status of a ResourceClaim", () => {
  const group = "resource.k8s.io";
  const claims = `/apis/${group}/v1/namespaces/default/resourceclaims`;
  const device = { driver: "gpu.example.com", pool: "p", device: "d" };
  const onNode = { matchFields: [{ key: "metadata.name", operator: "In", values: ["n1"] }] };
  const allocation = {
    devices: { results: [{ request: "r", ...device }] },
    nodeSelector: { nodeSelectorTerms: [onNode] },
  };
  const driver = "system:serviceaccount:default:driver";
  const write = async (user: string, status: object, node = "n1"): Promise<number> => {
    const headers = { "impersonate-user": user, "impersonate-extra-authentication.kubernetes.io%2fnode-name": node };
    return (await server.patch(`${claims}/c/status`, { status }, { headers })).code;
  };

  beforeEach(async () => {
    const requests = [{ name: "r", exactly: { deviceClassName: "gpu" } }];
    await server.create(claims, { metadata: { name: "c" }, spec: { devices: { requests } } });
    await server.grant(driver, "patch", group, "resourceclaims/status");
  });

  it("is allocated only with a permission on resourceclaims/binding", async () => {
    expect(await write(driver, { allocation })).toBe(422);
    expect(await write("system:kube-scheduler", { allocation })).toBe(200);
  });

  it("takes a device's status only from its driver, on its node", async () => {
    expect(await write("system:kube-scheduler", { allocation })).toBe(200);
    await server.grant(
      driver,
      "associated-node:patch associated-node:update",
      group,
      "resourceclaims/driver",
      "other.example.com",
    );
    expect(await write(driver, { devices: [device] })).toBe(422);
    await server.grant(
      driver,
      "associated-node:patch associated-node:update",
      group,
      "resourceclaims/driver",
      device.driver,
    );
    expect(await write(driver, { devices: [device] }, "n2")).toBe(422);
    expect(await write(driver, { devices: [device] })).toBe(200);
    expect(await write("system:kube-scheduler", { devices: null })).toBe(422);
    expect(await write("system:kube-scheduler", { allocation: null, devices: null })).toBe(200);
  });
});
