// Generates the section of docs/compatibility.md about kinds that are stored but have no effect, from the table behind the
// API server's warnings.
import { builtinKinds, effectOf, formatApiVersion } from "@keelson/api";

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
  return `Objects of these kinds are stored, and nothing follows from them. The API server says so in a \`Warning\` header when one is
created. \`npm run docs\` writes this list.

| Kind | API version | What is missing |
|---|---|---|
${rows.join("\n")}
`;
}
