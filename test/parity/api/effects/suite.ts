// The scenarios, and how one is run on a server.
import { formatApiVersion } from "@keelson/api";
import { define } from "../custom-resources.ts";
import { nameOf } from "../fixtures.ts";
import { widgetVersion } from "../sequences/objects.ts";
import type { Webhook } from "../sequences/webhook.ts";
import { installAdmission } from "./admission.ts";
import { Observer, type Scenario } from "./observer.ts";
import type { Recording } from "./recording.ts";
import { limitRangeScenarios } from "./scenarios/limit-ranges.ts";
import { operationsScenario } from "./scenarios/operations.ts";
import { quotaScenarios } from "./scenarios/quotas.ts";
import { resumeScenarios } from "./scenarios/resumed-watches.ts";
import { serviceScenarios } from "./scenarios/services.ts";
import type { Server } from "./server.ts";
import { loadSubjects, type Subject, widgets } from "./subjects.ts";
import type { Surface } from "./surface.ts";
import { until } from "./wait.ts";

/** The subject's key in upstream's surface. */
export function upstreamNameOf({ kind, upstreamVersion }: Subject): string {
  return `${formatApiVersion({ ...kind, version: upstreamVersion })} ${kind.resource}`;
}

export function scenariosOf(upstream: Surface): Map<string, Scenario> {
  const perResource = loadSubjects().map((subject): [string, Scenario] => [
    nameOf(subject.kind),
    operationsScenario(subject, upstream.get(upstreamNameOf(subject)) ?? []),
  ]);
  const others = { ...serviceScenarios, ...resumeScenarios, ...limitRangeScenarios(), ...quotaScenarios() };
  return new Map([...perResource, ...Object.entries(others)]);
}

export async function prepareServer(server: Server, webhook: Webhook): Promise<void> {
  // Keelson starts with a default StorageClass, and upstream with none.
  await server.send({ method: "DELETE", path: "/apis/storage.k8s.io/v1/storageclasses/local-path" });
  await define(server.send, { kind: widgets, namespace: "default" }, widgetVersion);
  const path = `/openapi/v3/apis/${formatApiVersion(widgets)}`;
  await until("the OpenAPI document of a CRD", async () => (await server.send({ method: "GET", path })).code === 200);
  await installAdmission(server, webhook);
}

export async function runScenario(
  name: string,
  scenario: Scenario,
  { server, webhook }: { readonly server: Server; readonly webhook: Webhook },
): Promise<Recording> {
  const namespace = `in-${name.toLowerCase().replaceAll(".", "-")}`.slice(0, 50);
  const observer = new Observer(server, webhook, namespace);
  await observer.create({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  await scenario(observer);
  return observer.effects;
}
