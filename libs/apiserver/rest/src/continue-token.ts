// Continue tokens for paginated lists: base64url of `{"v":"meta.k8s.io/v1","rv":N,"start":"ns/name\0"}`. Any API server
// accepts another's tokens; a malformed token is rejected before the store is read.
import { decodeBase64Loose, encodeBase64Url, isRecord, strictText, tryParseJson, utf8 } from "@keelson/base";

export type ContinueToken = {
  /** The revision all pages are read at; -1: at the newest ("inconsistent continuation"). */
  readonly revision: number;
  /** First key of the next page, relative to the list's prefix. */
  readonly start: string;
  /** The first page asked for its revision by name, so the others may come from the archive too. */
  readonly isExact?: boolean;
};

export type ContinueResult =
  | { readonly ok: true; readonly token: ContinueToken }
  | { readonly ok: false; readonly problem: string };

const version = "meta.k8s.io/v1";

export function encodeContinue(token: ContinueToken): string {
  const exact = token.isExact === true || undefined;
  return encodeBase64Url(utf8(JSON.stringify({ v: version, rv: token.revision, start: token.start, exact })));
}

export function decodeContinue(text: string): ContinueResult {
  const bytes = decodeBase64Loose(text);
  const json = bytes === undefined ? undefined : strictText(bytes);
  const parsed = tryParseJson(json);
  if (!isRecord(parsed)) return { ok: false, problem: "continue key is not valid" };
  const { v, rv, start, exact } = parsed;
  if (v !== version)
    return {
      ok: false,
      problem: `continue key is not valid: server does not recognize this encoded version "${typeof v === "string" ? v : ""}"`,
    };
  if (typeof rv !== "number" || !Number.isSafeInteger(rv) || rv === 0 || rv < -1) {
    return {
      ok: false,
      problem: "continue key is not valid: incorrect encoded start resourceVersion (version meta.k8s.io/v1)",
    };
  }
  if (typeof start !== "string" || start === "") {
    return { ok: false, problem: "continue key is not valid: encoded start key empty (version meta.k8s.io/v1)" };
  }
  const segments = start.split("/");
  if (start.startsWith("/") || segments.includes("..") || segments.includes(".")) {
    return { ok: false, problem: `continue key is not valid: ${start}` };
  }
  return { ok: true, token: { revision: rv, start, ...(exact === true && { isExact: true }) } };
}
