// Conditions become problems when they last and end when they are seen to; one cause is one incident; a cluster's text stays text.
import { describe, expect, test } from "vitest";
import { incidentsOf } from "./incidents.ts";
import { clearMs, endedProblemsMax, problemsPerCheckMax } from "./limits.ts";
import { machineConditions, type MachineFacts } from "./machine-conditions.ts";
import { alertmanagerBody, webhookBody } from "./notifications.ts";
import { type Condition, type LoggedProblem, openProblems, type ProblemLog, severityOfCheck } from "./problem.ts";
import { storeConditions, type VoterState } from "./store-conditions.ts";
import { noTimers, pruned, track, type Tracked } from "./track.ts";

const empty: ProblemLog = { sinceMs: 0, problems: [] };

function conditionOf(check: string, object: string, more: Partial<Condition> = {}): Condition {
  return { check, object, message: `${check} ${object}`, remedy: "", machines: [object], holdMs: 0, ...more };
}

/** One observation at each time. `unseen` could have found nothing. */
function tracked(...looks: readonly (readonly [atMs: number, readonly Condition[] | "unseen"])[]): Tracked {
  return looks.reduce<Tracked>(
    (before, [atMs, seen]) => {
      const observation = { conditions: seen === "unseen" ? [] : seen, isUnseen: () => seen === "unseen", unknown: [] };
      return track(before, observation, { wallMs: atMs, monoMs: atMs });
    },
    { log: empty, timers: noTimers, suspected: [] },
  );
}

describe("a condition", () => {
  const down = [conditionOf("MachineDown", "a", { holdMs: 3_000, lastedMs: 500 })];

  test("is only suspected until it has lasted, and is then dated back", () => {
    expect(tracked([1_000, down], [3_000, down])).toMatchObject({ log: empty, suspected: ["MachineDown a"] });
    expect(tracked([1_000, down], [2_000, []], [4_000, down]).log).toEqual(empty);
    expect(tracked([1_000, down], [4_000, down]).log.problems).toMatchObject([{ startMs: 500, severity: "critical" }]);
  });

  test("ends only when it is seen to be over, at the first such look", () => {
    const start = [
      [1_000, down],
      [4_000, down],
    ] as const;
    expect(openProblems(tracked(...start, [5_000, "unseen"], [99_000, "unseen"]).log)).toHaveLength(1);
    expect(openProblems(tracked(...start, [5_000, []], [6_000, down], [5_000 + clearMs, []]).log)).toHaveLength(1);
    expect(tracked(...start, [5_000, []], [5_000 + clearMs, []]).log.problems).toMatchObject([{ endMs: 5_000 }]);
  });

  test("that lasts leaves the log as it is", () => {
    const before = tracked([1_000, down], [4_000, down]);
    const observation = { conditions: down, isUnseen: () => false, unknown: [] };
    expect(track(before, observation, { wallMs: 9_000_000, monoMs: 6_000 }).log).toBe(before.log);
  });

  test("of a thousand machines is folded, and an old log is cut with notice", () => {
    const all = Array.from({ length: 1_000 }, (_, i) => conditionOf("MachineDown", `n${i}`));
    expect(tracked([0, all], [1_000, all]).log.problems).toHaveLength(problemsPerCheckMax + 1);
    const problems = Array.from({ length: endedProblemsMax + 5 }, (_, i) => problem("MachineDown", "a", i, i + 1));
    expect(pruned({ sinceMs: 0, problems }, 0)).toMatchObject({
      sinceMs: 5_000,
      problems: { length: endedProblemsMax },
    });
  });
});

test.for<readonly [string, ...string[]]>([
  ["up"],
  ["up up up"],
  ["up up", "QuorumAtRisk "],
  ["up up unreachable", "MachineDown c", "QuorumAtRisk "],
  ["up absent up", "MemberDown b", "QuorumAtRisk "],
  ["up up up up stalled", "MemberDown e"],
  ["leaderless unreachable unreachable", "Quorum "],
])("the voters %s", ([states, ...expected]) => {
  const voters = states.split(" ").map((state, i) => ({ name: "abcde"[i], state, downMs: 0 }) as VoterState);
  const remedies = { machineDown: () => "", memberDown: () => "", quorum: "", twoVoters: "" };
  const conditions = storeConditions({ observer: "a", voters, downMachines: new Set(), remedies });
  expect(conditions.map(({ check, object }) => `${check} ${object}`)).toEqual(expected);
});

