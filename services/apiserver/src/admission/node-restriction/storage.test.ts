// Proves which annotations of a PersistentVolume its node may change.
import { localPath } from "@keelson/api";
import { expect, test } from "vitest";
import type { AdmissionRequest } from "../admission.ts";
import type { CheckContext } from "./check.ts";
import { checkVolume } from "./storage.ts";

const recorded = { [localPath.createdAnnotation]: "true" };

test.each([
  ["record its directory", true, undefined, recorded],
  ["remove that record", false, recorded, {}],
  ["revoke that record", false, recorded, { [localPath.createdAnnotation]: "false" }],
  ["add another annotation with it", false, {}, { ...recorded, other: "1" }],
])("a node may %s: %s", (_, isAllowed, before, after) => {
  const request = { old: { metadata: { annotations: before } }, object: { metadata: { annotations: after } } };
  expect(checkVolume(request as AdmissionRequest, { who: "node" } as CheckContext) === undefined).toBe(isAllowed);
});
