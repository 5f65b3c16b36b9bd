// The webhooks and policies that every tester's request passes, for all resources and subresources. The policies act
// according to the user's name.
import type { JsonObject } from "@keelson/api";
import { configMap } from "../sequences/objects.ts";
import type { Webhook } from "../sequences/webhook.ts";
import { requestOf } from "./observer.ts";
import { type Server, testerPrefix } from "./server.ts";
import { until } from "./wait.ts";

export const operations = ["CREATE", "UPDATE", "DELETE", "CONNECT"] as const;

/** The user whose objects a mutating policy labels. */
export const mutatedUser = `${testerPrefix}-mutated`;

/** The user for whom a validating policy forbids these operations. */
export function deniedUser(denied: readonly string[]): string {
  return `${testerPrefix}-denied-${denied.join("-")}`;
}

const everything = { apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*/*"] };

function userIs(prefix: string): JsonObject[] {
  return [{ name: "user", expression: `request.userInfo.username.startsWith("${prefix}")` }];
}

export async function installAdmission(server: Server, { clientConfig }: Webhook): Promise<void> {
  const create = async (kind: string, rest: JsonObject): Promise<void> => {
    const version = server.isUpstream && kind.startsWith("MutatingAdmissionPolicy") ? "v1beta1" : "v1";
    const apiVersion = `admissionregistration.k8s.io/${version}`;
    const path = `/apis/${apiVersion}/${kind.toLowerCase().replace(/y$/, "ie")}s`;
    const body = { apiVersion, kind, metadata: { name: "observer" }, ...rest };
    const { code, text } = await server.send(requestOf({ method: "POST", path, body }));
    if (code !== 201) throw new Error(`${kind} is rejected: ${text}`);
  };
  const hook = (type: string): JsonObject => ({
    name: `${type}.example.com`,
    clientConfig: { ...clientConfig, url: `${clientConfig.url}/${type}` },
    rules: [everything],
    matchConditions: userIs(testerPrefix),
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
    timeoutSeconds: 30,
  });
  await create("MutatingWebhookConfiguration", { webhooks: [hook("mutating")] });
  await create("ValidatingWebhookConfiguration", { webhooks: [hook("validating")] });
  await create("ValidatingAdmissionPolicy", {
    spec: {
      matchConstraints: { resourceRules: [everything] },
      matchConditions: userIs(deniedUser([])),
      validations: [{ expression: "!request.userInfo.username.contains(request.operation)", message: "denied" }],
    },
  });
  await create("ValidatingAdmissionPolicyBinding", { spec: { policyName: "observer", validationActions: ["Deny"] } });
  const label = `has(object.metadata.labels)
    ? [JSONPatch{op: "add", path: "/metadata/labels/policy", value: "mutated"}]
    : [JSONPatch{op: "add", path: "/metadata/labels", value: {"policy": "mutated"}}]`;
  await create("MutatingAdmissionPolicy", {
    spec: {
      matchConstraints: { resourceRules: [{ ...everything, operations: ["CREATE", "UPDATE"] }] },
      matchConditions: userIs(mutatedUser),
      reinvocationPolicy: "Never",
      mutations: [{ patchType: "JSONPatch", jsonPatch: { expression: label } }],
    },
  });
  await create("MutatingAdmissionPolicyBinding", { spec: { policyName: "observer" } });

  const probe = requestOf({
    method: "POST",
    path: "/api/v1/namespaces/default/configmaps?dryRun=All",
    body: configMap,
  });
  await until("the policies", async () => {
    const denied = await server.send({ ...probe, user: deniedUser(["CREATE"]) });
    const mutated = await server.send({ ...probe, user: mutatedUser });
    return denied.code === 422 && mutated.text.includes('"policy"');
  });
}
