// Proves that a worker whose cable was out during a takeover in another subnet reports that, and then finds the new control
// plane by asking the standby.
import { expect, onTestFinished, test } from "vitest";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { secondSite } from "../fixtures/machines/real-machines.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const waitMs = 120_000;

/** Rules for the router that drop the sender's own calls of peer discovery, and let its answers pass. */
function onlyAnswers(sender: string): string {
  return `add table ip answers
add chain ip answers discovery { type filter hook forward priority 0; }
add rule ip answers discovery ip saddr ${sender} udp dport 7443 ct direction original drop
`;
}

test.skipIf(whyNoMachine() !== undefined)("a worker that was away follows", { timeout: 900_000 }, async () => {
  const lab = new Lab("hollow");
  onTestFinished(() => lab.close());
  const type = async (name: string, ...words: readonly string[]): Promise<string> =>
    outputOf(await lab.keelson(name, ...words), words);
  const hasLostApi = async (): Promise<boolean> =>
    (await lab.keelson("worker-1", "status")).out.includes("this machine reaches no API server");
  await lab.act("up", "1", "1");
  await lab.act("on", "standby", String(secondSite + 1));
  const [, ...join] = (await type("cp-1", "token", "create", "--certificate-key", "new")).trim().split(" ");
  await type("standby", ...join, "--standby");
  const search = ["grep", "-r", "--include=peer-addresses", "standby", "/var/lib/keelson"];
  await eventually(
    "the standby's address on the worker",
    async () => (await lab.run("worker-1", search)).code === 0,
    waitMs,
  );
  expect(await hasLostApi()).toBe(false);

  await lab.act("unplug", "worker-1");
  await lab.act("cut", "cp-1");
  expect(await hasLostApi()).toBe(true);
  expect(await lab.keelson("standby", "takeover", "--dry-run")).toMatchObject({
    code: 3,
    out: expect.stringMatching(/Workers +warning .*worker-1/),
  });
  await type("standby", "takeover");
  await lab.runOutside(["nft", "-f", "-"], onlyAnswers(lab.address("standby")));
  await lab.kubectl(
    "standby",
    "run",
    "web",
    "--image=keelson.local/web:1",
    `--overrides={"spec":{"nodeName":"worker-1"}}`,
  );
  await lab.act("plug", "worker-1");
  const sinceMs = performance.now();
  await lab.kubectl("standby", "wait", "pod/web", "--for=condition=Ready", "--timeout=120s");
  process.stdout.write(`the worker ran a new pod ${Math.round(performance.now() - sinceMs)} ms after its return\n`);
  expect(await hasLostApi()).toBe(false);
});
