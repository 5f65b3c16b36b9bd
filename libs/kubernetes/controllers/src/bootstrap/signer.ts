// Bootstrap signer: signs the kubeconfig in the cluster-info ConfigMap once for each bootstrap token that allows
// signing, and removes the signatures of deleted or expired tokens.
import {
  bootstrapTokenOf,
  bootstrapTokens,
  changed,
  hasExpired,
  idlePlan,
  resources,
  trigger,
  type ConfigMap,
  type ControllerSpec,
  type ObjectView,
  type Plan,
  type PlanContext,
} from "@keelson/api";
import { sameJson } from "../shared/names.ts";
import { detachedSignature, type HmacSha256 } from "./signature.ts";

const infoKey = "kube-public/cluster-info";
const signaturePrefix = "jws-kubeconfig-";

export function bootstrapSigner(hmacSha256: HmacSha256): ControllerSpec {
  return {
    name: "bootstrap-signer",
    component: "bootstrap-signer",
    triggers: [
      trigger(resources.configmaps, (change) => (change.key === infoKey ? [infoKey] : [])),
      trigger(resources.secrets, (change) => (changed(change).type === bootstrapTokens.secretType ? [infoKey] : [])),
    ],
    plan: (view, _key, context) => planSignatures(view, context, hmacSha256),
  };
}

function planSignatures(view: ObjectView, { nowMs }: PlanContext, hmacSha256: HmacSha256): Plan {
  const type = resources.configmaps;
  const info = view.get(type, infoKey);
  const content = info?.data?.["kubeconfig"];
  if (info === undefined || content === undefined) return idlePlan();
  const tokens = view
    .list(resources.secrets, bootstrapTokens.namespace)
    .flatMap((secret) => bootstrapTokenOf(secret) ?? [])
    .filter((token) => token.maySign && !hasExpired(token, nowMs));
  const data = Object.fromEntries([
    ...Object.entries(info.data ?? {}).filter(([key]) => !key.startsWith(signaturePrefix)),
    ...tokens.map((token) => [`${signaturePrefix}${token.id}`, detachedSignature(content, token, hmacSha256)] as const),
  ]);
  const nextMs = Math.min(...tokens.map(({ expiresMs = Infinity }) => expiresMs));
  const wake = Number.isFinite(nextMs) ? { wakeAtMs: nextMs } : {};
  if (sameJson(data, info.data)) return { steps: [], ...wake, why: "" };
  const object: ConfigMap = { ...info, data };
  return {
    steps: [[{ verb: "update", type, object }]],
    ...wake,
    why: `signed for ${tokens.length} bootstrap tokens`,
  };
}
