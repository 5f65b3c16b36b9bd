// Proves what a pull request can accept, and that an empty input does not pass for a wish to delete everything.
import { expect, test } from "vitest";
import { acceptedBy, acceptedIn } from "./accepted.ts";
import { changeOf } from "./change.ts";
import type { PlanRun } from "./flags.ts";

test("a description accepts only single consequences, and only visibly", () => {
  const description =
    "Why.\r\nPlan-Accept: no-ready-pod:shop/deployment/web\r\n<!--\r\nPlan-Accept: volume-destroyed:a/b/c\r\n-->";
  expect(acceptedIn(description)).toEqual(["no-ready-pod:shop/deployment/web"]);
  expect(() => acceptedIn("Plan-Accept: volume-destroyed")).toThrow("names no object");
});

test.for(["incomplete", "scaled-dwon", "scaled-down:web"])("%s cannot be accepted", async (name) => {
  await expect(acceptedBy({ accept: [name], "accept-from": undefined })).rejects.toThrow(name);
});

test("a sync to no objects needs --allow-empty", async () => {
  const run = (more: object) =>
    ({ args: [], values: { filename: ["/dev/null"], flux: "apps", ...more } }) as unknown as PlanRun;
  await expect(changeOf(run({}))).rejects.toThrow("--allow-empty");
  expect(await changeOf(run({ "allow-empty": true }))).toMatchObject({ kind: "sync", objects: [] });
});
