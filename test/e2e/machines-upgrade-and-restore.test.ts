// Proves that a cluster of the previous release, with its history and a running continuous backup, is upgraded by that
// release's `upgrade --all`, and is then restored on new machines to moments from before and after the upgrade.
import { join } from "node:path";
import { productVersion } from "@keelson/base";
import type { ClusterStatus } from "@keelson/machine";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { checkOutRelease } from "../harness/earlier-release.ts";
import { adminKubeconfig, Lab, outputOf } from "../machines/lab.ts";
import { LaterReleases } from "../machines/later-releases.ts";
import { plainEnvironment } from "../suite/bundled-programs.ts";
import { buildPackage } from "../vm/packages.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const previous = { commit: "fb3e4d07", version: "0.5.0" };
const asAdmin = `--kubeconfig=${adminKubeconfig}`;
const names = ["cp-1", "cp-2", "cp-3", "worker-1"];
const limitMs = 1_200_000;

describe.skipIf(whyNoMachine() !== undefined)(`a cluster installed by ${previous.commit}`, () => {
  let lab: Lab;
  let location: string;

  async function keelson(name: string, ...words: readonly string[]): Promise<string> {
    const out = outputOf(await lab.keelson(name, ...words), words);
    process.stdout.write(`${name}$ keelson ${words.join(" ")}\n${out}`);
    return out;
  }

  /** Writes the color to a ConfigMap and a Secret, and tags that moment with it. */
  async function setColor(color: string): Promise<void> {
    const object = { apiVersion: "v1", metadata: { name: "theme" } };
    await lab.apply("cp-1", JSON.stringify({ ...object, kind: "ConfigMap", data: { color } }));
    await lab.apply("cp-1", JSON.stringify({ ...object, kind: "Secret", stringData: { color } }));
    await keelson("cp-1", "tag", color, asAdmin);
  }

  /** The colors in the ConfigMap's history, oldest first. */
  async function pastColors(name: string): Promise<string[]> {
    const log = await keelson(name, "log", "configmap/theme", "--patch", asAdmin);
    return [...log.matchAll(/^\+ +color: (\w+)$/gm)].map(([, color = ""]) => color).toReversed();
  }

  async function expectAllOn(version: string): Promise<void> {
    const isSo = async (): Promise<boolean> => {
      const { machines } = JSON.parse((await lab.keelson("cp-1", "status", "--all", "--json")).out) as ClusterStatus;
      return machines.filter((one) => one.version === version && one.notReady.length === 0).length === names.length;
    };
    await eventually(`healthy machines with ${version}`, isSo, 180_000);
  }

  beforeAll(async () => {
    lab = new Lab("hollow");
    location = join(lab.folder, "backup");
    Object.assign(lab.env, plainEnvironment, {
      KEELSON_RELEASE: checkOutRelease(previous.commit, join(lab.folder, "previous")),
      KEELSON_BACKUP_PASSPHRASE: "correct horse battery staple",
    });
    await lab.act("up", "3", "1");
  }, limitMs);
  afterAll(() => lab.close());

  test("is upgraded while its backup runs, and keeps its history", { timeout: limitMs }, async () => {
    await expectAllOn(previous.version);
    await setColor("red");
    expect(await keelson("cp-2", "backup", "continuous", "--to", location)).toContain("timeline 1");
    await setColor("green");

    const built = join(lab.folder, "built.deb");
    await buildPackage(built);
    const release = new LaterReleases(join(lab.folder, "releases"), built).build(productVersion);
    await keelson("cp-1", "upgrade", "--all", "--min-ready=3s", "--package", release);
    await expectAllOn(productVersion);

    await setColor("blue");
    await setColor("black");
    expect(await pastColors("cp-3")).toEqual(["red", "green", "blue", "black"]);
    const isShipped = async (): Promise<boolean> =>
      (await keelson("cp-1", "backup", "verify", location)).includes("tag black");
    await eventually("the last tag in the backup", isShipped, 120_000);
    expect((await lab.keelson("cp-1", "status")).out).not.toMatch(/warning: .*continuous backup/);
    for (const name of names) await lab.act("lose", name);
  });

  // The restored history begins where the backup does.
  test.each([
    { tag: "blue", octet: "21", colors: ["green", "blue"] },
    { tag: "green", octet: "22", colors: ["green"] },
  ])("is restored to the tag $tag on a new machine", { timeout: limitMs }, async ({ tag, octet, colors }) => {
    const name = `new-${octet}`;
    delete lab.env["KEELSON_RELEASE"];
    await lab.act("on", name, octet);
    onTestFinished(async () => void (await lab.act("lose", name)), 60_000);
    await keelson(name, "restore", location, "--to", tag);
    const colorOf = (kind: string): Promise<string> =>
      lab.kubectl(name, "get", kind, "theme", "-o", "jsonpath={.data.color}");
    expect([await colorOf("configmap"), atob(await colorOf("secret"))]).toEqual([tag, tag]);
    expect(await pastColors(name)).toEqual(colors);
  });
});
