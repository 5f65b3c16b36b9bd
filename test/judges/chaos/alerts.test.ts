// The checker of alerts and incidents finds each thing that it promises, and nothing in a run that has them right.
import type { Incident } from "@keelson/findings/problems";
import { expect, test } from "vitest";
import { type AlertRecord, judgeAlerts } from "../../../chaos/checkers/alerts.ts";

const incident: Incident = {
  id: "",
  title: "down",
  severity: "critical",
  startMs: 99_000,
  endMs: 203_000,
  machines: ["cp-1"],
  problems: [],
};
const alert = { check: "MachineDown", object: "cp-1", atMs: 108_000, summary: "down" };
const comebacks = [{ fromMs: 200_000, toMs: 204_000 }];
const right: AlertRecord = {
  faults: [{ label: "cut", machines: ["cp-1"], atMs: 100_000, noticeableMs: 100_000, comebacks }],
  isCalm: false,
  alerts: [alert],
  left: [],
  incidents: [incident],
};

test.for<readonly [Partial<AlertRecord>, ...string[]]>([
  [{}],
  [{ alerts: [{ ...alert, object: "cp-2" }] }, "cut: no alert"],
  [{ alerts: [{ ...alert, atMs: 116_000 }] }, "cut: the first alert came after 16.0 s"],
  [{ left: ["down"] }, "an alert is left: down"],
  [{ incidents: [{ ...incident, machines: ["cp-2"] }] }, "cut: no incident names its machine"],
  [{ incidents: [{ ...incident, startMs: 106_000 }] }, "cut: its incident's start is off by 6.0 s"],
  [{ incidents: [{ ...incident, endMs: 194_000 }] }, "cut: its incident's end is off by 6.0 s"],
  [{ incidents: [{ ...incident, endMs: 210_000 }] }, "cut: its incident's end is off by 6.0 s"],
  [{ incidents: [incident, { ...incident, startMs: 102_000 }] }, "cut: it has a second incident: down"],
  [{ faults: [], isCalm: true }, "an alert without a fault: down", "an incident without a fault: down"],
])("case %#", ([change, ...expected]) => {
  expect(judgeAlerts({ ...right, ...change }).violations.map(({ text }) => text)).toEqual(expected);
});
