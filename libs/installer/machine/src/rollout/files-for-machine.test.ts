// Proves that a machine is told of, and gets, only the files of its own processes, whatever it asks for.
import type { Member, ChangeRequest } from "@keelson/lifecycle";
import { expect, test } from "vitest";
import { digestsOf, findFlagFiles } from "../flag-files/find-files.ts";
import { filesToSend, roleAmong, withFilesOfRole } from "./files-for-machine.ts";

const all = findFlagFiles(
  {
    apiserver: { "encryption-provider-config": "/keys" },
    store: { "client-crl-file": "/crl" },
    kubelet: { config: "/node" },
  },
  (path) => Buffer.from(`content of ${path}`),
);
const change = { kind: "reconfigure", flags: {}, ignoredPreflightErrors: [], files: digestsOf(all) } as const;
const request: ChangeRequest = { id: "1", direction: "forward", minReadyMs: 0, change };
const members: readonly Member[] = [
  { id: "1", name: "cp", address: "10.0.0.1", isLearner: false, isUp: true },
  { id: "2", name: "third", address: "10.0.0.2", isLearner: false, isUp: true, isStoreOnly: true },
];

test.each([
  ["cp", "10.0.0.1", ["/keys", "/crl", "/node"]],
  ["third", "10.0.0.2", ["/crl"]],
  ["worker", "10.0.0.3", ["/node"]],
  ["cp", "10.0.0.3", ["/node"]],
  ["worker", "10.0.0.1", ["/node"]],
])("%s at %s, which asks for everything, gets %j", (name, address, paths) => {
  const own = withFilesOfRole(request, roleAmong(members, { name, address, hasNode: true })).change;
  const offered = own.kind === "reconfigure" ? (own.files ?? []) : [];
  expect(offered.map(({ path }) => path)).toEqual(paths);
  expect(filesToSend(all, offered, ["/keys", "/crl", "/node", "/other"]).map(({ path }) => path)).toEqual(paths);
  expect(filesToSend(all, offered, "/keys")).toEqual([]);
});
