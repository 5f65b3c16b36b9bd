// The check of the options that tests pass to `keelson/testing`.
import { createOptionChecker } from "@keelson/base/internal";

export const checkOptions = createOptionChecker((message) => process.emitWarning(message, "KeelsonWarning"));
