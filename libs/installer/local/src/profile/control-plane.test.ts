// Proves that a cluster keeps its history for the requested time, within a disk limit, and that only the store compacts
// it, not the API servers.
import { expect, test } from "vitest";
import { layoutOf } from "@keelson/supervisor";
import { parseStoreUp, parseUp, type UpParse } from "../options.ts";
import { apiserver, storeMember } from "./control-plane.ts";

function argsOf(part: typeof storeMember, parsed: UpParse): readonly string[] {
  if (!parsed.ok) throw new Error(parsed.problems.join());
  const identity = { format: 1, token: "t", options: parsed.request.cluster } as const;
  const nothing = { natsServer: undefined, otlpEndpoint: undefined, realNodes: undefined };
  return part({ ...nothing, identity, layout: layoutOf("/d") }, 1).args.filter((arg) => arg.includes("compaction"));
}

test.each([
  [[], "86400000ms"],
  [["--history=2m"], "120000ms"],
])("up %j keeps %s", (flags, kept) => {
  expect(argsOf(storeMember, parseUp(flags, {}))).toEqual([
    `--auto-compaction-retention=${kept}`,
    "--auto-compaction-bytes=1073741824",
  ]);
  expect(argsOf(apiserver, parseUp(flags, {}))).toEqual(["--etcd-compaction-interval=0"]);
});

test("a store alone is compacted by those who use it", () => {
  expect(argsOf(storeMember, parseStoreUp([], {}))).toEqual([]);
});
