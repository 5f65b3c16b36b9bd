// Matches the text of lines against a user's pattern.
import { AppError, messageOf } from "@keelson/base";
import { RE2JS } from "re2js";
import { patternLengthMax } from "./limits.ts";

export type Grep = (text: string) => boolean;

const escape = "\u001b";
const colorCodes = new RegExp(`${escape}\\[[\\d;:]*[mK]`, "g");

/** A line matches as it was written, or as a terminal shows it: without colour codes. Throws AppError `logs.bad-request`. */
export function compileGrep(pattern: string): Grep {
  const matches = compile(pattern);
  return (text) => matches(text) || (text.includes(escape) && matches(text.replaceAll(colorCodes, "")));
}

function compile(pattern: string): Grep {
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
