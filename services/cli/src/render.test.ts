// Proves that suggested commands target the cluster that they were printed for.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { usualDataDir } from "@keelson/supervisor";
import { commandFor } from "./render.ts";

test("a command names the data directory where it is not the usual one", () => {
  expect(commandFor("down", { dataDir: resolve(usualDataDir) })).toBe("npx keelson down");
  expect(commandFor("down", { dataDir: "/srv/blue" })).toBe("npx keelson down --data-dir /srv/blue");
});
