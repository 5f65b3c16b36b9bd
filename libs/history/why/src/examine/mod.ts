// Examines any cluster with read rights alone. The command line and the dashboard import it as `@keelson/why/examine`.
export { discover } from "./discovery.ts";
export { examine, type LogOptions, type Question } from "./examine.ts";
export { type Quote, quotesOf } from "./quotes.ts";
export type { Effect, Report, RootCause } from "./report.ts";
export { Requests } from "./requests.ts";
export { isUndoable } from "./root-causes.ts";
export { lastStateOf, type SavedState } from "./saved-state.ts";
