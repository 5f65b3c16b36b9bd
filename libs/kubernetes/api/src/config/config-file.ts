// Reads Kubernetes component configuration files: one YAML or JSON document with apiVersion and kind. Unknown fields
// are errors, because a misspelled rule would otherwise be silently ignored.
import { isJsonObject } from "../object/json.ts";
import { parseYaml } from "../decode/yaml-parser.ts";
import { ConfigFields } from "./config-fields.ts";

export type ConfigKind = { readonly group: string; readonly kind: string; readonly versions: readonly string[] };

export type ConfigResult<T> =
  | { readonly ok: true; readonly value: T }
  /** Each names its field. */
  | { readonly ok: false; readonly problems: readonly string[] };

/** Leading empty documents are skipped. Their lines still count in messages. */
const emptyDocuments = /^(?:[ \t]*(?:#[^\n]*)?\r?\n|---[ \t]*\r?\n)+/;

/** Parses `source` with `read`, which must read every supported field. */
export function readConfigFile<T>(
  source: string,
  expected: ConfigKind,
  read: (fields: ConfigFields) => T,
): ConfigResult<T> {
  const parsed = parseYaml(source.replace(emptyDocuments, (skipped) => skipped.replace(/[^\n]/g, "")));
  if (!parsed.ok) return { ok: false, problems: [parsed.message] };
  if (parsed.value === null) return { ok: false, problems: ["the file is empty"] };
  if (!isJsonObject(parsed.value)) return { ok: false, problems: ["the file does not contain a mapping"] };
  const problems: string[] = [...parsed.duplicates];
  const fields = new ConfigFields(parsed.value, "", problems);
  const apiVersion = fields.required("apiVersion");
  const kind = fields.required("kind");
  if (problems.length > 0) return { ok: false, problems };
  if (kind !== expected.kind || !expected.versions.some((version) => apiVersion === `${expected.group}/${version}`)) {
    const known = expected.versions.map((version) => `${expected.group}/${version}`).join(", ");
    const problem = `no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion)}: expected ${expected.kind} of ${known}`;
    return { ok: false, problems: [problem] };
  }
  const value = read(fields);
  fields.refuseUnknown();
  return problems.length === 0 ? { ok: true, value } : { ok: false, problems };
}
