// Progress output while a cluster starts. A terminal gets a redrawn line per process kind; other outputs get plain
// lines, which also report later exits and restarts; --json gets nothing.
import type { ProcessState } from "@keelson/supervisor";
import type { CommandContext } from "./command.ts";

export type Progress = {
  step(text: string): void;
  show(states: readonly ProcessState[]): void;
  done(): void;
};

export function createProgress(context: CommandContext, silent: boolean): Progress {
  if (silent) return { step: () => undefined, show: () => undefined, done: () => undefined };
  const announced = new Set<string>();
  const warning = context.journal ? "<4>" : "";
  let drawn = false;
  return {
    step: (text) => {
      if (drawn) context.err("\n");
      drawn = false;
      context.err(`${text}\n`);
    },
    show: (states) => {
      if (context.interactive) {
        context.err(`\r\u001b[K${summary(states)}`);
        drawn = true;
        return;
      }
      for (const { name, ready, alive, stopped, lastExit } of states) {
        if (ready && !announced.has(name)) {
          announced.add(name);
          context.err(`${name} ready (${announced.size} of ${states.length})\n`);
        }
        if (alive || !announced.delete(name) || stopped) continue;
        context.err(`${warning}${name} exited (${lastExit}) and is being restarted\n`);
      }
    },
    done: () => {
      if (drawn) context.err("\r\u001b[K");
      drawn = false;
    },
  };
}

function summary(states: readonly ProcessState[]): string {
  const kinds = new Map<string, { ready: number; all: number }>();
  for (const state of states) {
    const count = kinds.get(state.kind) ?? { ready: 0, all: 0 };
    kinds.set(state.kind, { ready: count.ready + (state.ready ? 1 : 0), all: count.all + 1 });
  }
  return [...kinds].map(([kind, { ready, all }]) => `${kind} ${ready}/${all}`).join("  ");
}
