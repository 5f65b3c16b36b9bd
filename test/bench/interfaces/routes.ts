// The routes of the Kubernetes API, on our API server and on kube-apiserver. The small input is 500 pods, 500 custom resources,
// 100 Secrets, 50 Services and 20 RoleBindings.
import { join } from "node:path";
import type { Answer, ApiClient } from "../apiserver/client.ts";
import { namespaceOf, namespaces, pod, podStatus } from "../apiserver/objects.ts";
import { repeat } from "../apiserver/repeat.ts";
import { type ServerKind, startServer } from "../apiserver/servers.ts";
import { configMap, deployment, roleBinding, secret, service, widget, widgetDefinition } from "./objects.ts";
import type { Operation, Place, Subject } from "./timing.ts";

type Ask = ApiClient["ask"];

const small = { pods: 500, widgets: 500, secrets: 100, services: 50, bindings: 20 } as const;
const core = "/api/v1/namespaces/team-0";
const deployments = "/apis/apps/v1/namespaces/team-0/deployments";
const widgets = "/apis/example.com/v1/namespaces/team-0/widgets";
const accept = (type: string): { readonly accept: string } => ({ accept: type });
const patchType = (type: string): Record<string, string> => ({ "content-type": `application/${type}` });

export function routeSubjects(place: Place): readonly (() => Promise<Subject>)[] {
  return [() => serverSubject("keelson", place, 0), () => serverSubject("kubernetes", place, 20)];
}

async function serverSubject(kind: ServerKind, { directory, portBase }: Place, portOffset: number): Promise<Subject> {
  const server = await startServer(kind, join(directory, kind), portBase + portOffset);
  const ask: Ask = async (...request) => succeeded(await server.client.ask(...request));
  let units = 0;
  return {
    name: kind,
    growTo: async (size) => {
      if (units === 0) await addFixtures(ask);
      for (; units < size; units++) await addUnit(ask, units);
      return [...readOperations(ask), ...writeOperations(ask, size), ...serverOperations(ask)];
    },
    stop: server.stop,
  };
}

function succeeded(answer: Answer): Answer {
  if (answer.status >= 300) throw new Error(`${answer.status}: ${answer.body.toString().slice(0, 300)}`);
  return answer;
}

async function addFixtures(ask: Ask): Promise<void> {
  await ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", widgetDefinition);
  for (const name of namespaces) await ask("POST", "/api/v1/namespaces", { metadata: { name } });
  await ask("POST", `${core}/serviceaccounts`, { metadata: { name: "robot" } });
  await ask("POST", deployments, deployment("web", 1));
}

async function addUnit(ask: Ask, unit: number): Promise<void> {
  const add = (count: number, path: (i: number) => string, object: (i: number) => object): Promise<void> =>
    repeat(count, (i) => ask("POST", path(unit * count + i), object(unit * count + i)));
  await add(small.pods, (i) => `/api/v1/namespaces/${namespaceOf(i)}/pods`, pod);
  await add(small.secrets, () => `${core}/secrets`, secret);
  await add(small.services, () => `${core}/services`, service);
  await add(small.bindings, () => "/apis/rbac.authorization.k8s.io/v1/namespaces/team-0/rolebindings", roleBinding);
  await add(small.widgets, () => widgets, widget);
}

function readOperations(ask: Ask): readonly Operation[] {
  const get = (name: string, path: string, headers?: Record<string, string>): Operation => ({
    name,
    call: () => ask("GET", path, undefined, headers),
  });
  const table = accept("application/json;as=Table;v=v1;g=meta.k8s.io");
  return [
    get("get a pod", `${core}/pods/pod-0`),
    get("get a pod as YAML", `${core}/pods/pod-0`, accept("application/yaml")),
    get("list pods", "/api/v1/pods"),
    get("list pods from the cache", "/api/v1/pods?resourceVersion=0"),
    get("list pods as protobuf", "/api/v1/pods", accept("application/vnd.kubernetes.protobuf")),
    get("list pods with gzip", "/api/v1/pods", { "accept-encoding": "gzip" }),
    get("list pods as a table", "/api/v1/pods", table),
    get(
      "list pods' metadata",
      "/api/v1/pods",
      accept("application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io"),
    ),
    get("list a namespace's pods as YAML", `${core}/pods`, accept("application/yaml")),
    get("list a page of 100 pods", "/api/v1/pods?limit=100"),
    get("list pods by label", "/api/v1/pods?labelSelector=app%3Dapp-7"),
    get("list pods by field", "/api/v1/pods?fieldSelector=status.phase%3DFailed"),
    get("list Secrets", `${core}/secrets`),
    get("list custom resources", widgets),
    get("list custom resources as a table", widgets, table),
    get("get a scale", `${deployments}/web/scale`),
  ];
}

