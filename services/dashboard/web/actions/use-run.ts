// Runs a confirmed action, and follows its progress until it has an outcome.
import { useRef, useState } from "react";
import type { Order, Preview } from "../../src/actions/actions.ts";
import type { Outcome } from "../../src/actions/outcome.ts";
import type { Progress } from "../../src/actions/run.ts";
import type { Failure } from "../../src/protocol.ts";
import { connection, type Handle } from "../connection/connection.ts";

/** `preview` is the one that the user has confirmed. */
export type Running = { readonly preview: Preview; readonly progress: Progress; readonly isStopping: boolean };

export type RunControl = {
  readonly running: Running | undefined;
  readonly start: (preview: Preview, order: Omit<Order, "previewId">) => void;
  readonly stop: () => void;
};

/** `onOutcome` is called even if the component is gone by then. */
export function useRun(onOutcome: (outcome: Outcome) => void): RunControl {
  const [running, setRunning] = useState<Running>();
  const handle = useRef<Handle<"stop">>(undefined);
  const start: RunControl["start"] = (preview, order) => {
    let progress: Progress = { completed: [], waiting: [] };
    const finish = (outcome: Outcome): void => {
      handle.current?.cancel();
      setRunning(undefined);
      onOutcome(outcome);
    };
    setRunning({ preview, progress, isStopping: false });
    handle.current = connection.start(
      "perform",
      { ...order, previewId: preview.id },
      {
        onResult: (report) => {
          if ("outcome" in report) return finish(report.outcome);
          progress = report.progress;
          setRunning((last) => last && { ...last, progress });
        },
        onFailure: (failure) =>
          finish(outcomeOfFailure(failure, `${progress.completed.length} of ${preview.steps.length}`)),
      },
    );
  };
  const stop = (): void => {
    handle.current?.send("stop");
    setRunning((last) => last && { ...last, isStopping: true });
  };
  return { running, start, stop };
}

function outcomeOfFailure({ reason, message }: Failure, steps: string): Outcome {
  if (reason !== "disconnected")
    return { state: "failed", summary: "This has failed.", notes: [message], revision: undefined };
  const summary = `The connection to the dashboard was lost, which stops an action. At least ${steps} steps took effect, and perhaps more.`;
  return { state: "failed", summary, notes: [], revision: undefined };
}
