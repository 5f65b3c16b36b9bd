// Proves that the Node.js adapters and the simulator fail with the same error codes: those that the ports declare.
import { expect, test } from "vitest";
import { portErrorCodes } from "@keelson/ports";
import { isTest, readSources } from "./sources.ts";

const named: ReadonlySet<string> = new Set(Object.values(portErrorCodes).flat());

/** Failures of contracts above the ports, and of the simulator itself. */
const others: ReadonlySet<string> = new Set(["api.unreachable", "raft.unreachable", "disk.gone", "sim.livelock"]);

test("adapters and simulator throw the codes that the ports name", () => {
  const pattern = /"((?:api|bus|dir|disk|files?|http|jwt|net|program|raft|sim|storage)\.[a-z-]+)"/g;
  const thrown = readSources()
    .filter(({ path }) => /^libs\/platform\/((adapters|sim)\/src\/|ports\/src\/damage)/.test(path) && !isTest(path))
    .flatMap(({ path, text }) => [...text.matchAll(pattern)].map(([, code = ""]) => ({ path, code })));
  expect(thrown.filter(({ code }) => !named.has(code) && !others.has(code))).toEqual([]);
  expect([...named].filter((code) => !thrown.some((one) => one.code === code))).toEqual([]);
});
