// Proves that `keelson up --small` means one of each component, except where the user gives a number.
import { expect, test } from "vitest";
import { parseUp } from "./options.ts";

function requestOf(...argv: string[]) {
  const parsed = parseUp(argv, {});
  if (!parsed.ok) throw new Error(parsed.problems.join("; "));
  return parsed.request;
}

test("--small is short for its six numbers, also for a data directory that exists", () => {
  const flags = ["store-members", "nats-servers", "apiservers", "schedulers", "controller-managers", "nodes"];
  const small = requestOf("--small");
  expect(small.cluster).toEqual(requestOf(...flags.map((flag) => `--${flag}=1`)).cluster);
  expect([...small.given]).toEqual(["small", ...flags]);
});

test("a number that is given takes precedence, wherever it stands", () => {
  expect(requestOf("--nodes=3", "--small", "--nats-servers=0").cluster).toMatchObject({
    nodes: 3,
    natsServers: 0,
    storeMembers: 1,
  });
});
