// Proves that a standby in another subnet gets the encryption keys that it missed while it was off, and that it says so and
// does not take over while it lacks one.
import { expect, onTestFinished, test } from "vitest";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { secondSite } from "../fixtures/machines/real-machines.ts";
import { eventually, type Ran } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const configuration = "/etc/kubernetes/encryption.yaml";
const waitMs = 180_000;
const readMetrics = `fetch("http://127.0.0.1:2382/metrics").then((r) => r.text()).then(console.log)`;
const closedPort = `add table ip closed
add chain ip closed orders { type filter hook forward priority 0; }
add rule ip closed orders tcp dport 7444 drop
`;

function encryptionWith(...names: readonly string[]): string {
  const keys = names.map((name) => ({ name, secret: btoa(name.padEnd(32, "x")) }));
  const resources = [{ resources: ["secrets"], providers: [{ aesgcm: { keys } }, { identity: {} }] }];
  return JSON.stringify({ apiVersion: "apiserver.config.k8s.io/v1", kind: "EncryptionConfiguration", resources });
}

test.skipIf(whyNoMachine() !== undefined)(
  "a standby gets the keys that it missed",
  { timeout: 1_200_000 },
  async () => {
    const lab = new Lab("hollow");
    onTestFinished(() => lab.close());
    const type = async (name: string, ...words: readonly string[]): Promise<Ran> => {
      const ran = await lab.keelson(name, ...words);
      process.stdout.write(`${name}$ keelson ${words.join(" ")}\n${ran.out}${ran.err}`);
      return ran;
    };
    const untilPrinted = (name: string, words: readonly string[], text: string): Promise<unknown> =>
      eventually(`"${text}" on ${name}`, async () => (await lab.keelson(name, ...words)).out.includes(text), waitMs);
    const metrics = async (): Promise<string> => (await lab.run("standby", [process.execPath, "-e", readMetrics])).out;
    const writeKeys = (name: string, keys: readonly string[]): Promise<Ran> =>
      lab.run(name, ["sh", "-c", `cat > ${configuration}`], encryptionWith(...keys));
    /** Writes a Secret that has the name of the first key. */
    const changeKeysWithoutStandby = async (...keys: readonly string[]): Promise<void> => {
      await lab.act("cut", "standby");
      await writeKeys("cp-1", keys);
      const flag = `--extra-args=apiserver.encryption-provider-config=${configuration}`;
      outputOf(await type("cp-1", "reconfigure", "--all", "--min-ready=1s", "--skip=standby", flag), []);
      await lab.kubectl("cp-1", "create", "secret", "generic", keys[0] ?? "", "--from-literal=word=swordfish");
    };

    await lab.act("up", "1", "0");
    await lab.act("on", "standby", String(secondSite + 1));
    const [, ...join] = (await type("cp-1", "token", "create", "--certificate-key", "new")).out.trim().split(" ");
    outputOf(await type("standby", ...join, "--standby"), []);

    await changeKeysWithoutStandby("first");
    await lab.act("boot", "standby");
    await untilPrinted("standby", ["reconfigure"], configuration);
    await untilPrinted("standby", ["takeover", "--dry-run"], "its keys decrypt");

    await changeKeysWithoutStandby("second", "first");
    await lab.runOutside(["nft", "-f", "-"], closedPort);
    await lab.act("boot", "standby");
    await untilPrinted("cp-1", ["status", "--all"], "this standby could not take over");
    expect(await type("standby", "takeover", "--dry-run")).toMatchObject({
      code: 1,
      out: expect.stringMatching(/Encryption +failed .*secrets\/default\/second is encrypted with aesgcm:v1:second/),
    });
    expect(await metrics()).toMatch(/keelson_standby_ready 0[^]*check="Encryption"\} 0/);
    await lab.runOutside(["nft", "delete", "table", "ip", "closed"]);
    await eventually("a ready standby", async () => (await metrics()).includes("\nkeelson_standby_ready 1\n"), waitMs);
    expect(await type("standby", "takeover", "--dry-run")).toMatchObject({ code: 0 });
    const early = await type("standby", "takeover");
    expect(early.err).toContain("nothing has to be recovered");

    await lab.act("cut", "cp-1");
    await writeKeys("standby", ["first"]);
    const rejected = await type("standby", "takeover");
    expect(rejected).toMatchObject({ code: 1, err: expect.stringContaining("[ERROR Encryption]") });
    expect(rejected.out).not.toContain("rolling back");
    // Without a replica to ask beforehand, the key is found missing only once the new store runs.
    outputOf(await type("standby", "stop", "store"), []);
    expect(await type("standby", "takeover")).toMatchObject({
      code: 1,
      out: expect.stringContaining("rolling back"),
      err: expect.stringContaining("[ERROR Encryption]"),
    });

    await writeKeys("standby", ["second", "first"]);
    outputOf(await type("standby", "takeover"), []);
    for (const name of ["first", "second"])
      expect(atob(await lab.kubectl("standby", "get", "secret", name, "-o=jsonpath={.data.word}"))).toBe("swordfish");
  },
);
