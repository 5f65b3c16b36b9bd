// Proves that the files which flags name are the cluster's: `join` and `reconfigure` bring them to the machines that need
// them and to no others, a copy that differs is a problem, and a command that fails leaves every file as it was. The tests
// run in order on one cluster, which they end with an interrupted rollout, a lost quorum and a restore with other flags.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Problem } from "@keelson/machine";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  auditFile,
  auditPolicy,
  encryptionConfig,
  encryptionFile,
  readOn,
  writeOn,
} from "../fixtures/machines/flag-files.ts";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { cliMain, eventually, onPath } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const timeout = 600_000;
const auditFlag = `apiserver.audit-policy-file=${auditFile}`;
const tokenFile = "/etc/keelson/tokens.csv";
const storeCaFile = "/etc/kubernetes/store-clients.crt";
const all = ["reconfigure", "--all", "--min-ready=0s"];

describe.skipIf(whyNoMachine() !== undefined || !onPath("kubectl"))("files that flags name", () => {
  let lab: Lab;
  let joinWords: Record<"controlPlane" | "worker", readonly string[]>;
  let backup: readonly string[];
  const keelson = async (name: string, ...words: readonly string[]): Promise<string> =>
    outputOf(await lab.keelson(name, ...words), words);
  const problemsOn = async (name: string, check: string): Promise<readonly Problem[]> =>
    (JSON.parse(await keelson(name, "status", "--json")) as { problems: Problem[] }).problems.filter(
      (problem) => problem.check === check,
    );
  const awaitProblem = (name: string, check: string): Promise<Problem> =>
    eventually(`${check} on ${name}`, async () => (await problemsOn(name, check))[0] ?? false, 90_000);

  beforeAll(async () => {
    lab = new Lab("hollow");
    for (const name of ["cp-1", "cp-2", "third", "worker"]) await lab.act("on", name);
    await writeOn(lab, "cp-1", { path: encryptionFile, text: encryptionConfig(1) });
    await writeOn(lab, "cp-1", { path: auditFile, text: auditPolicy("secrets") });
    const flags = `apiserver.encryption-provider-config=${encryptionFile},${auditFlag},apiserver.audit-log-path=-`;
    const made = JSON.parse(await keelson("cp-1", "init", "--json", "--extra-args", flags)) as {
      join: Record<"controlPlane" | "worker", string>;
    };
    joinWords = {
      controlPlane: made.join.controlPlane.split(" ").slice(1),
      worker: made.join.worker.split(" ").slice(1),
    };
    await lab.kubectl("cp-1", "create", "secret", "generic", "first", "--from-literal=a=b");
    writeFileSync(join(lab.folder, "passphrase"), "correct horse battery staple");
    backup = [join(lab.folder, "rollout.enc"), "--passphrase-file", join(lab.folder, "passphrase")];
  }, timeout);
  afterAll(() => lab.close());

  test("a join that fails leaves the machine's own files", { timeout }, async () => {
    await writeOn(lab, "cp-2", { path: encryptionFile, text: encryptionConfig(2) });
    await writeOn(lab, "cp-2", { path: tokenFile, text: "own,ada,1\n" });
    const failed = await lab.keelson("cp-2", ...joinWords.controlPlane, "--extra-args=kubelet.client-ca-file=/missing");
    expect(failed.err).toContain("This machine is as it was before");
    const texts = await Promise.all([encryptionFile, auditFile, tokenFile].map((path) => readOn(lab, "cp-2", path)));
    expect(texts).toEqual([encryptionConfig(2), undefined, "own,ada,1\n"]);
  });

  test("a control plane with another key gets the cluster's, and other machines get none", { timeout }, async () => {
    const [, kept = ""] = /replaced .* kept as (\S+)/.exec(await keelson("cp-2", ...joinWords.controlPlane)) ?? [];
    expect(await readOn(lab, "cp-2", kept)).toBe(encryptionConfig(2));
    const server = (name: string): string => `--server=https://${lab.address(name)}:6443`;
    await lab.kubectl("cp-2", server("cp-2"), "create", "secret", "generic", "second", "--from-literal=a=b");
    for (const name of ["cp-1", "cp-2"])
      expect(await lab.kubectl(name, server(name), "get", "secrets")).toMatch(/first[^]*second/);

    // A flag that is set after the join command was printed counts too.
    await lab.run("cp-1", ["cp", "/etc/kubernetes/pki/etcd/ca.crt", storeCaFile]);
    await keelson("cp-1", "reconfigure", `--extra-args=store.trusted-ca-file=${storeCaFile}`);
    expect((await awaitProblem("cp-2", "FlagFiles")).message).toBe(
      "store.trusted-ca-file is set on cp-1, but not here",
    );
    expect(await keelson("cp-2", "reconfigure", `--extra-args=store.trusted-ca-file=${storeCaFile}`)).toContain(
      `wrote ${storeCaFile}`,
    );
    // The lab's own `keelson` adds a flag for the kubelet, which a store-only machine rejects.
    const storeOnly = [process.execPath, cliMain, ...joinWords.controlPlane, "--store-only"];
    const [joined] = await Promise.all([lab.run("third", storeOnly), keelson("worker", ...joinWords.worker)]);
    outputOf(joined, storeOnly);
    expect(await readOn(lab, "third", storeCaFile)).toContain("CERTIFICATE");
    for (const name of ["third", "worker"]) expect(await readOn(lab, name, encryptionFile)).toBeUndefined();
  });

  test("a copy that differs is a problem, which its remedy solves", { timeout }, async () => {
    await writeOn(lab, "cp-2", { path: auditFile, text: "kind: Policy" });
    const { message, remedy } = await awaitProblem("cp-2", "FlagFiles");
    expect(message).toContain(`${auditFile} (apiserver.audit-policy-file) differs from the copy on cp-1`);
    const words = [...(remedy.split("keelson ")[1] ?? "").split(" "), "--min-ready=0s"];
    expect((await lab.keelson("cp-2", ...words)).err).toMatch(/audit-policy-file: .*Nothing was changed/);

    await writeOn(lab, "cp-2", { path: auditFile, text: auditPolicy("configmaps") });
    const out = await keelson("cp-2", ...words, "--backup", ...backup);
    expect(out).toContain("encrypted, with the cluster's keys");
    // The machine with the edited copy restarts too, and those that do not read it do not.
    expect([...out.matchAll(/(\S+) \(\d\/\d\): reconfiguring/g)].map(([, name = ""]) => name).toSorted()).toEqual([
      "cp-1",
      "cp-2",
    ]);
    expect(await readOn(lab, "cp-1", auditFile)).toBe(auditPolicy("configmaps"));
    expect(await keelson("cp-1", ...words)).toContain("no machine has to change");
    const isSolved = async (): Promise<boolean> =>
      (await problemsOn("cp-1", "FlagFiles")).length + (await problemsOn("cp-2", "FlagFiles")).length === 0;
    await eventually("no problem", isSolved, 90_000);
  });

  test("a key that cannot decrypt the Secrets is not distributed, nor is encryption removed", { timeout }, async () => {
    const flag = "apiserver.encryption-provider-config";
    await writeOn(lab, "cp-2", { path: encryptionFile, text: encryptionConfig(2) });
    const sent = await lab.keelson("cp-2", ...all, `--extra-args=${flag}=${encryptionFile}`);
    await writeOn(lab, "cp-2", { path: encryptionFile, text: encryptionConfig(1) });
    const removed = await lab.keelson("cp-2", "reconfigure", `--remove-extra-args=${flag}`);
    for (const { err } of [sent, removed]) expect(err).toMatch(/encrypted with aescbc:v1:key1.*Nothing was changed/);
    expect(await readOn(lab, "cp-1", encryptionFile)).toBe(encryptionConfig(1));
  });

  test("an interrupted rollout is a problem, and its rollback puts the files back", { timeout }, async () => {
    await writeOn(lab, "cp-1", { path: tokenFile, text: "cluster,ada,1\n" });
    const words = [...all, `--extra-args=apiserver.token-auth-file=${tokenFile}`, "--skip=cp-1"];
    await lab.interrupt("cp-1", [...words, "--min-ready=20s"], /waiting for cp-2/);
    expect((await awaitProblem("third", "Rollout")).remedy).toContain("keelson reconfigure --all --rollback");
    const isInstalled = async (): Promise<boolean> => (await readOn(lab, "cp-2", tokenFile)) === "cluster,ada,1\n";
    await eventually("the file on cp-2", isInstalled, 120_000);
    await keelson("cp-1", ...all, "--rollback");
    expect(await readOn(lab, "cp-2", tokenFile)).toBe("own,ada,1\n");
    expect(await problemsOn("cp-1", "Rollout")).toEqual([]);
  });

  test("a store-only machine says that the quorum is lost", { timeout }, async () => {
    for (const name of ["cp-1", "cp-2", "worker"]) await lab.act("lose", name);
    expect(await awaitProblem("third", "Quorum")).toMatchObject({
      message: expect.stringContaining("no answer from cp-1, cp-2"),
      remedy: expect.stringContaining("keelson backup FILE"),
    });
    await lab.act("lose", "third");
  });

  test("a restore changes flags, and replaces a key that cannot decrypt the Secrets", { timeout }, async () => {
    await lab.act("on", "new", "21");
    const restore = (...flags: readonly string[]) => lab.keelson("new", "restore", ...backup, ...flags);
    expect((await restore("--extra-args=apiserver.oidc-ca-file=/missing")).err).toMatch(/\/missing.*does not exist/);
    expect((await restore("--remove-extra-args=apiserver.encryption-provider-config")).err).toMatch(
      /encrypted with aescbc:v1:key1[^]*Nothing was changed/,
    );
    await writeOn(lab, "new", { path: encryptionFile, text: encryptionConfig(3) });
    const flags = ["--remove-extra-args=apiserver.audit-policy-file", "--extra-args=apiserver.event-ttl=7h"];
    expect(outputOf(await restore(...flags), flags)).toContain(`replaced ${encryptionFile}`);
    expect(await lab.kubectl("new", "get", "secrets")).toMatch(/first[^]*second/);
    const settings = await keelson("new", "reconfigure");
    expect([settings.includes('"event-ttl": "7h"'), settings.includes("audit-policy-file")]).toEqual([true, false]);
    expect(await readOn(lab, "new", auditFile)).toBeUndefined();
  });
});
