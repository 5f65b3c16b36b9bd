// Compares the state of a run with what the undisturbed runs lead one to expect.
import { isResource, isSecret, type ObjectRef } from "@keelson/history";
import { type Expectation, type ExpectedGroup, parentsOf } from "./expectation.ts";
import { displayPath } from "./fields.ts";
import { type Group, groupsOf } from "./groups.ts";
import { idOf, type Snapshot } from "./snapshot.ts";

export type Difference = {
  /** `deployments.apps default/web`, with `*` for the random words of a name. */
  readonly object: string;
  /** Empty if the difference is about the whole object. */
  readonly field: string;
  readonly expected: string;
  readonly actual: string;
};

export function differencesFrom(expectation: Expectation, snapshot: Snapshot): readonly Difference[] {
  const actual = groupsOf(snapshot, expectation.words);
  const differences: Difference[] = [];
  for (const object of new Set([...expectation.groups.keys(), ...actual.keys()])) {
    const expected = expectation.groups.get(object);
    const group = actual.get(object);
    const count = expected === undefined ? 0 : expected.count;
    if (count !== undefined && count !== (group?.names.length ?? 0))
      differences.push({
        object,
        field: "",
        expected: presence(object, expected?.example),
        actual: presence(object, group),
      });
    else if (expected !== undefined && group !== undefined)
      differences.push(...fieldDifferences(object, expected, group));
  }
  for (const { source, copy } of expectation.copies) {
    const [original, copied] = [source, copy].map(({ group, path }) => actual.get(group)?.fields.get(path));
    if (original === undefined || copied === undefined || copied.includes(original)) continue;
    if (actual.get(source.group)?.names.length !== 1) continue;
    const expected = `the value of ${displayPath(source.path)} in ${source.group}`;
    differences.push({ object: copy.group, field: displayPath(copy.path), expected, actual: "another value" });
  }
  return differences;
}

function presence(pattern: string, group: Group | undefined): string {
  if (group === undefined) return "absent";
  if (group.names.length > 1) return `${group.names.length} objects`;
  return idOf(group.ref) === pattern ? "present" : `one object (${group.ref.name})`;
}

function fieldDifferences(object: string, expected: ExpectedGroup, group: Group): readonly Difference[] {
  const absent = group.isOfSetup ? "as after the setup" : "absent";
  return [...new Set([...expected.fields.keys(), ...group.fields.keys()])].flatMap((path) => {
    const [wanted, value] = [expected.fields.get(path), group.fields.get(path)];
    const isRequired = expected.fields.has(path);
    if (isRequired && value !== undefined && (wanted === undefined || wanted === value)) return [];
    if (!isRequired && parentsOf(path).some((parent) => expected.open.has(parent))) return [];
    const field = displayPath(path);
    const isHidden = isSecret(group.ref) && !/^metadata\.|^type$/.test(field);
    const show = (text: string, hidden: string): string => (isHidden ? hidden : JSON.stringify(text));
    const required = wanted === undefined ? "some value" : show(wanted, "a hidden value");
    const actual = value === undefined ? absent : show(value, isRequired ? "another value" : "a hidden value");
    return [{ object, field, expected: isRequired ? required : absent, actual }];
  });
}

export type Compared = { readonly expectation: Expectation; readonly snapshot: Snapshot };

/**
 * The objects with data that were deleted and created again between two comparisons, although every undisturbed run
 * kept them. Their fields do not show the loss.
 */
export function replacements(earlier: Compared, later: Compared): readonly Difference[] {
  const isKept = (id: string): boolean =>
    later.expectation.samples.every((sample, run) => {
      const uid = sample.get(id)?.uid;
      return uid !== undefined && uid === earlier.expectation.samples[run]?.get(id)?.uid;
    });
  return [...later.snapshot]
    .filter(([id, { ref, uid }]) => holdsData(ref) && (earlier.snapshot.get(id)?.uid ?? uid) !== uid && isKept(id))
    .map(([object]) => ({ object, field: "metadata.uid", expected: "kept", actual: "deleted and created again" }));
}

function holdsData(ref: ObjectRef): boolean {
  return isSecret(ref) || isResource(ref, "persistentvolumeclaims");
}

/** Whether two runs went wrong in the same way. */
export function haveInCommon(some: readonly Difference[], others: readonly Difference[]): boolean {
  return some.some((one) => others.some(({ object, field }) => object === one.object && field === one.field));
}
