// Bugs planted into `why`, each of which blames somebody innocent. The incidents must find them.
import type { PlantedBug } from "../../../sim/planted/planted-bug.ts";

const diagnosis = "libs/history/why/src/diagnosis";

/** What the incidents that find these bugs have in common. */
const plain = { workload: "Deployment", features: [], before: [], explainsExit: false, isRecordedLate: false };

export const incidentBugs: readonly PlantedBug[] = [
  {
    name: "overlooks-lost-node",
    what: "a cordon is the cause although it did no harm until another node was lost",
    finder: "incidents",
    narrow: { ...plain, harm: "last-node-lost", after: ["scale"] },
    file: `${diagnosis}/scheduling.ts`,
    find: 'return { weight: 1, reason: "node", text: "", isAccident: true };',
    replace: "return undefined;",
  },
  {
    name: "blames-the-last-straw",
    what: "a scale-up is the cause although it also took a neighbor that uses the quota",
    finder: "incidents",
    narrow: { ...plain, harm: "neighbor-uses-quota", features: ["quota"], after: ["scale"] },
    file: `${diagnosis}/counterfactual.ts`,
    find: "others.length === 0 && rivals.length === 0",
    replace: "rivals.length === 0",
  },
  {
    name: "suspect-called-cause",
    what: "the first suspect of a crash is called its cause",
    finder: "incidents",
    narrow: { ...plain, harm: "file-syntax-error", after: ["log-level", "pod-deleted"] },
    file: `${diagnosis}/suspects.ts`,
    find: "if (first?.evidence !== undefined && first.score >= rivalScore && (second?.score ?? 0) < rivalScore)",
    replace: "if (first !== undefined && first.score >= scoreMin)",
  },
];
