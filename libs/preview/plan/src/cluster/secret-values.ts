// Removes from a report the values of the change's Secrets, where another object or a message repeats them: a chart may put
// one password into a Secret and into a connection string, and a webhook may quote what it rejects.
import { type JsonObject, resourceId } from "@keelson/api";
import { SecretMask, substringCharsMin } from "@keelson/history/redaction";
import type { ChangedField, Report } from "../report.ts";
import { mapFields } from "../short-values.ts";
import type { Write } from "./dry-runs.ts";
import type { Scenario } from "./scenario.ts";
import { caveatAbout } from "./tools/tool.ts";

/** These fields of a report hold free text. */
const textFields: ReadonlySet<string> = new Set(["message", "before", "after"]);
const hidden = "(hidden)";

/** This matches the password in a URL, wherever that has come from. */
const urlPassword = /(:\/\/[^\s:/@"]{0,256}:)[^\s/@"]{1,1024}(?=@)/g;

/** Returns the report with `(hidden)` for each value that the written or substituted Secrets have or had, and no private key. */
export function withoutSecretValues(whole: Report, { writes, substituted }: Scenario): Report {
  const unread = substituted.filter(({ live }) => live === undefined);
  const report = unread.length === 0 ? whole : withoutTexts(whole, unread);
  const secrets = [...writes, ...substituted].filter(({ type }) => resourceId(type) === "secrets");
  // A user's name such as `postgres` is often part of the objects' names, which are no secret.
  const names = writes.map(({ type, namespace, name }) => `${type.kind.toLowerCase()}/${name} ${namespace}`).join(" ");
  const mask = new SecretMask(hidden);
  const isPublic = (value: string): boolean => value.length < substringCharsMin || names.includes(value);
  for (const secret of secrets.flatMap(({ live, wanted }) => [live, wanted]))
    mask.learn(secret as JsonObject, isPublic);
  const replace = (key: string, value: unknown): unknown =>
    typeof value === "string" && textFields.has(key)
      ? mask.maskText(value, substringCharsMin).replaceAll(urlPassword, `$1${hidden}`)
      : value;
  return JSON.parse(JSON.stringify(report, replace)) as Report;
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
