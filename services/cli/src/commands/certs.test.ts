// Proves that `keelson certs` lists a cluster's certificates as kubeadm does, and renews them while the cluster is
// down.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ensureClusterPki } from "@keelson/local";
import { layoutOf } from "@keelson/supervisor";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Command } from "../command.ts";
import { certsCheckCommand, certsRenewCommand, dateOf, residualTime } from "./certs.ts";
import { certsRotateCommand } from "./certs-rotate.ts";

const directory = mkdtempSync(join(tmpdir(), "keelson-certs-"));
const layout = layoutOf(directory);

async function run(command: Command, ...argv: readonly string[]): Promise<string> {
  let text = "";
  const out = (more: string): void => void (text += more);
  const context = { env: {}, out, err: out, interactive: false, journal: false, problem: out };
  expect(await command.run([`--data-dir=${directory}`, ...argv], context)).toBe(0);
  return text;
}

beforeAll(async () => {
  const options = { portBase: 7400, storeMembers: 1, natsServers: 0, apiservers: 1, nodes: 0, runtime: "hollow" };
  writeFileSync(layout.clusterFile, JSON.stringify({ format: 1, token: "t", options }));
  await ensureClusterPki(layout.pki, []);
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

test("a renewed certificate is in the kubeconfig, too, and the others stay", async () => {
  const files = ["admin.crt", "apiserver.crt"].map(layout.pki);
  const before = files.map((file) => readFileSync(file, "utf8"));
  expect(await run(certsRenewCommand, "admin.conf")).toBe("certificate of admin renewed\n");
  const [admin = "", apiserver] = files.map((file) => readFileSync(file, "utf8"));
  expect([admin === before[0], apiserver === before[1]]).toEqual([false, true]);
  expect(readFileSync(layout.adminKubeconfig, "utf8").replace(/\s/g, "")).toContain(
    Buffer.from(admin).toString("base64"),
  );
  await expect(run(certsRenewCommand, "nobody")).rejects.toThrow("no certificate nobody; there are apiserver, ");
});

test("rotate-ca replaces the CAs and keys of a cluster that is down", async () => {
  const files = [
    ...["store-peer-ca.crt", "cluster-ca.key", "service-account.pub"].map(layout.pki),
    layout.adminKubeconfig,
  ];
  const before = files.map((file) => readFileSync(file, "utf8"));
  expect(await run(certsRotateCommand)).toContain("[done]");
  for (const [i, file] of files.entries()) expect(readFileSync(file, "utf8")).not.toContain(before[i]?.trim());
  expect(existsSync(layout.pki("rotation.json"))).toBe(false);
});

test("a list has kubeadm's columns", async () => {
  rmSync(layout.pki("front-proxy-ca.key"));
  rmSync(layout.pki("dns.crt"));
  const lines = (await run(certsCheckCommand)).split("\n");
  expect(lines[0]).toMatch(
    /^CERTIFICATE {2,}EXPIRES {2,}RESIDUAL TIME {3}CERTIFICATE AUTHORITY {3}EXTERNALLY MANAGED$/,
  );
  expect(lines).toContainEqual(
    expect.stringMatching(/^admin {2,}\w{3} \d\d, \d{4} \d\d:\d\d UTC {3}364d +cluster-ca +no$/),
  );
  expect(lines).toContainEqual(expect.stringMatching(/^front-proxy-client .* yes$/));
  expect(lines).toContainEqual(expect.stringMatching(/^!MISSING! dns/));
  expect(lines).toContainEqual(expect.stringMatching(/^cluster-ca {2,}.* UTC {3}9y +no$/));
  const { certificates } = JSON.parse(await run(certsCheckCommand, "--output=json")) as { certificates: object[] };
  expect(certificates[0]).toMatchObject({
    name: "admin",
    caName: "cluster-ca",
    externallyManaged: false,
    missing: false,
  });
});

test("times are in one unit", () => {
  expect(dateOf(Date.UTC(2027, 11, 4, 7, 20))).toBe("Dec 04, 2027 07:20 UTC");
  const seconds = [-5, -1, 59, 61, 7_300, 86_400 * 364, 86_400 * 800];
  expect(seconds.map((one) => residualTime(one * 1_000))).toEqual(["<invalid>", "0s", "59s", "1m", "2h", "364d", "2y"]);
});
