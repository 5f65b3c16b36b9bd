// Random requests on a few names, so that objects are often changed, deleted and created again. Many are rejected.
import type { JsonObject } from "@keelson/api";
import type { Prng } from "@keelson/base";
import type { ApiTransport } from "@keelson/control";
import { definitionOf, definitions, deploymentOf, serviceOf, webhookOf, webhooks } from "./objects.ts";

type Draw = { readonly name: string; readonly namespace: string; readonly kind: string; readonly number: number };
type Request = readonly [method: string, path: string, body?: JsonObject];

const core = ({ namespace }: Draw, resource: string): string => `/api/v1/namespaces/${namespace}/${resource}`;
const deployments = ({ namespace }: Draw): string => `/apis/apps/v1/namespaces/${namespace}/deployments`;
const custom = ({ namespace, kind }: Draw): string =>
  `/apis/example.com/v1/namespaces/${namespace}/${kind.toLowerCase()}s`;
const metadataOf = ({ name, number }: Draw) => ({ name, finalizers: number === 0 ? ["example.com/never"] : [] });
const missingService = { service: { namespace: "default", name: "missing" } };

const requests: Readonly<Record<string, (draw: Draw) => Request>> = {
  "create a namespace": ({ namespace }) => ["POST", "/api/v1/namespaces", { metadata: { name: namespace } }],
  "delete a namespace": ({ namespace }) => ["DELETE", `/api/v1/namespaces/${namespace}`],
  "create a ConfigMap": (draw) => ["POST", core(draw, "configmaps"), { metadata: metadataOf(draw) }],
  "change a ConfigMap": (draw) => ["PATCH", core(draw, `configmaps/${draw.name}`), { data: { n: `${draw.number}` } }],
  "delete a ConfigMap": (draw) => ["DELETE", core(draw, `configmaps/${draw.name}`)],
  "create a Secret": (draw) => ["POST", core(draw, "secrets"), { metadata: metadataOf(draw), stringData: { a: "b" } }],
  "delete all Secrets": (draw) => ["DELETE", core(draw, "secrets")],
  "create a Service": (draw) => ["POST", core(draw, "services"), serviceOf(draw.name)],
  "delete a Service": (draw) => ["DELETE", core(draw, `services/${draw.name}`)],
  "create a Deployment": (draw) => ["POST", deployments(draw), deploymentOf(draw.name, draw.number)],
  "scale a Deployment": (draw) => ["PATCH", `${deployments(draw)}/${draw.name}`, { spec: { replicas: draw.number } }],
  "delete a Deployment": (draw) => ["DELETE", `${deployments(draw)}/${draw.name}?propagationPolicy=Foreground`],
  "delete all pods": (draw) => ["DELETE", core(draw, "pods")],
  "create a definition": ({ kind }) => ["POST", definitions, definitionOf(kind)],
  "delete a definition": ({ kind }) => ["DELETE", `${definitions}/${kind.toLowerCase()}s.example.com`],
  "create a custom resource": (draw) => [
    "POST",
    custom(draw),
    { apiVersion: "example.com/v1", kind: draw.kind, metadata: metadataOf(draw) },
  ],
  "report a status": (draw) => ["PATCH", `${custom(draw)}/${draw.name}/status`, { status: { n: draw.number } }],
  "delete a custom resource": (draw) => ["DELETE", `${custom(draw)}/${draw.name}`],
  "lower a quota": (draw) => ["PATCH", core(draw, "resourcequotas/a"), { spec: { hard: { pods: `${draw.number}` } } }],
  "add a failing webhook": ({ name, number }) => [
    "POST",
    webhooks,
    webhookOf(name, missingService, [number === 0 ? "*" : "pods"]),
  ],
  "cordon the node": ({ number }) => ["PATCH", "/api/v1/nodes/node-1", { spec: { unschedulable: number > 0 } }],
  "delete the node": () => ["DELETE", "/api/v1/nodes/node-1"],
};

export const changeNames = Object.keys(requests);

/** Returns the name of the change if it was accepted. */
export async function changeAtRandom(api: ApiTransport, prng: Prng): Promise<string | undefined> {
  const change = prng.pick(changeNames);
  const [method, path, body] = (requests[change] as (draw: Draw) => Request)({
    name: prng.pick(["a", "a", "b"]),
    namespace: prng.pick(["shop", "shop", "shop", "other"]),
    kind: prng.pick(["Widget", "Widget", "Gadget"]),
    number: prng.below(4),
  });
  const { code } = await api.send(method, path, body);
  return code < 300 ? change : undefined;
}
