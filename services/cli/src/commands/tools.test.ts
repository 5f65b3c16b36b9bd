// Proves that a flag on etcdctl's command line replaces its environment variable, and that a snapshot gets a single
// endpoint.
import { expect, it } from "vitest";
import { endpointsFor, withoutFlags } from "./tools.ts";

it("leaves out the variables of flags that were given", () => {
  const env = { PATH: "/bin", ETCDCTL_ENDPOINTS: "a", ETCDCTL_CACERT: "b", ETCDCTL_INSECURE_SKIP_TLS_VERIFY: "true" };
  expect(withoutFlags(env, ["get", "endpoints"])).toEqual(env);
  expect(withoutFlags(env, ["--endpoints", "x", "--insecure-skip-tls-verify=false", "get", "k"])).toEqual({
    PATH: "/bin",
    ETCDCTL_CACERT: "b",
  });
});

it("takes a backup from one member that is ready", () => {
  const report = {
    store: { endpoints: ["a", "b"], ca: undefined, cert: undefined, key: undefined },
    processes: [
      { kind: "store", address: "a", ready: false },
      { kind: "store", address: "b", ready: true },
    ],
  } as unknown as Parameters<typeof endpointsFor>[1];
  expect(endpointsFor(["get", "k"], report)).toEqual(["a", "b"]);
  expect(endpointsFor(["snapshot", "save", "file"], report)).toEqual(["b"]);
});
