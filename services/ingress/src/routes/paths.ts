// Request paths as routes see them, regular expressions in Ingress paths, and `rewrite-target`.
import { RE2JS } from "re2js";

/**
 * Decodes percent escapes to one character per byte, merges slashes and resolves `.` and `..`, as nginx does. Otherwise
 * `/%61dmin` would pass a rule for `/admin` by, and reach the same backend through a rule for `/`.
 */
export function normalizePath(path: string): string {
  if (!/%|\/[/.]/.test(path)) return path;
  const decoded = path.replaceAll(/%([\da-f]{2})/gi, (_, hex: string) =>
    String.fromCodePoint(Number.parseInt(hex, 16)),
  );
  const segments: string[] = [];
  for (const segment of decoded.split("/")) {
    if (segment === "..") segments.pop();
    else if (segment !== "" && segment !== ".") segments.push(segment);
  }
  return `/${[...segments, ...(/\/\.{0,2}$/.test(decoded) ? [""] : [])].join("/")}`;
}

/** False for a broken percent escape, an escaped NUL, and a path that leaves the root. Backends disagree about those. */
export function isWellFormed(path: string): boolean {
  if (!/%|\/\.\./.test(path)) return true;
  if (/%(?![\da-f]{2})|%00/i.test(path)) return false;
  let depth = 0;
  for (const segment of path.replaceAll(/%2e/gi, ".").split(/\/|%2f/i)) {
    if (segment !== "" && segment !== ".") depth += segment === ".." ? -1 : 1;
    if (depth < 0) return false;
  }
  return true;
}

/** Matches at the start of a path and in any letter case, in linear time. Undefined if RE2 rejects the expression. */
export function compilePath(expression: string): RE2JS | undefined {
  try {
    return RE2JS.compile(`^${expression}`, RE2JS.CASE_INSENSITIVE | RE2JS.DOTALL);
  } catch {
    return undefined;
  }
}

/** `template` with `$1` to `$9` replaced by the groups of `pattern` in the normalized `path`, and the client's query. */
export function rewrite(pattern: RE2JS, template: string, { path, query }: PathAndQuery): string {
  const match = pattern.matcher(path);
  const groups = match.find() ? match.groupCount() : 0;
  const target = template.replaceAll(/\$([1-9])/g, (_, digit: string) =>
    escapePath(Number(digit) <= groups ? (match.group(Number(digit)) ?? "") : ""),
  );
  const rooted = target.startsWith("/") ? target : `/${target}`;
  // As in nginx, a question mark at the end drops the client's query.
  if (rooted.endsWith("?")) return rooted.slice(0, -1);
  return query === undefined ? rooted : `${rooted}${rooted.includes("?") ? "&" : "?"}${query}`;
}

type PathAndQuery = { readonly path: string; readonly query: string | undefined };

/** Percent-encodes a normalized path, or a part of one. */
export function escapePath(bytes: string): string {
  return bytes.replaceAll(
    /[^\w!$&'()*+,./:;=@~-]/g,
    (byte) => `%${(byte.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(2, "0")}`,
  );
}
