// ValidatingAdmissionPolicy: CEL validations in the namespaces that a policy is bound to.
import type { V1DeploymentSpec } from "@kubernetes/client-node";
import { ApiError } from "../framework/api.ts";
import type { TestBody, Tests } from "../framework/suite.ts";
import type { Plain, TestContext } from "../framework/test-context.ts";

const admission = "/apis/admissionregistration.k8s.io/v1";

function specOf(replicas: number): Plain<V1DeploymentSpec> {
  const labels = { app: "nginx" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "nginx", image: "nginx:latest" }] } };
  return { replicas, selector: { matchLabels: labels }, template };
}

async function createAndRemove(context: TestContext, resource: string, replicas: number): Promise<void> {
  const path = `/apis/apps/v1/namespaces/{namespace}/${resource}`;
  await context.create(path, { metadata: { name: "marker" }, spec: specOf(replicas) });
  await context.remove(`${path}/marker`);
}

async function isRefused(context: TestContext, replicas: number): Promise<boolean> {
  try {
    await createAndRemove(context, "deployments", replicas);
    return false;
  } catch (error) {
    if (error instanceof ApiError && error.status === 422) return true;
    throw error;
  }
}

/** Deployments with one replica are denied, those with `allowed` replicas are admitted, and ReplicaSets are ignored. */
function decides(spec: (namespace: string) => object, allowed: number): TestBody {
  return async (context) => {
    const { namespace } = context;
    await context.patch("/api/v1/namespaces/{namespace}", { metadata: { labels: { [namespace]: "true" } } });
    const namespaceSelector = { matchLabels: { [namespace]: "true" } };
    const rule = { apiGroups: ["apps"], apiVersions: ["v1"], resources: ["deployments"] };
    const resourceRules = [{ ...rule, operations: ["CREATE", "UPDATE"] }];
    const objects = {
      validatingadmissionpolicies: { ...spec(namespace), matchConstraints: { namespaceSelector, resourceRules } },
      validatingadmissionpolicybindings: {
        policyName: namespace,
        matchResources: { namespaceSelector },
        validationActions: ["Deny"],
      },
    };
    for (const [resource, each] of Object.entries(objects)) {
      await context.create(`${admission}/${resource}`, { metadata: { name: namespace }, spec: each });
      context.atEnd(() => context.remove(`${admission}/${resource}/${namespace}`));
    }
    await context.eventually("the policy to be in force", () => isRefused(context, 1));
    await createAndRemove(context, "deployments", allowed);
    await createAndRemove(context, "replicasets", 1);
  };
}

export const tests: Tests = {
  "ValidatingAdmissionPolicy should validate against a Deployment": decides(
    (namespace) => ({
      validations: [
        {
          expression: "object.spec.replicas > 1",
          messageExpression: "'wants replicas > 1, got ' + object.spec.replicas",
        },
        { expression: `namespaceObject.metadata.name == '${namespace}'`, message: "this is another namespace" },
      ],
    }),
    2,
  ),
  "ValidatingAdmissionPolicy should allow expressions to refer variables.": decides(
    () => ({
      variables: [
        { name: "replicas", expression: "object.spec.replicas" },
        { name: "oddReplicas", expression: "variables.replicas % 2 == 1" },
      ],
      validations: [{ expression: "variables.replicas > 1" }, { expression: "variables.oddReplicas" }],
    }),
    3,
  ),
};
