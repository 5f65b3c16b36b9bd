// A simulated image's digest is in the status of stored pods, so it must never change.
import { expect, test } from "vitest";
import { digestOf } from "./images.ts";

test("an image has the digest that earlier releases gave it", () => {
  expect(digestOf("nginx:1.25")).toBe("sha256:e1aa33353a6d3d4dcf82fa460891e686c963323321337a0dff14198fe9215228");
});
