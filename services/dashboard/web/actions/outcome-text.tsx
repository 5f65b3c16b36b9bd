// How an action has ended, in its dialog or in the message that follows it.
import type { ReactNode } from "react";
import type { Outcome } from "../../src/actions/outcome.ts";

export function OutcomeText({ outcome: { summary, notes } }: { readonly outcome: Outcome }): ReactNode {
  return (
    <div>
      {summary}
      {notes.map((note) => (
        <p key={note}>{note}</p>
      ))}
    </div>
  );
}
