// Tests that runAsNonRoot is enforced, and that runAsGroup alone is combined with the image's user.
import type { Pod } from "@keelson/api";
import { expect, test } from "vitest";
import { needsImageUser, containerUser } from "./container-user.ts";

const named = { uid: undefined, username: "web" };
const root = { uid: 0, username: "" };

test.each([
  [{ runAsNonRoot: true }, root, "image will run as root"],
  [{ runAsNonRoot: true }, { uid: undefined, username: "" }, "image will run as root"],
  [{ runAsNonRoot: true }, named, "non-numeric user (web)"],
  [{ runAsNonRoot: true, runAsUser: 0 }, { uid: 5, username: "" }, "breaks non-root policy"],
])("%j on an image of %j is refused", (securityContext, image, problem) => {
  const pod: Pod = { metadata: { name: "a" }, spec: { containers: [], securityContext } };
  const user = containerUser(pod, { name: "c" }, image);
  expect(user.ok ? "" : user.message).toContain(problem);
});

test("a group alone asks the image, and takes its user", () => {
  const pod: Pod = { metadata: { name: "a" } };
  const container = { name: "c", securityContext: { runAsGroup: 7 } };
  expect(needsImageUser(pod, container)).toBe(true);
  expect(needsImageUser(pod, { name: "c", securityContext: { runAsUser: 1 } })).toBe(false);
  expect(containerUser(pod, container, { uid: 5, username: "" })).toEqual({ ok: true, imageUid: 5 });
});
