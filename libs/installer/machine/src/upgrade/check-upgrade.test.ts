// Proves that only a running machine of a release before 0.8.0 stops an upgrade.
import { expect, test } from "vitest";
import { encodeReport, stoppedReport } from "../status/machine-report.ts";
import { requireNoOldMachine } from "./check-upgrade.ts";

function machine(name: string, version: string): { name: string; report: string } {
  return { name, report: encodeReport({ role: "worker", address: "", version, notReady: [], warnings: [] }) };
}

test("machines of 0.8.0 or later, stopped ones and other Nodes pass", () => {
  const others = [{ name: "c", report: stoppedReport }, { name: "d" }, machine("e", "unknown")];
  expect(() => requireNoOldMachine([machine("a", "0.8.0"), machine("b", "0.10.0"), ...others])).not.toThrow();
});

test("an older machine is named, with both ways forward", () => {
  expect(() => requireNoOldMachine([machine("a", "0.8.0"), machine("b", "0.7.0\u001b[2J")])).toThrow(
    /, and b runs 0\.7\.0: upgrade all machines to 0\.8\.0 first, or stop Keelson on all of them/,
  );
});
