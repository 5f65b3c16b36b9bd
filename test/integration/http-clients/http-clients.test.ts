// Proves that Keelson's HTTP client reaches the recorded verdicts of Go's, apart from the listed differences.
import { readFileSync } from "node:fs";
import { afterEach, expect, test, vi } from "vitest";
import { environmentOf, ourVerdict } from "./call.ts";
import { allCases, isAboutTls } from "./cases.ts";
import { Servers } from "./servers.ts";

const { verdicts } = JSON.parse(readFileSync(new URL("go-verdicts.json", import.meta.url), "utf8")) as {
  readonly verdicts: Readonly<Record<string, string>>;
};

/** Keelson's verdict where it is not Go's. docs/api/outgoing-connections.md lists these for users. */
const differences: Readonly<Record<string, string>> = {
  "chains: an old and a new root of one name": "error",
  "chains: an RSA key of 1024 bits": "error",
  "usages: for any purpose": "error",
  "usages: a key for signing certificates only": "error",
  "files: a byte order mark": "200",
  "responses: a header of 2 MB": "error",
  "responses: a folded header": "error",
  "responses: the same length twice": "error",
  "redirects: from https to http": "302",
};

afterEach(() => vi.unstubAllEnvs());

test.each(allCases)("%s", async (name, start) => {
  using servers = new Servers();
  const call = await start(servers);
  for (const [variable, value] of Object.entries(environmentOf(call))) vi.stubEnv(variable, value);
  const expected = differences[name] ?? verdicts[name];
  expect(await ourVerdict(call, { http2: false })).toBe(expected);
  if (isAboutTls(name)) expect(await ourVerdict(call, { http2: true }), "over HTTP/2").toBe(expected);
});

test("every verdict has its case, and every listed difference is one", () => {
  expect(Object.keys(verdicts)).toEqual(allCases.map(([name]) => name));
  for (const [name, ours] of Object.entries(differences)) expect(verdicts[name] ?? ours, name).not.toBe(ours);
});
