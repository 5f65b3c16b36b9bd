// Prints the plan and the outcome of an undo.
import { shellWord } from "@keelson/base";
import type { AppliedUndo, Remark, UndoPlan, UndoStep } from "@keelson/undo";
import type { Output } from "./output.ts";
import { printChanges, printPatch, qualified } from "./render.ts";

/** Objects that are named in front of a remark which they share. */
const objectsShownMax = 20;

/** The flags that choose the cluster and its history. A revision means something else without them. */
const connectionFlags = ["recording", "recording-ca-file", "data-dir", "kubeconfig", "context", "as"] as const;

/** Prints for one run of `keelson undo`. The commands that it suggests have that run's connection flags. */
export class UndoPrinter {
  readonly #output: Output;
  readonly #flags: string;

  constructor(output: Output, values: Readonly<Record<(typeof connectionFlags)[number], string | undefined>>) {
    this.#output = output;
    this.#flags = connectionFlags
      .flatMap((name) => (values[name] === undefined ? [] : ` --${name} ${shellWord(values[name])}`))
      .join("");
  }

  /** Prints the changes that are taken back, the steps, and the remarks on them. */
  plan({ changes, steps, conflicts, notes, destroys }: UndoPlan): void {
    const output = this.#output;
    if (changes.length > 0) {
      printChanges(output, changes);
      output.line();
    }
    for (const step of steps) {
      const verb = isReplacement(step) ? "replace" : step.action;
      const style = verb === "delete" || verb === "replace" ? "red" : "green";
      output.line([style, verb], " ", ["cyan", qualified(step)], step.why === undefined ? "" : `: ${step.why}`);
      if (step.action === "update") printPatch(output, { ...step, ...step.preview });
    }
    this.#remarks("note", notes);
    this.#remarks("destroys", destroys);
    this.#remarks("conflict", conflicts);
  }

  /** Prints what turned out differently, and a last line that says whether the undo is done. */
  outcome(plan: UndoPlan, applied: AppliedUndo): void {
    this.#remarks("note", applied.notes);
    this.#remarks("not confirmed", applied.unconfirmed);
    const takeBack = this.withFlags(` To take this back: keelson undo ${applied.revision}`);
    this.#output.line(
      [applied.isDone ? "green" : "yellow", outcomeText(plan, applied)],
      applied.revision === undefined ? "" : takeBack,
    );
  }

  /** Adds the connection flags to each `keelson undo` and `keelson log` in the text, after its arguments. */
  withFlags(text: string): string {
    return text.replaceAll(
      /keelson (?:log\b|undo (?:\d+|\S+(?: -n \S+)? --to \d+))/g,
      (command) => command + this.#flags,
    );
  }

  #remarks(label: "note" | "destroys" | "conflict" | "not confirmed", remarks: readonly Remark[]): void {
    // Every loss and conflict gets its own line, because the user agrees to each.
    const groups =
      label === "note" ? Map.groupBy(remarks, ({ message }) => message).values() : remarks.map((one) => [one]);
    for (const group of groups) {
      const objects = group.slice(0, objectsShownMax).map(({ object }) => object);
      const more = group.length > objects.length ? ` and ${group.length - objects.length} more (--json has all)` : "";
      const style = label === "note" || label === "not confirmed" ? "yellow" : "red";
      this.#output.line(
        [style, `${label}: `],
        ["cyan", objects.join(", ")],
        `${more}: ${this.withFlags(group[0]?.message ?? "")}`,
      );
    }
  }
}

/** Returns a step for `--json`, without the bodies of its requests, which hold the values of Secrets. */
export function shownStep(step: UndoStep): ShownStep {
  const { action, object, ref, preview, why } = step;
  return { action, object, ref, why, ...(isReplacement(step) && { isReplacement: true }), ...preview };
}

type ShownStep = Pick<UndoStep, "action" | "object" | "ref"> &
  UndoStep["preview"] & { readonly why: string | undefined; readonly isReplacement?: boolean };

function isReplacement(step: UndoStep): boolean {
  return step.action === "update" && step.replacement !== undefined;
}

function outcomeText({ notes }: UndoPlan, { isDone, unconfirmed }: AppliedUndo): string {
  const has = (type: string): boolean => notes.some((note) => note.type === type);
  if (isDone) return "Done.";
  if (has("run-again")) return "Not finished: run this again when the deletion is complete.";
  if (has("gitops")) return "Applied, but it will not last until git says the same.";
  if (has("restart")) return "Applied, but pods keep what they have read until they restart: see the notes.";
  if (unconfirmed.length > 0) return "Applied, but the intended state was not seen.";
  return "Applied, but not everything is known to be as it was: see above.";
}
