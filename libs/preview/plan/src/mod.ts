// Previews the consequences of a change to any Kubernetes cluster.
export type { Change, HelmOperation, Prune, Target } from "./change.ts";
export type { Send } from "./cluster/requests.ts";
export { clientOver } from "./cluster/requests.ts";
export { definedResource } from "./cluster/tools/tool.ts";
export { planChange, scenarioOf } from "./plan.ts";
export { problemWithAcceptance } from "./acceptance.ts";
export type { ChartRequest, Charts, PublishedChart, RenderedChart, Unrendered } from "./cluster/charts/chart.ts";
export { readPath, withRetries } from "./cluster/retries.ts";
export { consequenceName } from "./wording.ts";
