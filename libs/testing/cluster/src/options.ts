// The check of the options of `keelson/testing`.
export { checkOptions } from "@keelson/base/internal";
