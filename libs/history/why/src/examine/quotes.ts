// Chooses the evidence that is shown with a root cause, for the command line and the dashboard alike. Pure.
import type { Evidence } from "@keelson/findings";
import { displayName, keyOfRef, type ObjectRef } from "@keelson/history";
import type { RootCause } from "./report.ts";

/** One line of evidence. `changed` is inferred from the traces that Kubernetes keeps. */
export type Quote = {
  readonly label: "field" | "detail" | "changed" | Exclude<Evidence["source"], "trace">;
  readonly text: string;
  readonly atMs?: number | undefined;
};

/** The field that does not fit, the words of whoever noticed, and the traces of a change. Each text appears once. */
export function quotesOf(problem: RootCause): readonly Quote[] {
  const { field, detail, evidence, ref, owner, title, symptom, history } = problem;
  const of = (other: ObjectRef): string =>
    [ref, owner].some((own) => keyOfRef(own) === keyOfRef(other)) ? "" : displayName(other);
  const said = evidence.flatMap(({ source, ref: from, text }) =>
    source === "trace" ? [] : { label: source, prefix: text.includes(displayName(from)) ? "" : of(from), text },
  );
  // The symptom's words are needed only if nothing else explains the problem.
  const own = detail === "" && said.length === 0 ? (symptom?.detail ?? "") : detail;
  const all = [...said, { label: "detail" as const, prefix: "", text: own }];
  const isNew = ({ text }: { readonly text: string }, index: number): boolean =>
    !title.includes(text) && !all.slice(0, index).some((earlier) => earlier.text.includes(text));
  const traces = history?.change === undefined ? evidence.filter(({ source }) => source === "trace") : [];
  return [
    ...(field === undefined
      ? []
      : [
          {
            label: "field" as const,
            text: `${of(field.ref)} ${field.path}${field.value === "" ? "" : `: ${field.value}`}`.trim(),
          },
        ]),
    ...all
      .filter(isNew)
      .map(({ label, prefix, text }) => ({ label, text: prefix === "" ? text : `${prefix}: ${text}` })),
    ...traces.map(({ text, atMs }) => ({ label: "changed" as const, text: `${text} (inferred)`, atMs })),
  ];
}
