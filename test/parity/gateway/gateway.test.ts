// Proves that the JSON gateway reads each spelling of each field as etcd does, with the same statuses and bodies.
import { expect, test } from "vitest";
import { findEtcd } from "../servers.ts";
import { compareGateways } from "./main.ts";

test.skipIf(findEtcd() === undefined)(
  "generated requests (needs etcd on PATH)",
  async () => {
    const { equal, different } = await compareGateways(30_950);
    expect(different).toEqual([]);
    expect(equal).toBeGreaterThan(1_500);
  },
  180_000,
);
