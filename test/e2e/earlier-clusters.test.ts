// Proves that today's programs start on whole clusters that commit 421ee686 wrote, keep their CA, renew their expired
// certificates and serve their objects. test/compat/README.md describes the archives.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { MachineLab } from "../machines/machine-lab.ts";
import { eventually, keelson, onPath, type Ran, startLocalCluster, temporaryDirectory } from "./local-cluster.ts";

function unpack(archive: string, folder: string): void {
  mkdirSync(folder, { recursive: true });
  const path = join(import.meta.dirname, "../compat/format-2-421ee686", archive);
  execFileSync("tar", ["--no-same-owner", "-xzf", path, "-C", folder]);
}

/** The stored objects are what they were, and controllers act on them. */
async function expectShop(kubectl: (...words: string[]) => Promise<Ran>): Promise<void> {
  const get = async (object: string, path: string): Promise<string> => {
    const { code, out, err } = await kubectl("-n", "shop", "get", object, "-o", `jsonpath={${path}}`);
    if (code !== 0) throw new Error(err);
    return out;
  };
  expect(await eventually("the custom resource", () => get("widget/one", ".spec.sizes[*]"), 90_000)).toBe("1 2");
  expect(await get("configmap/settings", ".data.greeting")).toBe("größer");
  expect(await get("secret/login", ".data.password")).toBe(btoa("pw"));
  expect(await get("service/web", ".spec.ports[0].port")).toBe("80");
  expect(await get("deployment/web", ".spec.replicas")).toBe("2");
  expect(await kubectl("-n", "shop", "scale", "deployment/web", "--replicas=3")).toMatchObject({ code: 0 });
  await eventually("a third replica", async () => (await get("deployment/web", ".status.replicas")) === "3", 60_000);
}

describe.skipIf(!onPath("kubectl"))("clusters of 421ee686 (needs kubectl)", () => {
  test("`keelson up` starts a local cluster", async () => {
    const dataDir = temporaryDirectory("earlier");
    try {
      unpack("local-cluster.tar.gz", dataDir);
      const ca = (): string => readFileSync(join(dataDir, "pki/cluster-ca.crt"), "utf8");
      const before = ca();
      const cluster = await startLocalCluster(["--history=0"], dataDir);
      await expectShop((...words) => cluster.kubectl(...words));
      const history = async (...words: string[]) => (await keelson(...words, "-n", "shop", "--data-dir", dataDir)).out;
      expect(await history("blame", "configmap/settings")).toMatch(/^\d+ +kubernetes-admin \(kubectl\) .*greeting:/m);
      const creation = /^(\d+) .* deployment\/web +created$/m.exec(await history("log"))?.[1] ?? "";
      expect((await keelson("show", creation, "--data-dir", dataDir)).out).toMatch(
        /What followed:[^]*pod\/web-\S+ +created/,
      );
      expect(ca()).toContain(before);
    } finally {
      await keelson("down", "--data-dir", dataDir);
      rmSync(dataDir, { recursive: true, force: true });
    }
  });

  test("a control-plane machine boots", async () => {
    // The address that its settings and certificates name.
    const lab = new MachineLab("127.9.21");
    const machine = lab.machine("cp-1");
    try {
      unpack("control-plane.tar.gz", machine.root);
      const ca = (): string => readFileSync(join(machine.root, "etc/kubernetes/pki/ca.crt"), "utf8");
      const before = ca();
      lab.boot(machine);
      await expectShop((...words) => lab.kubectl(machine, ...words));
      expect(ca()).toContain(before);
    } finally {
      await lab.close([machine]);
    }
  });
});
