// Matches the text of lines against a user's pattern.
import { AppError, messageOf } from "@keelson/base";
import { RE2JS } from "re2js";
import { patternLengthMax } from "./limits.ts";

export type Grep = (text: string) => boolean;

/** Throws AppError `logs.bad-request`. */
export function compileGrep(pattern: string): Grep {
  if (pattern.length > patternLengthMax)
    throw new AppError("logs.bad-request", `grep: at most ${patternLengthMax} characters are allowed`);
  // Most patterns are plain text, for which a search is many times faster.
  if (!/[\\^$.|?*+()[\]{}]/.test(pattern)) return (text) => text.includes(pattern);
  try {
    const compiled = RE2JS.compile(pattern);
    return (text) => compiled.test(text);
  } catch (error) {
    throw new AppError("logs.bad-request", `grep: ${messageOf(error)}`);
  }
}
