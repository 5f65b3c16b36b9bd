// Proves which files a standby takes from the control planes, what its checks make of their facts, and how the agent shows them.
import type { ClusterSettings } from "@keelson/lifecycle";
import { describe, expect, test } from "vitest";
import { encryptionFlag } from "../flag-files/file-flags.ts";
import type { FileDigest } from "../flag-files/find-files.ts";
import { metricsOf, problemsOf } from "./checks-task.ts";
import { judgeEncryption, judgeFiles, judgeHost, judgeLag, judgeSettings, judgeWorkers } from "./checks.ts";
import { outdatedFlags } from "./outdated-files.ts";

const auditFlag = "apiserver.audit-policy-file";

describe("outdated files", () => {
  const file = (flag: string, digest: string, path = "/file"): FileDigest => ({ flag, path, digest, mayDiffer: false });
  const outdated = (own: readonly FileDigest[], ...theirs: readonly FileDigest[]) =>
    outdatedFlags(
      own,
      theirs.map((one, i) => ({ name: `cp-${i + 1}`, address: "", role: "control-plane", files: [one] })),
    ).map(({ flag, holders }) => [flag, ...holders.map(({ name }) => name)]);
  const before = file(auditFlag, "before");
  const after = file(auditFlag, "after");

  test("the copy of most control planes counts, and only they are asked", () => {
    expect(outdated([before], after, before, after)).toEqual([[auditFlag, "cp-1", "cp-3"]]);
    expect(outdated([before], after, before, before)).toEqual([]);
    expect(outdated([file(auditFlag, "third")], after, before)).toEqual([]);
  });

  test("a file that is missing here is outdated, and one that is missing there is not", () => {
    expect(outdated([file(auditFlag, "")], after)).toEqual([[auditFlag, "cp-1"]]);
    expect(outdated([before], file(auditFlag, ""))).toEqual([]);
  });

  test("of the flags that are new or have another path, only that of the encryption is followed", () => {
    for (const flag of [auditFlag, encryptionFlag])
      for (const own of [[], [file(flag, "before", "/elsewhere")]])
        expect(outdated(own, file(flag, "after"))).toHaveLength(flag === encryptionFlag ? 1 : 0);
  });
});

describe("checks", () => {
  test("a lag is a warning, since it always grows once the control planes are lost", () => {
    expect([undefined, 30_000, 30_001].map((ms) => judgeLag(ms).result)).toEqual(["failed", "passed", "warning"]);
  });

  test("what could not be examined does not pass", () => {
    const checks = [
      judgeEncryption({ proved: ["some"], problems: [], unknown: ["a KMS plugin"] }),
      judgeFiles({ count: 1, problems: [], outdated: undefined }),
      judgeWorkers(undefined),
    ];
    expect(checks.map(({ result }) => result)).toEqual(["unknown", "unknown", "unknown"]);
    expect(metricsOf(checks)).toContain("keelson_standby_ready 0");
    expect(metricsOf([])).toContain("keelson_standby_ready 0");
  });

  test("settings that differ are named without their values", () => {
    const published = { certSANs: ["api"], historyMs: 1, extraArgs: { apiserver: { added: "secret" } } };
    const own = { certSANs: ["far", "api"], historyMs: 1, disabled: [] } as unknown as ClusterSettings;
    expect(judgeSettings({ ...own, extraArgs: published.extraArgs }, published).result).toBe("passed");
    expect(judgeSettings({ ...own, certSANs: [], extraArgs: { store: { gone: "1" } } }, published).message).toMatch(
      /: apiserver\.added, certSANs, store\.gone$/,
    );
  });

  test("failures and warnings are problems, and each check has a series", () => {
    const checks = [
      judgeLag(60_000),
      judgeHost({ takenPorts: [6443], apiPort: 6443, storeBytes: 1, freeBytes: 3 }),
      judgeWorkers([{ name: "far", agentAnswers: false, kubeletAccepts: true }]),
      judgeFiles({ count: 0, problems: [], outdated: [] }),
    ];
    expect(problemsOf(checks).map(({ message }) => message)).toEqual([
      "this standby could not take over: another program listens on a port of the control plane: 6443",
      "this standby is not ready to take over: no answer on UDP port 7443 from far",
    ]);
    expect(metricsOf(checks)).toMatch(/check="Host"\} 0[^]*check="Files"\} 1/);
    expect(metricsOf(checks.slice(-1))).toContain("\nkeelson_standby_ready 1\n");
  });
});
