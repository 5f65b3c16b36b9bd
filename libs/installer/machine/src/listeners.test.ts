// Proves which machines get a listener.
import type { MachineSettings } from "@keelson/lifecycle";
import { expect, test } from "vitest";
import { listenersOf, machinePorts } from "./listeners.ts";

test.each([true, false])("a control plane has the port of a standby's metrics only as a standby: %s", (isStandby) => {
  const settings = { role: "control-plane", isStandby, cluster: {} } as MachineSettings;
  expect(listenersOf(settings, false).some(({ port }) => port === machinePorts.standbyMetrics)).toBe(isStandby);
});
