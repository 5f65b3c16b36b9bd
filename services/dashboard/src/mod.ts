// The dashboard's server.
export type { Dashboard, DashboardOptions } from "./server/serve.ts";
export { serveDashboard } from "./server/serve.ts";
export { newKey } from "./server/users.ts";
