// Bugs planted into `why`, each of which blames somebody innocent. The incidents must find them.
import type { PlantedBug } from "../../sim/planted/planted-bug.ts";

const diagnosis = "libs/history/src/diagnosis";

export const incidentBugs: readonly PlantedBug[] = [
  {
    name: "blames-last-change",
    what: "the latest candidate is the cause, whatever the test says",
    finder: "incidents",
    file: `${diagnosis}/counterfactual.ts`,
    find: "if (!(await passesWithout(present, commands.slice(0, index + 1), passes))) continue;",
    replace: "",
  },
  {
    name: "blames-the-last-straw",
    what: "a scale-up is the cause although it also took a lower quota",
    finder: "incidents",
    file: `${diagnosis}/counterfactual.ts`,
    find: "others.length === 0 && rivals.length === 0",
    replace: "rivals.length === 0",
  },
  {
    name: "suspect-called-cause",
    what: "the first suspect of a crash is called its cause",
    finder: "incidents",
    file: `${diagnosis}/suspects.ts`,
    find: "if (first?.evidence !== undefined && first.score >= rivalScore && (second?.score ?? 0) < rivalScore)",
    replace: "if (first !== undefined && first.score >= scoreMin)",
  },
];
