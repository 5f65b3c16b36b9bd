// Removes from a report the values of the change's Secrets, where another object or a message repeats them: a chart may put
// one password into a Secret and into a connection string, and a webhook may quote what it rejects.
import { type JsonObject, objectAt, resourceId, textAt } from "@keelson/api";
import { decodeBase64Loose, encodeBase64, text, utf8 } from "@keelson/base";
import type { ChangedField, Report } from "../report.ts";
import { mapFields } from "../short-values.ts";
import type { Write } from "./dry-runs.ts";
import type { Scenario } from "./scenario.ts";
import { caveatAbout } from "./tools/tool.ts";

/** A shorter value, such as `admin` or `5432`, would be found in ordinary text. */
const secretCharsMin = 6;
/** These fields of a report hold free text. */
const textFields: ReadonlySet<string> = new Set(["message", "before", "after"]);
const hidden = "(hidden)";

/** This matches the password in a URL, wherever that has come from. */
const urlPassword = /(:\/\/[^\s:/@"]{0,256}:)[^\s/@"]{1,1024}(?=@)/g;

/** A shorter line of a value with several is not looked for by itself. */
const lineCharsMin = 16;

/** Returns the report with `(hidden)` for each value that the written or substituted Secrets have or had, plain or encoded. */
export function withoutSecretValues(whole: Report, { writes, substituted }: Scenario): Report {
  const unread = substituted.filter(({ live }) => live === undefined);
  const report = unread.length === 0 ? whole : withoutTexts(whole, unread);
  const secrets = [...writes, ...substituted].filter(({ type }) => resourceId(type) === "secrets");
  const values = new Set(
    secrets.flatMap(({ live, wanted }) => [live, wanted].flatMap((one) => valuesOf(one as JsonObject))),
  );
  // A user's name such as `postgres` is often part of the objects' names, which are no secret.
  const names = writes.map(({ type, namespace, name }) => `${type.kind.toLowerCase()}/${name} ${namespace}`).join(" ");
  const spellings = [...values]
    .filter((value) => value.length >= secretCharsMin && !names.includes(value))
    .flatMap((value) => [
      value,
      JSON.stringify(value).slice(1, -1),
      encodeBase64(utf8(value)),
      encodeURIComponent(value.toWellFormed()),
    ]);
  const longestFirst = [...new Set(spellings)].toSorted((a, b) => b.length - a.length);
  const replace = (key: string, value: unknown): unknown =>
    typeof value === "string" && textFields.has(key)
      ? longestFirst
          .reduce((rest, secret) => rest.replaceAll(secret, hidden), value)
          .replaceAll(urlPassword, `$1${hidden}`)
      : value;
  return JSON.parse(JSON.stringify(report, replace)) as Report;
}

function valuesOf(secret: JsonObject | undefined): readonly string[] {
  const read = (field: string) => Object.keys(objectAt(secret, field)).map((key) => textAt(secret, field, key));
  const decoded = read("data").map((value) => text(decodeBase64Loose(value) ?? utf8(value)));
  return [...decoded, ...read("stringData")].flatMap((value) => [
    value,
    value.trim(),
    ...value
      .split("\n")
      .map((line) => line.trim())
      .filter(({ length }) => length >= lineCharsMin),
  ]);
}

/** Values that could not be read may be in any text. This hides all but images, resources and replicas, and what messages quote. */
function withoutTexts(report: Report, unread: readonly Write[]): Report {
  let hides = false;
  const hide = (field: ChangedField): ChangedField => {
    const { path, before, after } = field;
    if (/^spec\.(?:replicas$|.*\]\.(?:image$|resources\.))/.test(path)) return field;
    hides = true;
    return {
      path,
      ...(before !== undefined && { before: `"${hidden}"` }),
      ...(after !== undefined && { after: '"(hidden, changed)"' }),
    };
  };
  const unquote = (key: string, value: unknown): unknown =>
    key === "message" && typeof value === "string" ? value.replaceAll(/"(?:[^"\\]|\\.)*"/g, hidden) : value;
  const rest = JSON.parse(JSON.stringify(mapFields(report, hide), unquote)) as Report;
  const why = caveatAbout(
    hides ? unread : [],
    "Values are hidden, because Flux substitutes from Secrets that you may not read:",
  );
  return { ...rest, notSimulated: [...rest.notSimulated, ...why] };
}
