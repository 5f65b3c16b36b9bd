// Plans each commit, lets the real controller sync it, and compares.
import { isTerminating } from "@keelson/api";
import type { Report } from "@keelson/plan/report";
import { manifest, within } from "@keelson/plan/testing";
import { eventually } from "../e2e/local-cluster.ts";
import { differences, observe, predicted } from "../helm/facts.ts";
import { changesFor, edited } from "./changes.ts";
import { type Environment, type Outcome, stepMsMax } from "./environment.ts";
import { chartsUrl, serveSources } from "./sources.ts";
import type { Tool } from "./tools.ts";

/** The test annotates the first to start a sync. Flux derives the second from a HelmRelease, as Kubernetes does a ReplicaSet. */
const bookkeeping = /^(?:GitRepository|HelmChart) /;

/** Each commit is planned twice: with dry runs, and as a user who may only read. */
export async function* compareSyncs(environment: Environment, tool: Tool): AsyncGenerator<Outcome> {
  const { upstream } = environment;
  using sources = await serveSources(environment.directory);
  let source = within("default", manifest("v1 ConfigMap", "first"));
  sources.write(source);
  const first = sources.commit();
  await environment.kubectl("create", "clusterrole", "reader", "--verb=get,list", "--resource=*.*");
  await environment.kubectl("create", "clusterrolebinding", "reader", "--clusterrole=reader", "--user=reader");
  await tool.start(environment);
  await tool.sync(environment, first);
  for (const change of changesFor(tool)) {
    if (change.byHand !== undefined) {
      await environment.kubectl("-n=shop", ...change.byHand.split(" "));
      await upstream.rest();
    }
    source = edited(source, change);
    const words = [
      "plan",
      "-f",
      sources.write(source),
      `--${tool.name}=root`,
      `--chart-source=${chartsUrl}`,
      "--runs=1",
    ];
    const before = await observe(upstream.client);
    const plans = {
      administrator: await environment.keelson<Report>(...words),
      reader: await environment.keelson<Report>(...words, "--as=reader"),
    };
    const hasSucceeded = await tool.sync(environment, sources.commit());
    // Flux does not wait for what it prunes, and the namespace controller starts only after five seconds.
    const areNamespacesGone = async () => !(await environment.list("/v1/namespaces")).some(isTerminating);
    await eventually("the deleted namespaces to be gone", areNamespacesGone, stepMsMax);
    await upstream.rest();
    const happened = differences(before, await observe(upstream.client)).filter((fact) => !bookkeeping.test(fact));
    const problems = Object.entries(plans).flatMap(([user, report]) =>
      mismatches(report, { happened, hasSucceeded }).map((text) => `${user}: ${text}`),
    );
    const { administrator } = plans;
    const facts = `${happened.length} facts, ${expectedFacts(administrator).length} predicted`;
    yield { title: `${change.title}: ${facts}, ${administrator.grade}`, problems };
  }
}

/** `differences` takes a recreated object for an updated one, and leaves out hooks, such as the chart's Job. */
export function expectedFacts(report: Report): readonly string[] {
  const facts = predicted(report).filter((fact) => !fact.startsWith("Job chart/migrate "));
  const byObject = Map.groupBy(facts, (fact) => fact.replace(/ (?:created|deleted)$/, ""));
  return [...byObject].flatMap(([object, own]) => (own.length > 1 ? `${object} updated` : own));
}

function mismatches(
  report: Report,
  { happened, hasSucceeded }: { happened: readonly string[]; hasSucceeded: boolean },
): readonly string[] {
  const expected = expectedFacts(report);
  const [rejection] = report.rejected;
  return [
    ...happened.flatMap((fact) => (expected.includes(fact) ? [] : `not predicted: ${fact}`)),
    ...expected.flatMap((fact) => (happened.includes(fact) || !hasSucceeded ? [] : `did not happen: ${fact}`)),
    ...(hasSucceeded === (rejection === undefined)
      ? []
      : [rejection ? `was not rejected: ${rejection.message}` : "the sync failed"]),
  ];
}
