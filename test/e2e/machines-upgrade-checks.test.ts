// Proves that an upgrade which cannot work is refused before anything changes, and works once the operator has followed the
// message. KEELSON_EARLIER_RELEASE names a checkout of commit 72ed7fc0, and KEELSON_PACKAGE a Debian package of this one.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { Lab } from "../fixtures/machines/lab.ts";
import { LaterReleases } from "../fixtures/machines/later-releases.ts";
import { MachineLab, placeFlags, processesOn } from "../fixtures/machines/machine-lab.ts";
import { checkOutRelease } from "../harness/earlier-release.ts";
import { buildPackage } from "../interop/vm/packages.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";
import { eventually, keelson, runCommand, temporaryDirectory } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const release070 = "cbf1a943";

describe.skipIf(whyNoMachine() !== undefined)("an upgrade", { timeout: 900_000 }, () => {
  test("from an older release is told to go through 0.8.0, or to stop all machines", async () => {
    const lab = new Lab("hollow");
    onTestFinished(() => lab.close(), 60_000);
    const earlier = checkOutRelease(release070, join(lab.folder, "earlier"));
    const base = process.env["KEELSON_PACKAGE"] ?? join(lab.folder, "base.deb");
    if (!existsSync(base)) await buildPackage(base);
    const release = new LaterReleases(join(lab.folder, "releases"), base).build("91.0.0");
    Object.assign(lab.env, plainEnvironment, { KEELSON_RELEASE: earlier });
    await lab.act("up", "1", "1");
    await lab.kubectl("cp-1", "create", "configmap", "kept", "--from-literal=color=red");
    const reports = "-o=jsonpath={.items[*].metadata.annotations.keelson\\.dev/machine-report}";
    const versions = async () => (await lab.kubectl("cp-1", "get", "nodes", reports)).match(/\d+\.\d+\.\d+(?=")/g);
    const haveReported = async () => (await versions())?.filter((version) => version === "0.7.0").length === 2;
    await eventually("the reports of both machines", haveReported, 120_000);

    const advice = /runs 0\.7\.0: upgrade all machines to 0\.8\.0 first, or stop Keelson on all of them/;
    expect((await lab.keelson("cp-1", "upgrade", "--all", "--package", release)).err).toMatch(advice);
    expect((await lab.run("cp-1", ["test", "-e", "/var/lib/keelson/releases/selection.json"])).code).toBe(1);
    delete lab.env["KEELSON_RELEASE"];
    for (const name of ["cp-1", "worker-1"]) expect((await lab.keelson(name, "upgrade")).err).toMatch(advice);
    expect(await haveReported()).toBe(true);

    for (const action of ["cut", "boot"]) for (const name of ["cp-1", "worker-1"]) await lab.act(action, name);
    await eventually("the new reports", async () => (await versions())?.includes("0.7.0") === false, 180_000);
    expect(await lab.kubectl("cp-1", "get", "configmap", "kept", "-o=jsonpath={.data.color}")).toBe("red");
  });

  test("of a member of format 3 without room is told how much it needs", async () => {
    const folder = temporaryDirectory("earlier");
    const earlier = process.env["KEELSON_EARLIER_RELEASE"] ?? checkOutRelease("72ed7fc0", folder);
    const lab = new MachineLab("127.9.23");
    const machine = lab.machine("cp-1");
    const disk = join(machine.dataDir, "data/store");
    mkdirSync(disk, { recursive: true });
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=400m", "tmpfs", disk]);
    onTestFinished(async () => {
      lab.powerCut(machine);
      execFileSync("umount", ["--lazy", disk]);
      await lab.close([machine]);
      rmSync(folder, { recursive: true });
    });
    const init = [join(earlier, "services/cli/src/main.ts"), "init", ...placeFlags(machine)];
    const made = await runCommand(process.execPath, [...init, "--extra-args=store.data-format=3"], plainEnvironment);
    expect(made).toMatchObject({ code: 0 });
    await lab.kubectl(machine, "create", "configmap", "kept", "--from-literal=color=red");

    const { bavail, bsize } = statfsSync(disk);
    writeFileSync(join(disk, "filler"), new Uint8Array(bavail * bsize - 60 * 2 ** 20));
    const [agent] = processesOn(machine);
    const refused = await keelson("upgrade", "--root", machine.root);
    expect(refused.err).toMatch(/from format 3 to 4 needs \d+ MiB of free disk space, and \d+ MiB are free/);
    expect(processesOn(machine)[0]).toBe(agent);

    rmSync(join(disk, "filler"));
    expect(await keelson("upgrade", "--root", machine.root)).toMatchObject({ code: 0 });
    expect(readFileSync(join(machine.dataDir, "logs/store.log"), "utf8")).toContain('"from":3,"to":4');
    expect((await lab.kubectl(machine, "get", "configmap", "kept", "-o=jsonpath={.data.color}")).out).toBe("red");
  });
});
