// The one rule for text from a cluster that is printed or saved. Unless the user asks for them:
//   1. a Secret's values are hidden, with the labels and annotations that may repeat them (../presentation.ts);
//   2. a private key is hidden in an object of any kind, and in any text (private-keys.ts);
//   3. the values of the Secrets at hand are masked in what programs and servers have written (secret-mask.ts).
export { hideSensitive } from "../presentation.ts";
export { hidePrivateKeys, withoutPrivateKeys } from "./private-keys.ts";
export { SecretMask, substringCharsMin } from "./secret-mask.ts";
