// Proves on real connections that the API server and the store take a client for the user that upstream takes it for.
// `npm run parity -- identity` compares generated cases with kube-apiserver and etcd.
import { expect, onTestFinished, test } from "vitest";
import { temporaryDirectory } from "../../e2e/local-cluster.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { administrator, startApiServer } from "./api-server.ts";
import { startStore } from "./store.ts";
import { subjectOf } from "./subjects.ts";

test("the API server reads the last common name, and each header as one name in UTF-8", async () => {
  const [portBase = 0] = await freePorts(11);
  const server = await startApiServer("keelson", temporaryDirectory("identity"), portBase);
  onTestFinished(server.stop);
  for (const protocol of ["HTTP/1.1", "HTTP/2"] as const) {
    expect(await server.whoAmI(subjectOf("CN=root/O=a, b/CN=bob"), { protocol })).toMatchObject({
      username: "bob",
      groups: ["a, b", "system:authenticated"],
    });
    const groups = ["interns, finance", "CN=ops,OU=groups", "名前"];
    const headers = {
      "impersonate-user": ["josé", "root"],
      "impersonate-group": groups,
      "impersonate-extra-a": groups,
    };
    expect(await server.whoAmI(administrator, { protocol, headers })).toEqual({
      username: "josé",
      groups: [...groups, "system:authenticated"],
      extra: { a: groups },
    });
  }
  expect(await server.whoAmI(administrator, { headers: { "impersonate-user": ["system:node:n1"] } })).toMatchObject({
    groups: ["system:nodes", "system:authenticated"],
  });
  const node = subjectOf("O=system:nodes/CN=system:node:n1");
  const signer = "kubernetes.io/kube-apiserver-client-kubelet";
  expect(await server.admits(node, signer, node)).toBe(true);
  expect(await server.admits(node, signer, [...node, [["CN", "alice"]]])).toBe(false);
  const masters = [[["O", "system:masters", "bmp"]], [["CN", "alice"]]] as const;
  expect(await server.admits(administrator, "kubernetes.io/kube-apiserver-client", masters)).toBe(false);
}, 60_000);

test("the store reads the last common name", async () => {
  const [portBase = 0] = await freePorts(2);
  const store = await startStore("keelson", temporaryDirectory("identity"), portBase);
  onTestFinished(store.stop);
  expect(await store.readable(subjectOf("CN=root/CN=bob"))).toEqual([]);
  expect(await store.readable(subjectOf("CN=Users/CN=alice"))).toEqual(["alice"]);
}, 60_000);
