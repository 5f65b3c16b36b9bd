// Bugs planted into the lifecycle plans and the fence. The model of `../lifecycle` must find each.
import type { PlantedBug } from "./planted-bug.ts";

const lifecycle = "libs/installer/lifecycle/src";

export const lifecycleBugs: readonly PlantedBug[] = [
  {
    name: "restore-keeps-its-generation",
    what: "a restore does not raise the generation, so the old control planes come back beside it",
    finder: "lifecycle",
    file: `${lifecycle}/plans/restore.ts`,
    find: "generation: nextGenerationNumber(known, nowMs),",
    replace: "",
  },
  {
    name: "restored-cluster-does-not-wait",
    what: "a restored control plane starts while the older cluster is still stopping",
    finder: "lifecycle",
    file: `${lifecycle}/fence.ts`,
    find: "older.length === 0",
    replace: "true",
  },
  {
    name: "superseded-store-is-no-suspect",
    what: "a restored control plane does not wait for an old one that the backup does not name",
    finder: "lifecycle",
    file: `${lifecycle}/generation-exchange.ts`,
    find: "(servesApi || isStoreOnly || isSuperseded) &&",
    replace: "(servesApi || isStoreOnly) &&",
  },
  {
    name: "generation-is-not-saved",
    what: "a superseded control plane forgets that, and starts again behind a partition",
    finder: "lifecycle",
    file: `${lifecycle}/generation-exchange.ts`,
    find: "return [save, { kind:",
    replace: "return [{ kind:",
  },
  {
    name: "restored-cluster-never-broadcasts",
    what: "after a partition an old control plane that the backup does not name runs on",
    finder: "lifecycle",
    file: `${lifecycle}/generation-exchange.ts`,
    find: "isUnreachable || (isRestored && isRepetitionDue)",
    replace: "isUnreachable",
  },
  {
    name: "generation-by-the-clock",
    what: "the generation comes from the clock alone, so a restore on a machine that is behind supersedes itself",
    finder: "lifecycle",
    file: `${lifecycle}/generation.ts`,
    find: ", ...known.map(({ number }) => number + 1)",
    replace: "",
  },
  {
    name: "restore-beside-a-running-cluster",
    what: "a restore is accepted while other control planes run",
    finder: "lifecycle",
    file: `${lifecycle}/plans/restore.ts`,
    find: "if (obstacle !== undefined) return obstacle;",
    replace: "",
  },
  {
    name: "reset-stops-before-it-leaves",
    what: "reset stops the machine without checking the quorum, before the store has agreed to remove it",
    finder: "lifecycle",
    file: `${lifecycle}/plans/leave.ts`,
    find: "member !== undefined && !haveQuorum(remaining)",
    replace: "false",
    also: [
      {
        file: `${lifecycle}/plans/leave.ts`,
        find: "return { ...departure, steps: [...departure.steps, wipe] };",
        replace: "return { ...departure, steps: [...stopForGood(settings), ...departure.steps, wipe] };",
      },
    ],
  },
  {
    name: "rollback-forgets-the-member",
    what: "a failed join removes the member's data and leaves it in the store as a voter",
    finder: "lifecycle",
    file: `${lifecycle}/plans/join.ts`,
    find: '{ kind: "remove-member", address, except: replaced },',
    replace: "",
  },
  {
    name: "upgrade-while-a-member-is-down",
    what: "a control plane restarts while another one is down",
    finder: "lifecycle",
    file: `${lifecycle}/plans/restart.ts`,
    find: "if (first !== undefined)",
    replace: "if (false)",
  },
];
