// These hashes outlive a kubelet. If one changed, an upgrade would restart containers.
import { expect, test } from "vitest";
import { fingerprint } from "./fingerprint.ts";
import { specHash } from "./pod-spec.ts";

test("hashes are those of earlier releases", () => {
  expect(specHash({ name: "web", image: "nginx:1.25" })).toBe("a34c8d83");
  expect(specHash({ name: "web", image: "€" })).toBe("97fe6b43");
  expect(fingerprint("pod €")).toBe("8ef9a77304781fb843418c96e5210140");
});
