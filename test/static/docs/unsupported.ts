// Generates docs/reference/unsupported.md from the tables behind the API server's warnings.
import { builtinKinds, effectOf, fieldsWithoutEffect, formatApiVersion, metadataWithoutEffect } from "@keelson/api";

export function unsupportedPage(): string {
  const rows = builtinKinds.all.flatMap((kind) => {
    const effect = effectOf(kind);
    return effect !== undefined && "missing" in effect
      ? [`| ${kind.kind} | \`${formatApiVersion(kind)}\` | ${effect.missing} |`]
      : [];
  });
  const kinds = `## Kinds

Objects of these kinds are stored, and nothing follows from them.

| Kind | API version | What is missing |
|---|---|---|
${rows.join("\n")}

`;
  return `# Settings without an effect

A write that sets one of these gets a warning that names it. So does a field whose feature gate is disabled by default upstream: it is
dropped. \`npm run docs\` generates this page.

${rows.length === 0 ? "" : kinds}## Fields

| Fields | What is missing |
|---|---|
${fieldRows().join("\n")}

## Labels and annotations

Upstream's components act on them, and Keelson's do not.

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
