// The input and output of `helm template`, which renders a chart without asking the cluster.
import { createNodeClock } from "@keelson/adapters/node";
import { formatApiVersion, textAt } from "@keelson/api";
import { discoverResources } from "@keelson/control";
import { clientOver, readPath, type RenderedChart, type Send } from "@keelson/plan";
import { objectsOf } from "./helm.ts";

/** Returns the flags that give a chart the cluster's `.Capabilities`. */
export async function capabilityFlags(send: Send): Promise<readonly string[]> {
  const version = textAt((await readPath(send, "/version")).body, "gitVersion");
  const served = (await discoverResources(clientOver(send, createNodeClock()))).resources.flatMap(
    ({ group, versions, kind }) =>
      versions.map((one) => formatApiVersion({ group, version: one })).flatMap((api) => [api, `${api}/${kind}`]),
  );
  return [`--kube-version=${version}`, ...[...new Set(served)].map((one) => `--api-versions=${one}`)];
}

/** A chart or a subchart may itself be named `crds`, so it is the templates that are recognized. */
const templateSource = /^---\n# Source: [^/\n]+(?:\/charts\/[^/\n]+)*\/templates\/|^---\n(?!# Source: )/;

/** Separates what `--include-crds` has added from what the templates have made. */
export async function splitTemplateOutput(output: string): Promise<RenderedChart> {
  const { crds = [], templates = [] } = Object.groupBy(
    output.split(/^(?=---\n# Source: )/m).filter((file) => file.startsWith("---")),
    (file) => (templateSource.test(file) ? "templates" : "crds"),
  );
  return { definitions: await objectsOf(crds.join("\n")), objects: await objectsOf(templates.join("\n")) };
}
