// Tests the files and modes produced by each volume source, and upstream's messages for missing objects and keys.
import { describe, expect, it } from "vitest";
import type { ConfigMap, PodSpec, Secret, Volume } from "@keelson/api";
import { encodeBase64, text, utf8 } from "@keelson/base";
import { filesSource, volumeFiles } from "./volume-files.ts";

const map: ConfigMap = {
  metadata: { name: "cm" },
  data: { a: "1", "b.txt": "zwei" },
  binaryData: { raw: encodeBase64(new Uint8Array([0, 255])) },
};
const secret: Secret = { metadata: { name: "s" }, data: { pin: encodeBase64(utf8("1234")) } };

/** `path mode content`, a file a line; or what is wrong. */
function files(volume: Omit<Volume, "name">, spec: PodSpec = { containers: [] }): readonly string[] | string {
  const source = filesSource({ name: "v", ...volume });
  if (source === undefined) return "no files";
  const result = volumeFiles({
    pod: { metadata: { name: "p", namespace: "n", labels: { x: 'a"b', k: "v" } }, spec },
    source,
    references: {
      configMap: (name) => (name === "cm" ? map : undefined),
      secret: (name) => (name === "s" ? secret : undefined),
    },
    token: ({ path }) => (path === "refused" ? { problem: "not today" } : { token: "t0ken" }),
    allocatable: { cpu: "4", memory: "8Gi" },
  });
  if (!result.ok) return result.message;
  return [...result.files].map(
    ([path, { bytes, mode, uid }]) => `${path} ${mode.toString(8)} ${text(bytes)}${uid === undefined ? "" : ` ${uid}`}`,
  );
}

const item = (key: string, path: string, mode?: number) => ({ key, path, ...(mode === undefined ? {} : { mode }) });
const field = (path: string, fieldPath: string) => ({ path, fieldRef: { fieldPath } });
const amount = (resource: string, divisor?: string) => ({
  path: "r",
  resourceFieldRef: { containerName: "c", resource, ...(divisor === undefined ? {} : { divisor }) },
});
const sized: PodSpec = { containers: [{ name: "c", resources: { limits: { cpu: "1250m" } } }] };

describe("ConfigMaps and Secrets", () => {
  it("become a file per key, with the volume's mode or the item's own", () => {
    expect(files({ configMap: { name: "cm" } })).toEqual(["raw 644 \0\ufffd", "a 644 1", "b.txt 644 zwei"]);
    expect(files({ secret: { secretName: "s", defaultMode: 0o400 } })).toEqual(["pin 400 1234"]);
    expect(files({ configMap: { name: "cm", items: [item("a", "x//./y", 0o600)] } })).toEqual(["x/y 600 1"]);
  });
  it.each([
    [{ configMap: { name: "gone" } }, 'configmap "gone" not found'],
    [{ secret: { secretName: "gone" } }, 'secret "gone" not found'],
    [{ configMap: { name: "cm", items: [item("z", "z")] } }, "configmap references non-existent config key: z"],
    [{ secret: { secretName: "s", items: [item("z", "z")] } }, "references non-existent secret key: z"],
    [{ configMap: { name: "cm", items: [item("a", "../out")] } }, "invalid path: must not contain '..': ../out"],
    [{ configMap: { name: "cm", items: [item("a", "..data")] } }, "invalid path: must not start with '..': ..data"],
    [{ configMap: { name: "cm", items: [item("a", "/etc/x")] } }, "invalid path: must be relative path: /etc/x"],
  ])("%j is refused: %s", (volume, message) => expect(files(volume)).toBe(message));
  it("may be missing where that is optional", () => {
    expect(files({ configMap: { name: "gone", optional: true } })).toEqual([]);
    expect(files({ secret: { secretName: "s", optional: true, items: [item("z", "z"), item("pin", "p")] } })).toEqual([
      "p 644 1234",
    ]);
  });
});

describe("the downward API", () => {
  it("tells labels as lines and resources in the divisor's unit", () => {
    expect(files({ downwardAPI: { items: [field("l", "metadata.labels")] } })).toEqual(['l 644 k="v"\nx="a\\"b"']);
    expect(files({ downwardAPI: { items: [amount("limits.cpu")] } }, sized)).toEqual(["r 644 2"]);
    expect(files({ downwardAPI: { items: [amount("limits.cpu", "1m")] } }, sized)).toEqual(["r 644 1250"]);
  });
  it("gives the node's amount where a container has no limit, and 0 where it asks for nothing", () => {
    expect(files({ downwardAPI: { items: [amount("limits.memory", "1Mi")] } }, sized)).toEqual(["r 644 8192"]);
    expect(files({ downwardAPI: { items: [amount("requests.memory")] } }, sized)).toEqual(["r 644 0"]);
  });
});

describe("projected volumes", () => {
  it("let later sources win, and name every problem", () => {
    const sources = [{ configMap: { name: "cm", items: [item("a", "f")] } }, { secret: { name: "s", items: [item("pin", "f")] } }]; // prettier-ignore
    expect(files({ projected: { sources } })).toEqual(["f 644 1234"]);
    const missing = [{ configMap: { name: "x" } }, { secret: { name: "y" } }, { configMap: { name: "x" } }];
    expect(files({ projected: { sources: missing } })).toBe('[configmap "x" not found, secret "y" not found]');
    expect(files({ projected: { sources: [{ clusterTrustBundle: { path: "b" } }] } })).toBe(
      "combination of signerName and labelSelector matched zero ClusterTrustBundles",
    );
  });
  it("keep a token from others when the user or the group is known", () => {
    const token = { projected: { sources: [{ serviceAccountToken: { path: "token" } }] } };
    const as = (runAsUser?: number, fsGroup?: number): PodSpec => ({
      securityContext: { runAsUser, fsGroup },
      containers: [{ name: "c" }, { name: "d" }],
    });
    expect(files(token, as())).toEqual(["token 644 t0ken"]);
    expect(files(token, as(1000))).toEqual(["token 600 t0ken 1000"]);
    expect(files(token, as(undefined, 2000))).toEqual(["token 600 t0ken"]);
    const differing: PodSpec = { containers: [{ name: "c", securityContext: { runAsUser: 1 } }, { name: "d" }] };
    expect(files(token, differing)).toEqual(["token 644 t0ken"]);
    expect(files({ projected: { sources: [{ serviceAccountToken: { path: "refused" } }] } })).toBe(
      "failed to fetch token: not today",
    );
  });
});
