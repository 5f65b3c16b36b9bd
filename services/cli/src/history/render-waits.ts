// Prints what an object waits for, and for each problem its cause or its suspects.
import type { Change, Wait } from "@keelson/history";
import type { Output, Span } from "./output.ts";
import { formatTime } from "./render.ts";

/** Each problem is indented below the one that it causes. */
export function printWaits(output: Output, waits: readonly Wait[], indent = ""): void {
  for (const wait of waits) {
    const { object, message, waits: below } = wait;
    const inner = indent === "" ? "" : `${indent.slice(2)}   `;
    output.line(
      indent === "" ? "" : `${indent.slice(2)}└─ `,
      ["cyan", object],
      " ",
      below.length === 0 ? ["red", message] : message,
    );
    printVerdict(output, wait, inner);
    printWaits(output, below, `  ${inner}`);
  }
}

/** An API server of an earlier release sends a change without evidence, and no suspects. */
function printVerdict(output: Output, { change, evidence, suspects, lastHealthy }: Wait, indent: string): void {
  if (change !== undefined) {
    output.line(`${indent}└─ `, evidence === undefined ? "" : "caused by ", ...sentence(change));
    if (evidence !== undefined) output.line(`${indent}   `, ["dim", evidence.text]);
    return;
  }
  const since = lastHealthy && `since the last healthy pod started (${formatTime(lastHealthy.atMs)})`;
  if (!Array.isArray(suspects) || suspects.length === 0) {
    if (since !== undefined) output.line(`${indent}└─ `, ["dim", `no suspect among the changes ${since}`]);
    return;
  }
  const heading = suspects.length === 1 ? "suspect" : "suspects, likeliest first";
  output.line(`${indent}└─ `, `no proven cause; ${heading}:`);
  for (const [index, suspect] of (suspects as Wait["suspects"]).entries()) {
    output.line(`${indent}   ${index + 1}. `, ...sentence(suspect.change));
    output.line(`${indent}      `, ["dim", suspect.text]);
  }
  if (lastHealthy !== undefined)
    output.line(`${indent}   `, ["dim", `the last healthy pod started at ${formatTime(lastHealthy.atMs)}`]);
}

function sentence({ who, object, did, revision, atMs }: Change): readonly Span[] {
  return [
    ["bold", who],
    " on ",
    ["cyan", object],
    `: ${did} (`,
    ["yellow", `revision ${revision}, ${formatTime(atMs)}`],
    ")",
  ];
}
