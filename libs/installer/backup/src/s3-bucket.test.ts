// Proves which settings of a bucket get a warning, also where the access key may not read them, and that a refusal is
// blamed on its cause. test/judges/backup/s3.test.ts does the same with a real service.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { type BackupLocation, openStorage } from "./location.ts";
import { bucketWarnings } from "./s3-bucket.ts";

type Answer = { readonly status?: number; readonly body?: string; readonly versionId?: string };

const weekMs = 7 * 24 * 3_600_000;
const refusal = (status: number, code: string): Answer => ({ status, body: `<Error><Code>${code}</Code></Error>` });
const denied = refusal(403, "AccessDenied");
const versioned = { body: "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>" };
const oldVersions = "<NoncurrentVersionExpiration><NoncurrentDays>3</NoncurrentDays></NoncurrentVersionExpiration>";
const markers = "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>";
const rule = (contents: string, status = "Enabled"): string => `<Rule><Status>${status}</Status>${contents}</Rule>`;
const lifecycle = (rules: string): Answer => ({ body: `<LifecycleConfiguration>${rules}</LifecycleConfiguration>` });

/** `answers` are by the name of the query, and `otherwise` is for all other requests. */
async function bucketWith(answers: Readonly<Record<string, Answer>>, otherwise: Answer = {}): Promise<BackupLocation> {
  const server = createServer(({ url = "" }, response) => {
    const { status = 200, body = "", versionId } = answers[/\?([a-z-]+)=$/.exec(url)?.[1] ?? ""] ?? otherwise;
    response.writeHead(status, versionId === undefined ? {} : { "x-amz-version-id": versionId }).end(body);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const access = { endpoint, region: "r", accessKeyId: "a", secretAccessKey: "s" };
  return { kind: "s3", bucket: "b", path: "prod", access };
}

test.each([
  ["no rule", "", true],
  ["both actions in one rule", rule(oldVersions + markers), false],
  ["two rules for the prefix", rule(`<Prefix>prod/</Prefix>${oldVersions}`) + rule(`<Filter/>${markers}`), false],
  ["a rule that leaves the markers", rule(oldVersions), true],
  ["a rule that is disabled", rule(oldVersions + markers, "Disabled"), true],
  ["a rule for another prefix", rule(`<Filter><Prefix>production/</Prefix></Filter>${oldVersions}${markers}`), true],
  ["a rule for a tag", rule(`<Filter><Tag><Key>a</Key></Tag></Filter>${oldVersions}${markers}`), true],
  ["a rule for large files", rule(`<ObjectSizeGreaterThan>999</ObjectSizeGreaterThan>${oldVersions}${markers}`), true],
  [
    "a rule that spares one version",
    rule(oldVersions.replace("</NoncurrentDays>", "$&<NewerNoncurrentVersions>1</NewerNoncurrentVersions>") + markers),
    true,
  ],
])("a versioned bucket with %s", async (_, rules, isWarned) => {
  const warnings = await bucketWarnings(
    await bucketWith({
      versioning: versioned,
      lifecycle: lifecycle(rules),
    }),
    weekMs,
  );
  expect(warnings).toEqual(isWarned ? [expect.stringContaining('"Filter":{"Prefix":"prod/keelson-"}')] : []);
});

test("a bucket without versioning and rules gets no warning", async () => {
  const location = await bucketWith({ lifecycle: refusal(404, "NoSuchLifecycleConfiguration") });
  expect(await bucketWarnings(location, weekMs)).toEqual([]);
});

test("an access key that may read no setting still notices versioning", async () => {
  const settings = { versioning: denied, lifecycle: denied, "object-lock": denied };
  expect(await bucketWarnings(await bucketWith(settings), weekMs)).toEqual([]);
  expect(await bucketWarnings(await bucketWith(settings, { versionId: "7" }), weekMs)).toEqual([
    expect.stringMatching(/has versioning.*rules cannot be read/),
  ]);
});

test.each([
  ["<Expiration><Days>7</Days></Expiration>", true],
  ["<Expiration><Days>35</Days></Expiration>", false],
  ["<Transition><Days>2</Days><StorageClass>GLACIER</StorageClass></Transition>", true],
  ["<Transition><Days>2</Days><StorageClass>STANDARD_IA</StorageClass></Transition>", false],
])("with a week to keep, %s", async (action, isWarned) => {
  const warnings = await bucketWarnings(await bucketWith({ lifecycle: lifecycle(rule(action)) }), weekMs);
  expect(warnings).toEqual(isWarned ? [expect.stringContaining("the backup needs them for 8")] : []);
});

test.each([
  [400, "ExpiredToken", "backup.bucket-denied", "temporary credentials have expired"],
  [400, "InvalidToken", "backup.bucket-denied", "AWS_SESSION_TOKEN"],
  [400, "AuthorizationHeaderMalformed", "backup.bucket-failed", "another region"],
  [400, "KMS.DisabledException", "backup.bucket-failed", "KMS key"],
  [403, "InvalidObjectState", "backup.bucket-denied", "archive storage class"],
  [403, "QuotaExceeded", "backup.bucket-denied", "quota"],
])("the refusal %i %s names its cause", async (status, refused, code, remedy) => {
  const storage = openStorage(await bucketWith({}, refusal(status, refused)));
  await expect(storage.list()).rejects.toMatchObject({ code, message: expect.stringContaining(remedy) });
});
