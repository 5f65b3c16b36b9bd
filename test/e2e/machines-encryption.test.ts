// Proves that the generated keys reach every machine that runs an API server and no other, through joins, rotations, a
// machine that is down, a lost file and a takeover; and that a user's own configuration can come and go.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { keyringFileName, readKeyring } from "@keelson/components/encryption";
import { machineFiles } from "@keelson/machine";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { outputOf } from "../fixtures/machines/lab.ts";
import { type JoinLines, type LabMachine, MachineLab } from "../fixtures/machines/machine-lab.ts";
import { eventually, keelson, type Ran } from "./local-cluster.ts";

const lab = new MachineLab("127.9.83");
const [cp1, cp2, third, standby] = [
  lab.machine("cp-1"),
  lab.machine("cp-2"),
  lab.machine("third-3"),
  lab.machine("standby-4"),
];
const waitMs = 180_000;

const pki = ({ root }: LabMachine, name: string): string => machineFiles(root).pki(name);
const keyringOf = (machine: LabMachine) => readKeyring(pki(machine, keyringFileName));
const on = ({ root }: LabMachine, ...words: readonly string[]): Promise<Ran> => keelson(...words, "--root", root);
const succeed = async (running: Promise<Ran>): Promise<string> => outputOf(await running, []);
const status = async ({ dataDir }: LabMachine): Promise<string> => (await keelson("status", "--data-dir", dataDir)).out;

function kubectl(machine: LabMachine, ...words: readonly string[]): Promise<string> {
  return succeed(lab.kubectl(machine, `--server=https://${machine.address}:6443`, ...words));
}

async function passwordOn(machine: LabMachine): Promise<string> {
  return atob(await kubectl(machine, "get", "secret", "db", "-o=jsonpath={.data.password}"));
}

/** The provider and key of the stored Secret. */
async function storedWith({ dataDir }: LabMachine): Promise<string | undefined> {
  const stored = await succeed(keelson("etcdctl", "--data-dir", dataDir, "get", "/registry/secrets/default/db"));
  return /k8s:enc:(\w+):v1:([^:]+):/.exec(stored)?.slice(1).join(" ");
}

