// Deletes expired bootstrap tokens.
import {
  bootstrapTokenOf,
  bootstrapTokens,
  hasExpired,
  idlePlan,
  resources,
  trigger,
  type ControllerSpec,
  type ObjectView,
  type Plan,
  type PlanContext,
} from "@keelson/api";
import { deleteVersion } from "../shared/update.ts";

const type = resources.secrets;

export const tokenCleaner: ControllerSpec = {
  name: "token-cleaner",
  component: "token-cleaner",
  triggers: [trigger(type, (change) => (change.object?.type === bootstrapTokens.secretType ? [change.key] : []))],
  plan: planCleaning,
};

function planCleaning(view: ObjectView, key: string, { nowMs }: PlanContext): Plan {
  const secret = view.get(type, key);
  const token = bootstrapTokenOf(secret);
  if (secret === undefined || token?.expiresMs === undefined) return idlePlan();
  if (!hasExpired(token, nowMs)) return { steps: [], wakeAtMs: token.expiresMs, why: "" };
  return { steps: [[deleteVersion(type, secret)]], why: "the bootstrap token has expired" };
}
