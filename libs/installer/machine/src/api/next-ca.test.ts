// Proves that machines agree on the next CA, also one that was off for a month, and that a next CA which was not
// encrypted with the old CA's key is rejected.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Secret } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { advanceCaRotations, createCa, ensureCas, signerOf } from "@keelson/pki";
import { writeWhole } from "@keelson/adapters/whole-file";
import { afterAll, expect, test } from "vitest";
import { machineFiles } from "../files.ts";
import { caFiles } from "../pki/shared-keys.ts";
import { caIn, withCa } from "../rotation/trust.ts";
import { nextCaInCluster, removeObsoleteNextCas } from "./next-ca.ts";
import { seal } from "./sealed.ts";

const dayMs = 86_400_000;
const startMs = Date.UTC(2030, 0, 1);
const folder = mkdtempSync(join(tmpdir(), "keelson-next-ca-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** The part of the API that these tests use. */
function secretsOnly(): { readonly client: ApiClient; readonly secrets: Map<string, Secret> } {
  const secrets = new Map<string, Secret>();
  const failed = (code: number, reason: string): object => ({ ok: false, status: { code, reason, message: reason } });
  const nameOf = (key: string): string => key.replace("kube-system/", "");
  const client = {
    get: async (_type: unknown, key: string) => {
      const object = secrets.get(nameOf(key));
      return object === undefined ? failed(404, "NotFound") : { ok: true, object };
    },
    create: async (_type: unknown, object: Secret) => {
      const name = object.metadata?.name ?? "";
      if (secrets.has(name)) return failed(409, "AlreadyExists");
      secrets.set(name, object);
      return { ok: true, object };
    },
    list: async () => ({ ok: true, object: { items: [...secrets.values()], revision: 1 } }),
    delete: async (_type: unknown, key: string) => ({ ok: secrets.delete(nameOf(key)) }),
  };
  return { client: client as unknown as ApiClient, secrets };
}

const machineAt = (name: string) => caFiles(machineFiles(join(folder, name)), "cluster");
const trusted = (files: ReturnType<typeof machineAt>): string => readFileSync(files.certificateFile, "utf8");

test("three machines have one next CA, also the one that was off", async () => {
  const { client, secrets } = secretsOnly();
  const machines = ["m1", "m2", "m3"].map(machineAt);
  const [first] = machines as [ReturnType<typeof machineAt>];
  await ensureCas([first], startMs);
  for (const one of machines.slice(1))
    for (const file of ["certificateFile", "keyFile"] as const)
      writeWhole(one[file], readFileSync(first[file], "utf8"));
  const signers = new Set<string>();
  for (let day = 0; day <= 11 * 365; day += 61) {
    const nowMs = startMs + day * dayMs;
    const isOff = day > 2_400 && day < 2_500;
    const on = isOff ? machines.slice(0, 2) : machines;
    await Promise.all(on.map((one) => advanceCaRotations([one], nowMs, nextCaInCluster(client, nowMs))));
    expect(new Set(on.map(trusted)).size, `day ${day}`).toBe(1);
    expect(new Set(on.map((one) => signerOf(one)?.key)).size, `day ${day}`).toBe(1);
    signers.add(signerOf(first)?.key ?? "");
  }
  expect(signers.size).toBe(2);
  expect(secrets.size).toBe(1);
  await removeObsoleteNextCas(client, [first]);
  expect(secrets.size).toBe(0);
});

test("a next CA written by an untrusted client is rejected", async () => {
  const { client, secrets } = secretsOnly();
  const files = machineAt("m4");
  await ensureCas([files], startMs);
  const nowMs = startMs + 2_500 * dayMs;
  await advanceCaRotations([files], nowMs, nextCaInCluster(client, nowMs));
  const before = trusted(files);
  const [[name, secret] = ["", undefined]] = secrets;
  const forged = seal(Buffer.from(JSON.stringify(await createCa("forged"))), Buffer.alloc(32));
  secrets.set(name, { ...(secret as Secret), data: { heir: forged } });
  await expect(advanceCaRotations([files], nowMs, nextCaInCluster(client, nowMs))).rejects.toThrow("sealed");
  expect(trusted(files)).toBe(before);
});

test("a kubeconfig gets new CAs, and is left alone when it has them", () => {
  const text = `clusters:\n  - name: ""\n    cluster: { server: "https://a:1", certificate-authority-data: ${btoa("old")} }\nusers: []\n`;
  const changed = withCa(text, "new");
  expect([caIn(text), caIn(changed)]).toEqual(["old", "new"]);
  expect(changed).toContain("https://a:1");
  expect(withCa(changed, "new")).toBe(changed);
  const named = 'clusters: [{name: "", cluster: {certificate-authority: ca.crt}}]';
  expect(withCa(named, "new")).toBe(named);
});
