// What only Keelson's own packages use.
export { problemWithAcceptance } from "./acceptance.ts";
export type { ChartRequest, Charts, PublishedChart, RenderedChart, Unrendered } from "./cluster/charts/chart.ts";
export { readPath, withRetries } from "./cluster/retries.ts";
export { consequenceName } from "./wording.ts";
export { scenarioOf } from "./plan.ts";
