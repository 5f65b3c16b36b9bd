// How the cause of a problem is shown, or its suspects.
import type { ReactNode } from "react";
import type { Change } from "@keelson/history";
import type { Verdict } from "@keelson/why";
import { ChangeSentence, RevisionLink } from "./change.tsx";

export type Attribution = { readonly label: string; readonly change: Change; readonly text: string };

/** The cause, or else the suspects in their order. */
export function attributionsOf({ change, evidence, suspects }: Omit<Verdict, "lastHealthy">): readonly Attribution[] {
  if (change !== undefined) return [{ label: "Caused by", change, text: evidence?.text ?? "" }];
  return suspects.map((suspect, index) => ({
    change: suspect.change,
    label: `${suspect.isWeak === true ? "Weak suspect" : "Suspect"}${suspects.length === 1 ? "" : ` ${index + 1}`}`,
    text: suspect.evidence === undefined ? suspect.text : `${suspect.text}; ${suspect.evidence.text}`,
  }));
}

export function AttributionText({
  attribution: { label, change, text },
}: {
  readonly attribution: Attribution;
}): ReactNode {
  return (
    <span className="attribution grow">
      <span className="muted">{label}</span>
      <span>
        <ChangeSentence change={change} /> {change.because && <q>{change.because}</q>}{" "}
        <RevisionLink revision={change.revision} />
        <small className="muted">{text}</small>
      </span>
    </span>
  );
}
