// Names that only Keelson's own packages share. No release promises them.
export { podAmounts } from "./resources/amounts.ts";
