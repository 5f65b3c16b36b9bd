// Proves that a continuous backup which the shipper of 0.5.0 wrote is restored, and says what could not be proved.
import { execFileSync } from "node:child_process";
import { globSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fetchSource } from "@keelson/backup";
import { expect, onTestFinished, test } from "vitest";
import { withScratchMember } from "../../services/cli/src/scratch-member.ts";
import { sourceRequestOf } from "../../services/cli/src/with-backup.ts";
import { keysOf } from "../judges/backup/judge/store.ts";

const noS3 = { "s3-endpoint": undefined, "s3-region": undefined, "s3-ca-file": undefined };

function unpacked(): string {
  const directory = mkdtempSync(join(tmpdir(), "keelson-compat-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  execFileSync("tar", ["-xzf", join(import.meta.dirname, "release-0.5.0/continuous-backup.tar.gz"), "-C", directory]);
  return directory;
}

async function restore(location: string, to?: string): Promise<unknown> {
  const env = { KEELSON_BACKUP_PASSPHRASE: "the same passphrase everywhere" };
  const request = { location, env, values: { ...noS3, "passphrase-file": undefined, to, "skip-history": true } };
  const backup = await fetchSource(sourceRequestOf(request), tmpdir());
  onTestFinished(() => backup.dispose());
  return withScratchMember(backup, request, async (state) => ({
    keys: keysOf(state).replaceAll(/@\S+/g, ""),
    roles: state.auth.roles(),
    warnings: backup.warnings.map((warning) => warning.slice(0, 25)),
  }));
}

const latest = { keys: "key-0=2 key-1=6 key-5=4 other-1=5", roles: ["reader"] };
const unproved = "not proved: some of these";

test("the latest revision and an earlier time are restored", async () => {
  const location = unpacked();
  expect(await restore(location)).toEqual({ ...latest, warnings: [unproved] });
  expect(await restore(location, "2027-01-15T08:02:10Z")).toEqual({ keys: "key-0=2", roles: [], warnings: [unproved] });
});

test("after a bucket's rule has expired the meta files, the roles are those of the base", async () => {
  const location = unpacked();
  for (const file of globSync(join(location, "*-20270115T*"))) rmSync(file);
  expect(await restore(location)).toEqual({ ...latest, warnings: ["not proved: the meta file", unproved] });
});