describe("the generated keys", { timeout: 600_000 }, () => {
  let lines: JoinLines;
  beforeAll(async () => {
    lines = await lab.init(cp1);
    await kubectl(cp1, "create", "secret", "generic", "db", "--from-literal=password=swordfish");
  }, 600_000);
  afterAll(() => lab.close([cp1, cp2, third, standby]));

  test("reach machines that join with a line from before a rotation, except a store-only one", async () => {
    const first = keyringOf(cp1).active;
    expect(await storedWith(cp1)).toBe(`aesgcm ${first}`);
    await succeed(on(cp1, "encryption", "rotate"));
    expect(keyringOf(cp1).active).not.toBe(first);
    expect(await storedWith(cp1)).toBe(`aesgcm ${keyringOf(cp1).active}`);

    await lab.join(cp2, lines.controlPlane);
    expect(await passwordOn(cp2)).toBe("swordfish");
    const placeOfThird = [
      "--store-only",
      "--root",
      third.root,
      "--apiserver-advertise-address",
      third.address,
      "--node-name",
      third.name,
    ];
    await succeed(keelson(...lines.controlPlane.split(" ").slice(1), ...placeOfThird));
    await lab.join(standby, lines.controlPlane, "--standby");
    for (const name of [keyringFileName, "backup-passphrase"]) {
      for (const machine of [cp2, standby])
        expect(readFileSync(pki(machine, name), "utf8")).toBe(readFileSync(pki(cp1, name), "utf8"));
      expect(existsSync(pki(third, name))).toBe(false);
    }
  });

  test("are not used before every machine has them, and the agents finish a rotation by themselves", async () => {
    const before = keyringOf(cp1);
    // The standby's store member still answers, so the rotation begins.
    const { supervisor } = JSON.parse(readFileSync(join(standby.dataDir, "run/processes.json"), "utf8")) as {
      supervisor: number;
    };
    process.kill(supervisor, "SIGSTOP");
    const { code, err } = await on(cp2, "encryption", "rotate", "--timeout=15s");
    lab.powerCut(standby);
    expect({ code, err }).toEqual({
      code: 1,
      err: expect.stringContaining("waiting for standby-4 to get the new key") as unknown,
    });
    expect(await status(cp1)).toContain("the rotation of the encryption key is unfinished");
    expect(await storedWith(cp1)).toBe(`aesgcm ${before.active}`);
    expect((await on(cp2, "encryption", "rotate")).err).toContain("standby-4 is down");

    lab.powerCut(cp1);
    for (const machine of [cp1, standby]) lab.boot(machine);
    await eventually("the end of the rotation", async () => !(await status(cp2)).includes("is unfinished"), waitMs);
    const after = keyringOf(cp1);
    expect(after.keys).toHaveLength(before.keys.length + 1);
    expect([keyringOf(cp2), keyringOf(standby)]).toEqual([after, after]);
    expect(await storedWith(cp2)).toBe(`aesgcm ${after.keys.at(-1)?.name}`);
  });

  test("come back to a machine that starts without them", async () => {
    lab.powerCut(cp2);
    for (const name of [keyringFileName, "backup-passphrase"]) rmSync(pki(cp2, name));
    lab.boot(cp2);
    await eventually("the Secret through cp-2", async () => (await passwordOn(cp2)) === "swordfish", waitMs);
    expect(keyringOf(cp2)).toEqual(keyringOf(cp1));
    expect(existsSync(pki(cp2, "backup-passphrase"))).toBe(true);
  });

  test("give way to a user's configuration, which is removed only when no Secret needs it", async () => {
    const path = join(cp1.root, "own.json");
    const own = { aescbc: { keys: [{ name: "mine", secret: btoa("k".repeat(32)) }] } };
    const change = (...flags: readonly string[]) => on(cp1, "reconfigure", ...flags);
    const useProviders = (...providers: readonly object[]): void => {
      const resources = [{ resources: ["secrets"], providers }];
      writeFileSync(
        path,
        JSON.stringify({ apiVersion: "apiserver.config.k8s.io/v1", kind: "EncryptionConfiguration", resources }),
      );
    };
    useProviders(own);
    const flag = `--extra-args=apiserver.encryption-provider-config=${path}`;
    await eventually("the new flag", () => succeed(change(flag)).then(() => true), waitMs);
    expect(await passwordOn(cp1)).toBe("swordfish");
    await kubectl(cp1, "label", "secret", "db", "written=own");
    expect(await storedWith(cp1)).toBe("aescbc mine");
    expect((await on(cp1, "encryption", "rotate")).err).toContain("rotate the keys in that file");
    const removal = "--remove-extra-args=apiserver.encryption-provider-config";
    expect((await change(removal)).err).toContain("encrypted with aescbc:v1:mine");

    const { keys, active } = keyringOf(cp1);
    useProviders({ aesgcm: { keys: keys.filter(({ name }) => name === active) } }, own);
    await succeed(change("--extra-args=apiserver.event-ttl=2h"));
    await kubectl(cp1, "label", "secret", "db", "written=generated", "--overwrite");
    await succeed(change(removal));
    expect([await passwordOn(cp1), await storedWith(cp1)]).toEqual(["swordfish", `aesgcm ${active}`]);
  });

  test("let a standby take over, and rotate again", async () => {
    await eventually(
      "a standby that could take over",
      async () => (await on(standby, "takeover", "--dry-run")).out.includes("its keys decrypt"),
      waitMs,
    );
    lab.powerCut(cp1, cp2, third);
    await succeed(on(standby, "takeover"));
    expect(await passwordOn(standby)).toBe("swordfish");
    await succeed(on(standby, "encryption", "rotate"));
    expect(await storedWith(standby)).toBe(`aesgcm ${keyringOf(standby).keys.at(-1)?.name}`);
  });
});
