// Proves that a command says which local cluster, machine or store a default has chosen, and does not guess between two.
import { expect, test } from "vitest";
import { defaultTargetLine, type Defaults } from "./default-target.ts";
import { findCommand } from "./find-command.ts";

const laptop: Defaults = { dataDir: "/src/.keelson", hasLocalCluster: true, isMachine: false, hostName: "laptop" };
const machine: Defaults = { dataDir: "/var/lib/keelson", hasLocalCluster: false, isMachine: true, hostName: "cp-1" };
const local = "Cluster: the local cluster in /src/.keelson";

async function lineOf(line: string, defaults: Defaults): Promise<string | undefined> {
  const words = line.split(" ");
  return defaultTargetLine((await findCommand(words)) ?? expect.fail(line), words, defaults);
}

test.for<readonly [string, Defaults, string | undefined]>([
  ["down", laptop, local],
  ["kubectl delete namespace shop", laptop, local],
  ["certs renew all", laptop, local],
  ["certs renew all", machine, "Machine: cp-1"],
  ["backup file.db", machine, "Machine: cp-1"],
  ["token create", laptop, "Machine: laptop"],
  ["store member replace a b", laptop, "Store: 127.0.0.1:2379"],
  ["down --data-dir=/srv/blue", laptop, undefined],
  ["log", laptop, undefined],
])("keelson %s", { timeout: 120_000 }, async ([line, defaults, expected]) => {
  expect(await lineOf(line, defaults)).toBe(expected);
});

test("a command that could mean two clusters is rejected", async () => {
  await expect(lineOf("certs renew all", { ...laptop, isMachine: true })).rejects.toThrow("choose with --root");
  await expect(lineOf("certs renew all --root=/ --data-dir=blue", laptop)).rejects.toThrow("give one of them");
});
