// Tests that a pod with an unsupported field is rejected, and that the message names the field.
import type { PodSpec } from "@keelson/api";
import { expect, test } from "vitest";
import { unsupportedReason } from "./unsupported.ts";

const container = { name: "c" };

test.each<[Partial<PodSpec>, string | undefined]>([
  [{}, undefined],
  [{ hostUsers: true, os: { name: "linux" } }, undefined],
  [{ hostUsers: false }, "spec.hostUsers: false"],
  [{ securityContext: { windowsOptions: { runAsUserName: "ContainerUser" } } }, undefined],
  [{ containers: [{ ...container, securityContext: { windowsOptions: { hostProcess: false } } }] }, undefined],
  [{ containers: [{ ...container, restartPolicyRules: [{ action: "Restart" }] }] }, undefined],
  [
    { initContainers: [{ ...container, restartPolicyRules: [{ action: "OfALaterRelease" }] }] },
    "spec.initContainers[0].restartPolicyRules[0].action: OfALaterRelease",
  ],
])("%j", (spec, field) => {
  const refusal = unsupportedReason({ metadata: {}, spec: { containers: [container], ...spec } });
  expect(refusal).toBe(field === undefined ? undefined : `${field} is not supported by this node`);
});