test.for<readonly [string, Partial<VoterState>, string]>([
  ["has just stopped answering", { state: "unreachable", downMs: 3_000, wasUnreachable: true }, "MachineDown 3000"],
  ["has been silent for long", { state: "unreachable", downMs: 5_000, wasUnreachable: true }, "MachineDown 1000"],
  ["is booting already", { state: "stalled", downMs: 7_000, wasUnreachable: true }, "MachineDown 1000"],
  ["was missed while the observer was cut off", { state: "unreachable", downMs: 60_000 }, "MachineDown 3000"],
  ["may only be busy", { state: "stalled", downMs: 60_000 }, "MemberDown 8000"],
])("the hold of a voter that %s", ([, down, expected]) => {
  const voters = ["a", "b", "c"].map((name): VoterState => ({
    name,
    state: "up",
    downMs: 0,
    ...(name === "c" && down),
  }));
  const remedies = { machineDown: () => "", memberDown: () => "", quorum: "", twoVoters: "" };
  const [first] = storeConditions({ observer: "a", voters, downMachines: new Set(), remedies });
  expect(`${first?.check} ${first?.holdMs}`).toBe(expected);
});

test("a worker's report speaks only for that worker, and a lost machine's links are no problems", () => {
  const machine = (name: string, isWorker: boolean, ...checks: readonly string[]): MachineFacts => {
    const problems = checks.map((check) => ({
      check,
      message: "m",
      remedy: "",
      ...(check === "NodeUnreachable" && { nodes: ["off", "w"] }),
    }));
    return {
      name,
      isWorker,
      state: name === "off" ? "silent" : "ready",
      isFenced: name === "off",
      report: { notReady: [], problems },
    };
  };
  const machines = [
    machine("cp", false, "Backup", "NodeUnreachable"),
    machine("w", true, "Backup", "Quorum", "a\nb"),
    machine("off", true, "Clock"),
  ];
  const none = new Set<string>();
  const conditions = machineConditions(machines, {
    upVoters: none,
    downVoters: none,
    downMachines: none,
    remedyForMachine: () => "",
  });
  expect(conditions.map(({ check, object }) => `${check} ${object}`)).toEqual([
    "MachineDown off",
    "NodeFenced off",
    "Backup ",
    "Backup w",
    "Other w",
    "NodeUnreachable w",
  ]);
});

test("a node that no witness has missed was down before it became Unknown", () => {
  const none = new Set<string>();
  const context = { upVoters: none, downVoters: none, downMachines: none, remedyForMachine: () => "" };
  const silent = { name: "w", isWorker: true, state: "silent", isFenced: false, report: undefined } as const;
  expect(machineConditions([{ ...silent, lastedMs: 1_000, unnoticedMs: 50_000 }], context)).toMatchObject([
    { check: "MachineDown", lastedMs: 51_000 },
  ]);
});

test("a control plane is back with its store member, and a kubelet that then stays silent is a problem of its own", () => {
  const cp = new Set(["cp"]);
  const context = { upVoters: cp, downVoters: new Set<string>(), downMachines: cp, remedyForMachine: () => "" };
  const silent = { name: "cp", isWorker: false, state: "silent", isFenced: false, report: undefined } as const;
  expect(machineConditions([silent], context)).toMatchObject([{ check: "NodeNotReady", holdMs: 15_000 }]);
});

/** The times are in seconds, and `machines` are separated by spaces. */
function problem(check: string, machines: string, start: number, end?: number): LoggedProblem {
  const object = check.startsWith("Quorum") ? "" : machines;
  return {
    id: `${check}/${object}/${start}`,
    check,
    object,
    severity: severityOfCheck(check),
    message: `${check} ${object}`.trim(),
    remedy: "",
    machines: machines.split(" "),
    startMs: start * 1_000,
    ...(end !== undefined && { endMs: end * 1_000 }),
  };
}

