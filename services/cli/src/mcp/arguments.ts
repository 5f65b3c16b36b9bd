// The arguments that several tools share. The SDK rejects a call whose arguments do not fit, before a command runs.
import { z } from "zod";
import { argumentCharsMax } from "./limits.ts";

/** Returns the schema of a short text that matches `pattern`. */
export function word(pattern: RegExp, description: string): z.ZodString {
  return z.string().max(argumentCharsMax).regex(pattern).describe(description);
}

/** The name of a namespace. */
export const namespaceName = word(/^[a-z0-9][a-z0-9-]*$/, "The namespace. For an object, by default the context's.");

/** One object. */
export const namedObject = word(/^[A-Za-z][\w.-]*\/\w[^\s/]*$/, "KIND/NAME as kubectl takes it, such as deploy/web.");

/** One object, or all of a kind. */
export const kindOrObject = word(/^[A-Za-z][\w.-]*(?:\/\w[^\s/]*)?$/, "KIND or KIND/NAME, such as cm or deploy/web.");

/** A point in the history. */
export const moment = word(
  /^\w[\w.:+-]*$/,
  "A revision, a time (2026-01-31T12:00:00Z), a time ago (10m, 2d) or a tag.",
);

/** The position from which a long answer goes on. */
export const skipLines = z.int().min(0).describe("Leave out this many lines, to read on in an incomplete answer.");
