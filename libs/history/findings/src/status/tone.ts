// What the name of a state, a condition or a reason says, from the English words in it. No word belongs to one operator.

/** `idle` is a configured state, and `busy` a transient one. */
export type Tone = "bad" | "idle" | "busy" | "good";

const wordsLike = (...lines: readonly string[]): RegExp => new RegExp(`^(?:${lines.join("|")})$`);

/** The first tone that any word of a name has is the tone of the name, so `UpgradeFailed` is bad. */
const tones: readonly (readonly [Tone, RegExp])[] = [
  [
    "bad",
    wordsLike(
      "fail(?:s|ed|ing|ures?)?|err(?:ors?|ored)?|exception|fatal|fault(?:y|ed)?|problems?|broken|corrupt(?:ed)?|crash(?:ed|ing)?",
      "degraded|stalled|stuck|blocked|backoff|timeout|timedout|expired|exceeded|exhausted|insufficient|aborted|terminal",
      "rejected|denied|refused|forbidden|invalid|incompatible|conflict(?:ed)?|mismatch|misconfigured|cannot|bad",
      "lost|missing|offline|disconnected|dead|red|critical|partially",
      "un(?:able|healthy|available|reachable|ready|schedulable|recoverable|supported|authorized|successful|resolved)",
    ),
  ],
  [
    "idle",
    wordsLike(
      "paused?|suspended|stopped|disabled|hibernat(?:ed|ing|ion)|inactive|cancell?ed|skipped|superseded|archived|idle",
    ),
  ],
  [
    "busy",
    wordsLike(
      "pending|progress|queued|(?:wait|await|progress|reconcil|creat|updat|upgrad|provision|initiali[sz]|start|restart)ing",
      "(?:deploy|install|scal|roll|process|prepar|issu|sync|build|restor|migrat|delet|terminat|stopp|apply|configur)ing",
    ),
  ],
  [
    "good",
    wordsLike(
      "ready|available|healthy|ok|green|online|running|active|valid|bound|done|finished|completed?|succeeded|success(?:ful(?:ly)?)?",
      "synced|synchronized|reconciled|established|accepted|admitted|programmed|resolved|deployed|installed|provisioned",
      "applied|created|connected|attached|enabled|found",
    ),
  ],
];

/** A longer text is a message, whose words need not describe the object. */
const nameLengthMax = 80;

/** The tone of a name such as `NotReady`, `CREATE_FAILED` or `Cluster in healthy state`, if its words have one. */
export function toneOf(name: string): Tone | undefined {
  if (name.length > nameLengthMax) return undefined;
  const words = name
    .replace(/([a-z\d])([A-Z])|([A-Z])([A-Z][a-z])/g, "$1$3 $2$4")
    .toLowerCase()
    .replace(/\b(back|timed?) (off|out)\b/, "$1$2")
    .replace(/\bfail(?:ed|ing)? over\b/, "")
    .split(/[^a-z]+/);
  for (const [tone, pattern] of tones) {
    const index = words.findIndex((word) => pattern.test(word));
    if (index < 0) continue;
    const isNegated = words.slice(0, index).some((word) => /^(?:no|not|non|without)$/.test(word));
    if (!isNegated) return tone;
    if (tone === "good") return "bad";
  }
  return undefined;
}
