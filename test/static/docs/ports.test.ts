// Proves that the list behind the manual's port tables is complete, and agrees with the services that choose their own numbers.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { listeners, machinePorts } from "../../../libs/installer/machine/src/listeners.ts";
import { repository } from "./documents.ts";

const read = (path: string): string => readFileSync(join(repository, path), "utf8");

test("every port of a machine has a listener", () => {
  const listed = new Set(listeners.map(({ port }) => port));
  expect(Object.entries(machinePorts).filter(([, port]) => !listed.has(port))).toEqual([]);
});

test("the numbers that services choose themselves are the listed ones", () => {
  expect(read("services/pod-network/src/machine/overlay.ts")).toContain(`port: ${machinePorts.overlay},`);
  expect(read("services/kube-proxy/src/config.ts")).toContain(`"0.0.0.0:${machinePorts.proxyHealthz}"`);
  expect(read("services/kube-proxy/src/config.ts")).toContain(`"127.0.0.1:${machinePorts.proxyMetrics}"`);
  const nodePorts = listeners.find(({ purpose }) => purpose === "node ports");
  expect(read("services/apiserver/src/config.ts")).toContain(`"${nodePorts?.port}-${nodePorts?.lastPort}"`);
});