test.for<readonly [string, readonly LoggedProblem[], ...string[]]>([
  [
    "a power cut, with the margin, the fence and a slow boot",
    [
      problem("QuorumAtRisk", "a", 99, 200),
      problem("MachineDown", "a", 100, 200),
      problem("NodeFenced", "a", 110, 205),
      problem("ProcessDown", "a", 210, 250),
    ],
    "99-250 MachineDown a",
  ],
  [
    "the same machine twice",
    [problem("MachineDown", "a", 100, 120), problem("MachineDown", "a", 140)],
    "140- MachineDown a",
    "100-120 MachineDown a",
  ],
  [
    "a link that breaks twice",
    [problem("NodeUnreachable", "a", 100, 120), problem("NodeUnreachable", "a", 140, 160)],
    "140-160 NodeUnreachable a",
    "100-120 NodeUnreachable a",
  ],
  [
    "a rack",
    [problem("MachineDown", "a", 100, 200), problem("MachineDown", "b", 102, 300)],
    "100-300 MachineDown a; also b",
  ],
  [
    "two machines apart",
    [problem("MachineDown", "a", 100, 900), problem("MachineDown", "b", 500, 600)],
    "500-600 MachineDown b",
    "100-900 MachineDown a",
  ],
  [
    "a second machine that fails just as the first is back",
    [
      problem("MachineDown", "a", 100, 200),
      problem("QuorumAtRisk", "a b", 100, 300),
      problem("MachineDown", "b", 199, 300),
    ],
    "199-300 MachineDown b",
    "100-200 MachineDown a",
  ],
  [
    "a second loss that takes the quorum",
    [problem("MachineDown", "a", 100, 900), problem("Quorum", "a b", 500, 600)],
    "100-900 Quorum",
  ],
  [
    "an old warning and a later outage",
    [problem("Certificate", "a", 0), problem("MachineDown", "a", 500, 600)],
    "500-600 MachineDown a",
    "0- Certificate a",
  ],
  [
    "a wrong clock, which a second machine also reports while the third is off",
    [problem("Clock", "b", 100, 300), problem("Clock", "a", 200, 299)],
    "100-300 Clock b; also a",
  ],
  ["a quorum that only one machine missed", [{ ...problem("Quorum", "b c", 100, 200), isMistaken: true }]],
])("the incidents of %s", ([, problems, ...expected]) => {
  const { incidents } = incidentsOf({ sinceMs: 0, problems });
  expect(
    incidents.map(
      ({ startMs, endMs, title }) => `${startMs / 1_000}-${endMs === undefined ? "" : endMs / 1_000} ${title}`,
    ),
  ).toEqual(expected);
});

test("a report's text cannot become markup, a mention or a terminal's command, and its passwords are masked", () => {
  const message = "```\n<!channel> <https://example.test|click> \u001b]0;x\u0007 \u202e https://u:hunter2@example.test";
  const { log } = tracked([0, [conditionOf("Other", "w", { message, remedy: message })]]);
  const notices = openProblems(log).map((one) => ({ problem: one, status: "firing" as const }));
  const { text } = webhookBody(notices, "prod") as { text: string };
  expect(text).toMatch(/^```\n[^`<>]*\n```$/);
  const both = JSON.stringify([text, alertmanagerBody(notices, { cluster: "prod", log, nowMs: 0 })]);
  expect(both).not.toMatch(/hunter2|\\u001b|\\u0007|\u202e/);
});

test("the end of an earlier occurrence does not resolve the alert of a later one", () => {
  const [earlier, later] = [problem("MachineDown", "a", 1, 2), problem("MachineDown", "a", 3)];
  const log = { sinceMs: 0, problems: [earlier, later] };
  expect(alertmanagerBody([{ problem: earlier, status: "resolved" }], { cluster: "c", log, nowMs: 4_000 })).toEqual([]);
});
