// Proves that the manual's port tables are those of the code, and that the code's list agrees with the services that choose
// their own numbers.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { listeners, machinePorts } from "../../libs/installer/machine/src/listeners.ts";
import { repository } from "./documents.ts";
import { withPorts } from "./ports.ts";

const read = (path: string): string => readFileSync(join(repository, path), "utf8");

test("docs/reference/ports.md lists every port: else run `npm run docs`", () => {
  const page = read("docs/reference/ports.md");
  expect(page).toBe(withPorts(page));
});

test("every port of a machine has a listener", () => {
  const listed = new Set(listeners.map(({ port }) => port));
  expect(Object.entries(machinePorts).filter(([, port]) => !listed.has(port))).toEqual([]);
});

test("the numbers that services choose themselves are the listed ones", () => {
  expect(read("services/pod-network/src/machine/overlay.ts")).toContain(`"${machinePorts.overlay}"`);
  expect(read("services/kube-proxy/src/config.ts")).toContain(`"0.0.0.0:${machinePorts.proxyHealthz}"`);
  expect(read("services/kube-proxy/src/config.ts")).toContain(`"127.0.0.1:${machinePorts.proxyMetrics}"`);
  const nodePorts = listeners.find(({ purpose }) => purpose === "node ports");
  expect(read("services/apiserver/src/config.ts")).toContain(`"${nodePorts?.port}-${nodePorts?.lastPort}"`);
});
