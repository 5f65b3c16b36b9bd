// Proves that preflight asks for the glibc that the shipped binaries need, and that a foreign binary is not shipped.
import { architectureHere } from "@keelson/images";
import { glibcMin } from "@keelson/components";
import { expect, test } from "vitest";
import { libraryVersions } from "./binaries.ts";
import { installedFiles } from "./installed-files.ts";

test.skipIf(process.platform !== "linux")("the shipped binaries", () => {
  const files = installedFiles();
  expect(libraryVersions(files, architectureHere()).glibc).toBe(glibcMin);
  expect(() => libraryVersions(files, architectureHere() === "amd64" ? "arm64" : "amd64")).toThrow(
    "is not a Linux binary",
  );
});
