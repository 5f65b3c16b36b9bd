// Generates the section of docs/reference/unsupported.md about kinds that are stored but have no effect, from the table behind the
// API server's warnings.
import { builtinKinds, effectOf, fieldsWithoutEffect, formatApiVersion, metadataWithoutEffect } from "@keelson/api";

const heading = "## Kinds without an effect";

/** The page with that section up to date. */
export function withKinds(page: string): string {
  const [before = "", after = ""] = page.split(heading);
  const next = after.indexOf("\n## ");
  return `${before}${heading}\n\n${section()}${next < 0 ? "" : after.slice(next)}`;
}

function section(): string {
  const rows = builtinKinds.all.flatMap((kind) => {
    const effect = effectOf(kind);
    return effect !== undefined && "missing" in effect
      ? [`| ${kind.kind} | \`${formatApiVersion(kind)}\` | ${effect.missing} |`]
      : [];
  });
  const table = `Objects of these kinds are stored, and nothing follows from them. The API server says so in a \`Warning\` header when one is
created.

| Kind | API version | What is missing |
|---|---|---|
${rows.join("\n")}`;
  return `${rows.length === 0 ? "There are none: every built-in kind has an effect." : table}

\`npm run docs\` writes this section.

### Fields without an effect

A write that sets one of these fields gets a warning that names it. So does a field whose feature gate is disabled by default upstream: it
is dropped.

| Fields | What is missing |
|---|---|
${fieldRows().join("\n")}

### Labels and annotations without an effect

These get a warning too. Upstream's components act on them, and Keelson's do not.

| Kind | Label or annotation | What is missing |
|---|---|---|
${metadataWithoutEffect.map(({ definition, key, missing }) => `| ${definition.split(".").at(-1)} | \`${key}\` | ${missing} |`).join("\n")}
`;
}

function fieldRows(): readonly string[] {
  const groups = Map.groupBy(Object.entries(fieldsWithoutEffect), ([, { missing }]) => missing);
  return [...groups].map(([missing, fields]) => {
    const names = fields.map(([name, { values }]) => {
      const field = name.split(".").slice(-2).join(".");
      return `\`${values === undefined ? field : `${field}: ${values.join(", ")}`}\``;
    });
    return `| ${names.join(", ")} | ${missing} |`;
  });
}
