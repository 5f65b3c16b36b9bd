// Deprecated aliases of renamed exports.
import type { AuthContext } from "./authorize.ts";
import { restoredPosition } from "./dump-loader.ts";

/** @deprecated Use `AuthContext`. */
export type Judgement = AuthContext;
/** @deprecated Use `restoredPosition`. */
export const rebirthPosition = restoredPosition;
