// Tests that no answer of the history API shows a private key that a ConfigMap holds, unless the caller asks for secrets.
import { createVirtualClock } from "@keelson/sim";
import { expect, it } from "vitest";
import { askHistory } from "../testing/history-client.ts";
import { createTestServer } from "../testing/test-server.ts";

const maps = "/api/v1/namespaces/default/configmaps";
const pem = (body: string): string => `-----BEGIN PRIVATE KEY-----\n${body}\n-----END PRIVATE KEY-----\n`;

it("hides a key, plain or in base64, and still shows that it changed", async () => {
  const test = await createTestServer(createVirtualClock(() => Promise.resolve()));
  const { revision: start } = await askHistory<{ revision: number }>(test, "revisions/now");
  const versionWith = (body: string) => ({
    metadata: { name: "tls" },
    data: { key: pem(body) },
    binaryData: { raw: btoa(pem(body)) },
  });
  expect((await test.send({ method: "POST", path: maps, body: versionWith("FIRSTKEY") })).code).toBe(201);
  expect((await test.send({ method: "PUT", path: `${maps}/tls`, body: versionWith("LATERKEY") })).code).toBe(200);
  const about = "object=cm/tls&namespace=default";
  const shows = (answer: unknown): boolean =>
    ["FIRSTKEY", "LATERKEY"]
      .flatMap((body) => [body, btoa(pem(body))])
      .some((key) => JSON.stringify(answer).includes(key));
  const queries = [`changes?${about}&patch=true`, `changes/${start + 2}?`, `diffs?${about}&since=${start + 1}`];
  for (const query of [...queries, `blames?${about}`, `records?${about}`, "states?object=cm"]) {
    expect(shows(await askHistory(test, query)), query).toBe(false);
    expect(shows(await askHistory(test, `${query}&showSecrets=true`)), query).toBe(true);
  }
  expect(await askHistory(test, `changes?${about}&limit=1`)).toMatchObject({
    items: [{ fields: expect.arrayContaining(["data.key"]) }],
  });
  const plan = await askHistory<{ steps: { preview: object }[]; changes: object }>(
    test,
    `undoplans?revision=${start + 2}&showSecrets=true`,
  );
  expect(shows([plan.steps.map(({ preview }) => preview), plan.changes])).toBe(false);
  expect(shows(plan.steps)).toBe(true);
});
