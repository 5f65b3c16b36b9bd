// Tests which volumes are relabelled on an SELinux host.
import type { Volume } from "@keelson/api";
import { parseMountTable } from "@keelson/pods";
import { expect, test } from "vitest";
import { type LabelledPlace, needsRelabel } from "./selinux.ts";

const table = parseMountTable(
  "1 1 8:1 / /block rw - xfs /dev/sdb rw,seclabel\n2 1 0:9 / /nfs rw - nfs4 a:/b rw,vers=4.2\n",
);
const claim = { persistentVolumeClaim: { claimName: "c" } };

test.each<[string, Omit<Volume, "name">, LabelledPlace, boolean]>([
  ["an emptyDir", { emptyDir: {} }, { path: "/own" }, true],
  ["a Secret", { secret: {} }, { path: "/own" }, true],
  ["a hostPath", { hostPath: { path: "/etc" } }, { path: "/etc", owned: false }, false],
  ["a claim on a hostPath", claim, { path: "/etc", owned: false }, false],
  ["a local volume", claim, { path: "/data", owned: true }, true],
  ["a read-only claim", { persistentVolumeClaim: { claimName: "c", readOnly: true } }, { path: "/block" }, false],
  ["a CSI volume with labels", claim, { path: "/block" }, true],
  ["a CSI volume on NFS", { csi: { driver: "d" } }, { path: "/nfs" }, false],
])("%s", async (_, source, place, expected) => {
  expect(await needsRelabel({ name: "v", ...source }, place, { table: async () => table })).toBe(expected);
});
