// Tests which run `kubectl logs --previous` shows.
import { expect, test } from "vitest";
import type { RuntimeContainer } from "../runtime-view.ts";
import { previousAttempt } from "./previous-run.ts";

const pod = { metadata: {}, spec: { initContainers: [{ name: "init" }], containers: [{ name: "main" }] } };

test.each<[Partial<RuntimeContainer>, number | undefined]>([
  [{ name: "init", phase: "exited", exitCode: 1, attempt: 2 }, 2],
  [{ name: "main", phase: "exited", exitCode: 0, attempt: 0 }, 0],
  [{ name: "init", phase: "exited", exitCode: 0, attempt: 2 }, 1],
  [{ name: "main", phase: "running", attempt: 2 }, 1],
  [{ name: "main", phase: "running", attempt: 0 }, undefined],
])("%j", (newest, attempt) => {
  expect(previousAttempt(pod, newest as RuntimeContainer)).toBe(attempt);
});
