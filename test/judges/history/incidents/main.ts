// Runs incidents with a known culprit: `node test/judges/history/incidents/main.ts --seed N --seeds K`. Exit code 1 if
// somebody innocent is named, if a story does not go as planned, or if too few culprits are named or ranked first.
// `--options '{"isVerbose":true}'` prints the answers that miss the culprit.
import { messageOf } from "@keelson/base";
import { runModelSeeds } from "../../../sim/model-main.ts";
import { generateIncident, harmNames, type Incident, runIncident } from "./incident.ts";
import { describeWaits, isRight } from "./outcome.ts";

const foundShareMin = 0.9;
const tally = { culprits: 0, found: 0 };
const say = (line: string): void => void process.stdout.write(`${line}\n`);

function complicationsOf(incident: Incident): readonly string[] {
  const names = [
    "blipBeforeMs",
    "isReplaced",
    "asksFrontEnd",
    "ignoresDatabase",
    "secondFault",
    "isRecordedLate",
  ] as const;
  return names.filter((name) => Boolean(incident[name]));
}

await runModelSeeds<Incident & { readonly isVerbose?: boolean }>({
  generate: generateIncident,
  run: async (seed, incident) => {
    const result = await runIncident(seed, incident).catch((error: unknown) => messageOf(error));
    if (typeof result === "string") return { violation: result, counts: new Map([["not as planned", 1]]) };
    const { outcome, culprit, waits } = result;
    const isFound = culprit !== undefined && isRight(outcome);
    tally.culprits += culprit === undefined ? 0 : 1;
    tally.found += isFound ? 1 : 0;
    const isWrong = outcome === "innocent named";
    const isShown = isWrong || (incident.isVerbose === true && !isFound && culprit !== undefined);
    if (isShown)
      say(
        `${outcome}: ${[...incident.before, `${incident.harm} by ${culprit}`, ...incident.after, ...complicationsOf(incident)].join(", ")}`,
      );
    if (isShown) say(describeWaits(waits));
    return {
      violation: isWrong ? `somebody innocent is named for ${incident.harm}` : undefined,
      counts: new Map([
        [outcome, 1],
        ...complicationsOf(incident).map((name) => [`${name}: ${isRight(outcome) ? "right" : "wrong"}`, 1] as const),
      ]),
    };
  },
});

// A share means something only over all kinds of harm.
if (tally.culprits >= harmNames.length) {
  say(`${tally.found} of ${tally.culprits} culprits are named or ranked first`);
  if (tally.found < foundShareMin * tally.culprits) process.exitCode = 1;
}
