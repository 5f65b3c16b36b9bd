// Describes a change to an object in a few words.
import {
  conditionOf,
  fieldAt,
  formatYaml,
  isTerminating,
  jsonEqual,
  type JsonObject,
  type JsonValue,
  listAt,
  textAt,
} from "@keelson/api";
import { type FieldChange, fieldChanges } from "./diff/field-changes.ts";
import { lostText, whyLost } from "./lost-version.ts";
import { withoutBookkeeping } from "./presentation.ts";

const pathsMax = 3;
const valueLengthMax = 80;

export type ChangeText = {
  readonly text: string;
  /** True when only counts and conditions changed. */
  readonly isReport: boolean;
  /** The paths of the changed fields; none unless both versions are there to compare. */
  readonly fields: readonly string[];
};

type Summary = Omit<ChangeText, "fields">;

/** `before` is undefined for a creation, and `after` for a deletion. */
export function describeChange(before: JsonObject | undefined, after: JsonObject | undefined): ChangeText {
  if (before === undefined) return uncompared("created");
  if (after === undefined) return uncompared("deleted");
  const [lostBefore, lostAfter] = [whyLost(before), whyLost(after)];
  if (lostBefore === "erased") return uncompared("changed it (the earlier contents are erased)");
  if (lostBefore !== undefined) return uncompared(`changed it (the earlier contents ${lostText[lostBefore]})`);
  if (lostAfter !== undefined) return uncompared(`changed it (the new contents ${lostText[lostAfter]})`);
  const [old, now] = [withoutBookkeeping(before, { hasStatus: true }), withoutBookkeeping(after, { hasStatus: true })];
  const changes = fieldChanges(old, now);
  return { ...describeUpdate(old, now, changes), fields: changes.map(({ path }) => path) };
}

function describeUpdate(before: JsonObject, after: JsonObject, changes: readonly FieldChange[]): Summary {
  if (isTerminating(after) && !isTerminating(before)) return notable("requested its deletion");
  const edits = changes.filter(({ path }) => !/^status\b/.test(path));
  const [only, ...others] = edits;
  const known = others.length === 0 ? knownEdit(only) : undefined;
  if (known !== undefined) return notable(known);
  if (only !== undefined) return { text: listFields(edits), isReport: edits.every(({ path }) => counters.test(path)) };
  const states = [unschedulable, waiting, phase, ready].flatMap((describe) => describe(before, after) ?? []);
  if (states.length > 0) return notable(states.join(", "));
  if (changes.length > 0) return { text: listFields(changes), isReport: true };
  return jsonEqual(before, after)
    ? { text: "updated it without changes", isReport: true }
    : notable("reordered a list");
}

/** Annotations in which controllers count, and those in which a Keelson node reports on itself. */
const counters =
  /^metadata\.annotations\["(?:(?:deployment|endpoints)\.kubernetes\.io\/|keelson\.dev\/(?:machine-report|fence-))/;

const notable = (text: string): Summary => ({ text, isReport: false });
const uncompared = (text: string): ChangeText => ({ ...notable(text), fields: [] });

function knownEdit(change: FieldChange | undefined): string | undefined {
  const [before, after] = [textAt(change?.before), textAt(change?.after)];
  if (change?.path === "spec.nodeName" && before === "") return `scheduled it to ${after}`;
  if (change?.path === "spec.replicas") return `scaled it from ${before || "1"} to ${after || "1"}`;
  if (change?.path === "spec.unschedulable") return change.after === true ? "cordoned it" : "uncordoned it";
  return undefined;
}

function listFields(changes: readonly FieldChange[]): string {
  const short = ({ path }: FieldChange): string => path.replace(/^spec\.template\.spec\./, "");
  const [first] = changes;
  if (changes.length === 1 && first !== undefined) {
    if (first.after === undefined) return `removed ${short(first)}`;
    const [before, after] = [shortValue(first.before), shortValue(first.after)];
    if (first.before === undefined)
      return after === undefined ? `added ${short(first)}` : `set ${short(first)} to ${after}`;
    if (before !== undefined && after !== undefined) return `changed ${short(first)} from ${before} to ${after}`;
  }
  const more = changes.length > pathsMax ? ` and ${changes.length - pathsMax} more` : "";
  return `changed ${changes.slice(0, pathsMax).map(short).join(", ")}${more}`;
}

/** Undefined unless the value fits in a sentence. */
function shortValue(value: JsonValue | undefined): string | undefined {
  if (value === undefined || (typeof value === "string" && value.startsWith("(hidden"))) return undefined;
  // In YAML, each field or item begins a line or has a colon. Formatting a large value only to find that out is slow.
  if (typeof value === "object" && value !== null && Object.values(value).some((inner) => inner !== undefined))
    return undefined;
  const text = typeof value === "string" && value !== "" ? value : formatYaml(value).trim();
  return text.length > valueLengthMax || /\n|: |^- /.test(text) ? undefined : text;
}

type Describer = (before: JsonObject, after: JsonObject) => string | undefined;

/** Describes the new result of `read`, if it is not empty and has changed. */
function onChange(read: (object: JsonObject) => string, describe: (now: string) => string): Describer {
  return (before, after) => {
    const now = read(after);
    return now === "" || now === read(before) ? undefined : describe(now);
  };
}

const unschedulable = onChange(
  (object) => {
    const condition = conditionOf(object, "PodScheduled");
    return textAt(condition, "status") === "False" ? textAt(condition, "message") : "";
  },
  (message) => `found no node: ${message}`,
);

/** The reasons of containers that do not run: `CrashLoopBackOff`, `ImagePullBackOff`. */
const waiting = onChange(
  (object) =>
    listAt(object, "status", "containerStatuses")
      .flatMap((container) => {
        const detail = fieldAt(container, "state", "waiting") ?? fieldAt(container, "state", "terminated");
        if (detail === undefined) return [];
        const message = shorten(textAt(detail, "message"));
        return `${textAt(container, "name")}: ${textAt(detail, "reason")}${message === "" ? "" : ` (${message})`}`;
      })
      .join(", "),
  (reasons) => reasons,
);

/** A runtime wraps its error in several others, and the last part says what is wrong. */
function shorten(message: string): string {
  return message.length <= valueLengthMax ? message : `…${message.slice(-valueLengthMax)}`;
}

const phase = onChange(
  (object) => textAt(object, "status", "phase"),
  (now) => `reported it ${now}`,
);

const ready = onChange(
  (object) => textAt(conditionOf(object, "Ready"), "status"),
  (now) => (now === "True" ? "ready" : "not ready"),
);