function writeOperations(ask: Ask, size: number): readonly Operation[] {
  const maps = `${core}/configmaps`;
  const newPod = (id: number): number => 1_000_000 + id;
  const podPath = (id: number): string => `${core}/pods/pod-${newPod(id)}`;
  const createPod = (id: number): Promise<unknown> => ask("POST", `${core}/pods`, pod(newPod(id)));
  const deletePod = (id: number): Promise<unknown> => ask("DELETE", `${podPath(id)}?gracePeriodSeconds=0`);
  const onPod = (name: string, call: Operation["call"]): Operation => ({
    name,
    before: createPod,
    call,
    after: deletePod,
  });
  const labelled = (id: number): object => ({ metadata: { labels: { turn: `t${id}` } } });
  const wide = (id: number): object => deployment("wide", id, 20 * size);
  const apply = (path: string, object: object): Promise<unknown> =>
    ask("PATCH", `${path}?fieldManager=bench&force=true`, object, patchType("apply-patch+yaml"));
  const eviction = (id: number): object => ({
    apiVersion: "policy/v1",
    kind: "Eviction",
    metadata: { name: `pod-${newPod(id)}` },
  });
  return [
    { name: "create a pod", call: createPod, after: deletePod },
    { name: "create a pod as a dry run", call: (id) => ask("POST", `${core}/pods?dryRun=All`, pod(newPod(id))) },
    { name: "delete a pod", before: createPod, call: deletePod },
    { name: "evict a pod", before: createPod, call: (id) => ask("POST", `${podPath(id)}/eviction`, eviction(id)) },
    onPod("bind a pod", (id) =>
      ask("POST", `${podPath(id)}/binding`, { metadata: { name: `pod-${newPod(id)}` }, target: { name: "node" } }),
    ),
    onPod("patch a pod's status", (id) => ask("PATCH", `${podPath(id)}/status`, podStatus(id))),
    onPod("merge patch", (id) => ask("PATCH", podPath(id), labelled(id), patchType("merge-patch+json"))),
    onPod("JSON patch", (id) =>
      ask("PATCH", podPath(id), [{ op: "add", path: "/metadata/labels/a", value: "b" }], patchType("json-patch+json")),
    ),
    { name: "apply a Deployment with 20 variables", call: (id) => apply(`${deployments}/wide`, wide(id)) },
    { name: "strategic patch of those 20", call: (id) => ask("PATCH", `${deployments}/wide`, wide(id)) },
    { name: "replace that Deployment", call: (id) => ask("PUT", `${deployments}/wide`, wide(id)) },
    { name: "scale", call: (id) => ask("PATCH", `${deployments}/web/scale`, { spec: { replicas: id } }) },
    { name: "apply a ConfigMap with 200 keys", call: (id) => apply(`${maps}/many`, configMap("many", id, 200 * size)) },
    {
      name: "create a Service",
      call: (id) => ask("POST", `${core}/services`, service(newPod(id))),
      after: (id) => ask("DELETE", `${core}/services/service-${newPod(id)}`),
    },
    {
      name: "apply a custom resource with 20 items",
      call: (id) => apply(`${widgets}/widget-0`, widget(0, id, 20 * size)),
    },
    {
      name: "delete a collection of 20",
      before: (id) => repeat(20 * size, (i) => ask("POST", maps, configMap(`doomed-${id}-${i}`, id, 1))),
      call: (id) => ask("DELETE", `${maps}?labelSelector=turn%3Dt${id}`),
    },
  ];
}

function serverOperations(ask: Ask): readonly Operation[] {
  const authorization = "/apis/authorization.k8s.io/v1";
  const resourceAttributes = { namespace: "team-0", verb: "get", resource: "pods" };
  const asUser = { "impersonate-user": "user-3" };
  const requestToken = (): Promise<Answer> => ask("POST", `${core}/serviceaccounts/robot/token`, { spec: {} });
  let token = "";
  const get = (path: string): Operation => ({ name: `GET ${path}`, call: () => ask("GET", path) });
  const aggregated = accept("application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList");
  return [
    { name: "request a token", call: requestToken },
    {
      name: "review a token",
      before: async () => ({ token } = (JSON.parse(String((await requestToken()).body)) as TokenRequest).status),
      call: () => ask("POST", "/apis/authentication.k8s.io/v1/tokenreviews", { spec: { token } }),
    },
    {
      name: "review an access",
      call: (id) =>
        ask("POST", `${authorization}/subjectaccessreviews`, { spec: { user: `u${id}`, resourceAttributes } }),
    },
    {
      name: "review own rules",
      call: () => ask("POST", `${authorization}/selfsubjectrulesreviews`, { spec: { namespace: "team-0" } }, asUser),
    },
    { name: "aggregated discovery", call: () => ask("GET", "/apis", undefined, aggregated) },
    ...["/api/v1", "/openapi/v2", "/openapi/v3", "/openapi/v3/api/v1", "/version", "/readyz", "/livez", "/metrics"].map(
      get,
    ),
  ];
}

type TokenRequest = { readonly status: { readonly token: string } };
