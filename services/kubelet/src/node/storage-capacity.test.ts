// Tests the ephemeral-storage capacity of a real node.
import { createMemoryMachine, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { storageCapacity } from "./storage-capacity.ts";

test("the capacity is zero until the file system can be measured, and then its size", async () => {
  const machine = createMemoryMachine();
  const capacity = storageCapacity(machine.files, "/var/lib/kubelet", silentTelemetry.logger);
  machine.onChange = () => {
    throw new Error("read-only file system");
  };
  expect(await capacity()).toEqual({ "ephemeral-storage": "0Ki" });
  machine.onChange = undefined;
  expect(await capacity()).toEqual({ "ephemeral-storage": `${2 ** 30}Ki` });
});
