// Proves that commands which are proposed reach the cluster that they are proposed for.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { usualDataDir } from "@keelson/supervisor";
import { again } from "./render.ts";

test("a command names the data directory where it is not the usual one", () => {
  expect(again("down", { dataDir: resolve(usualDataDir) })).toBe("npx keelson down");
  expect(again("down", { dataDir: "/srv/blue" })).toBe("npx keelson down --data-dir /srv/blue");
});
