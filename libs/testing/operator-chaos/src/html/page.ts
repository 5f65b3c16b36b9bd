// The frame of the HTML reports: escaping, and one style sheet for light and dark. A page loads nothing and runs nothing.

/** Text that is HTML already. Everything else is escaped where `markup` inserts it. */
export class Markup {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

type Value = string | number | Markup | readonly Value[];

export function markup(literals: TemplateStringsArray, ...values: readonly Value[]): Markup {
  return new Markup(literals.map((literal, index) => literal + render(values[index] ?? "")).join(""));
}

function render(value: Value): string {
  if (value instanceof Markup) return value.text;
  if (typeof value === "object") return value.map(render).join("");
  return String(value).replace(/[&<>"']/g, (found) => `&#${found.charCodeAt(0)};`);
}

export function badge(isGood: boolean, text: string): Markup {
  return markup`<span class="badge ${isGood ? "good" : "bad"}">${isGood ? "✓" : "✗"} ${text}</span>`;
}

export function table(head: readonly string[], rows: readonly (readonly Value[])[]): Markup {
  const body = rows.map((row) => markup`<tr>${row.map((cell) => markup`<td>${cell}</td>`)}</tr>`);
  return markup`<table><tr>${head.map((title) => markup`<th>${title}</th>`)}</tr>${body}</table>`;
}

const style = `
:root { color-scheme: light dark; --back: #f6f7f9; --card: #fff; --text: #1b2430; --dim: #5a6675; --line: #dfe3e9;
  --blue: #2563eb; --bad: #c0262d; --good: #17753a; --lead: #6d4fd0; }
@media (prefers-color-scheme: dark) { :root { --back: #0f1319; --card: #171c24; --text: #e4e9f0; --dim: #9aa6b5;
  --line: #2b333f; --blue: #6ea8ff; --bad: #ff7b7b; --good: #56d184; --lead: #b39dff; } }
body { font: 15px/1.5 system-ui, sans-serif; margin: 2rem auto; padding: 0 1rem; max-width: 1140px; background: var(--back); color: var(--text); }
h1 { font-size: 1.6rem; margin: 0; } h2 { font-size: 1rem; margin: 0 0 .6rem; } a { color: var(--blue); }
p { margin: .3rem 0; } .dim, th { color: var(--dim); }
section { background: var(--card); border: 1px solid var(--line); border-radius: 8px; padding: 1rem 1.2rem; margin: 1rem 0; }
dl { display: flex; flex-wrap: wrap; gap: .6rem 1.5rem; margin: 0; } dt { color: var(--dim); font-size: .85rem; } dd { margin: 0; font-size: 1.25rem; }
table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; } th { font-size: .85rem; font-weight: 500; }
td, th { padding: .3rem 1rem .3rem 0; text-align: left; vertical-align: top; overflow-wrap: break-word; } td { border-top: 1px solid var(--line); }
.badge { font-weight: 600; white-space: nowrap; } h1 .badge { font-size: 1.1rem; margin-left: .6rem; } .bad { color: var(--bad); } .good { color: var(--good); }
svg { display: block; width: 100%; } text { font: 12px system-ui, sans-serif; fill: var(--dim); } .title { font-weight: 600; fill: var(--text); }
.grid { stroke: var(--line); } .fault { fill: var(--bad); opacity: .11; } .start { stroke: var(--bad); opacity: .6; } .number { fill: var(--bad); font-weight: 600; }
.leader { fill: var(--lead); } .term { fill: var(--card); font-weight: 600; } .range { fill: var(--blue); opacity: .3; }
.series { fill: none; stroke: var(--blue); stroke-width: 1.5; stroke-linejoin: round; stroke-linecap: round; } .failed { fill: var(--bad); }
`;

export function page(title: string, body: Markup): string {
  return markup`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${title}</title>
<style>${new Markup(style)}</style>
${body}
</html>
`.text;
}
