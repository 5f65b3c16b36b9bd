// The writes of Flux's helm-controller for a HelmRelease. Helm keeps the previous manifest in a Secret, which few may read. So the
// objects that it had are taken from the cluster, and the fields that it had from their managed fields.
import { fieldAt, jsonEqual, type JsonObject, objectAt, objectsAt, textAt } from "@keelson/api";
import { inParallel } from "@keelson/control";
import type { ManifestObject } from "@keelson/control/manifests";
import { lastOfEach, readLive, tryWrite, type Write } from "../dry-runs.ts";
import { type Application, otherFields } from "../tools/application.ts";
import { isSuspended } from "../tools/flux.ts";
import { fluxHelmReleases, releaseOf } from "../tools/helm-release.ts";
import { helmHooks, ofRelease } from "../tools/helm.ts";
import { HookRunner } from "../tools/hooks.ts";
import {
  annotationOf,
  asPruned,
  createNamespace,
  droppedFrom,
  type Placed,
  placeAll,
  type ToolCluster,
  type ToolWrites,
  tryRemovals,
  withMetadata,
} from "../tools/tool.ts";
import type { RenderedChart } from "./chart.ts";
import { chartOf, inputsOf, valuesOf } from "./flux-sources.ts";
import { type ChartOutcome, editOf, type Outlook } from "./outlook.ts";

const fieldManager = "helm-controller";
const applying = { kind: "server-side", isForced: true, fieldManager, takesOver: /^helm(?:-controller)?$/ } as const;

const actionFields = `timeout strategy remediation disableWait disableWaitForJobs disableHooks disableOpenAPIValidation
  disableSchemaValidation crds serverSideApply`;
/** The fields of a HelmRelease that the plan follows, or that do not change which objects a successful release has. */
const accountedFields: readonly (readonly [path: readonly string[], known: string])[] = [
  [
    [],
    `chart chartRef interval releaseName targetNamespace storageNamespace dependsOn timeout maxHistory serviceAccountName
      persistentClient driftDetection install upgrade test rollback uninstall valuesFrom values commonMetadata postRenderers
      waitStrategy healthCheckExprs`,
  ],
  [["chart", "spec"], "chart version sourceRef interval reconcileStrategy ignoreMissingValuesFiles verify"],
  [["install"], `${actionFields} replace skipCRDs createNamespace`],
  [["upgrade"], `${actionFields} force cleanupOnFail chartNameChangeStrategy`],
];

/** A HelmRelease before and after the change. A new one has no `old`. */
type Release = { readonly old: Application | undefined; readonly now: Application };

/** Returns undefined if the change gives the controller nothing to do. */
export async function helmReleaseOutcome(outlook: Outlook, write: Write): Promise<ChartOutcome | undefined> {
  const { cluster, charts } = outlook;
  const { type, namespace, name, live, wanted } = write;
  const now = { namespace, name, object: wanted as JsonObject };
  const old = live && { namespace, name, object: live as JsonObject };
  const isEdited = [{ ...type, namespace, name }, ...inputsOf(write)].some((one) => editOf(outlook, one));
  if (!isEdited && inputsOf(write)[0]?.kind !== "GitRepository") return undefined;
  const chart = await chartOf(outlook, write);
  // If the GitRepository cannot be used, a local folder may still be meant for it.
  const mayBeLocal = "problem" in chart ? charts.hasFolders === true : charts.isLocal(chart.url);
  if (!isEdited && (!mayBeLocal || isSuspended(now.object))) return undefined;
  if (isSuspended(now.object)) return { unrendered: { problem: "it is suspended" } };
  if (fluxHelmReleases.isRemote(now)) return { unrendered: { problem: "it deploys to another cluster" } };
  if (old !== undefined && !jsonEqual(identityOf(old), identityOf(now)))
    return {
      ...(await removals(cluster, old, [])),
      unrendered: { problem: "it becomes another release, and only the uninstall of the old one is planned" },
    };
  if ("problem" in chart) return { unrendered: chart };
  const [stray] = accountedFields.flatMap(([path, known]) => otherFields(objectAt(wanted, "spec", ...path), known));
  if (stray !== undefined) return { unrendered: { problem: `${stray} is not supported` } };
  const values = await valuesOf(outlook, write);
  if ("problem" in values) return { unrendered: values };
  const postRenderers = objectsAt(wanted, "spec", "postRenderers").map((one) => objectAt(one, "kustomize"));
  const rendered = await charts.render({
    chart,
    ...releaseOf(now),
    isUpgrade: old !== undefined,
    values,
    parameters: [],
    postRenderers,
  });
  return "problem" in rendered ? { unrendered: rendered } : releaseWrites(cluster, { old, now }, rendered);
}

/** If any of this changes, Flux uninstalls the release before it installs it again. */
function identityOf(application: Application): JsonObject {
  return {
    ...releaseOf(application),
    storage: textAt(application.object, "spec", "storageNamespace") || application.namespace,
  };
}

async function releaseWrites(
  cluster: ToolCluster,
  { old, now }: Release,
  { objects, definitions }: RenderedChart,
): Promise<ToolWrites> {
  const action = old === undefined ? "install" : "upgrade";
  const options = objectAt(now.object, "spec", action);
  const { namespace } = releaseOf(now);
  const place = (manifests: readonly ManifestObject[]) =>
    lastOfEach(placeAll(cluster.discovery, manifests, { namespace, definitions }));
  const { hooks = [], lasting = [] } = Object.groupBy(objects, (one) =>
    annotationOf(one, "helm.sh/hook") === "" ? "lasting" : "hooks",
  );
  const runner = new HookRunner(cluster, { kind: "replace", fieldManager, isLenient: true });
  const run = (event: string) => runner.run(options["disableHooks"] === true ? [] : helmHooks(place(hooks), [event]));

  const created = options["createNamespace"] === true ? await createNamespace(cluster, namespace, fieldManager) : [];
  const crdPolicy =
    textAt(options, "crds") || (action === "install" && options["skipCRDs"] !== true ? "Create" : "Skip");
  const defined = await inParallel(crdPolicy === "Skip" ? [] : place(definitions), async ({ manifest, ...subject }) => {
    const read = await readLive(cluster.send, subject);
    const isWritten = read.live === undefined || crdPolicy === "CreateReplace";
    return isWritten ? [await tryWrite(cluster, read, { manifest: withOrigin(manifest, now), method: applying })] : [];
  });
  const before = await run(`pre-${action}`);
  const wanted = place(lasting);
  const method = options["force"] === true ? ({ kind: "replace", fieldManager, isLenient: true } as const) : applying;
  const written = await inParallel(wanted, async ({ manifest, ...subject }) =>
    tryWrite(cluster, await readLive(cluster.send, subject), { manifest: marked(manifest, now), method }),
  );
  const removed = old === undefined ? { writes: [], caveats: [] } : await removals(cluster, old, wanted);
  const after = await run(`post-${action}`);
  return {
    writes: [...created, ...defined.flat(), ...before, ...written, ...removed.writes, ...after],
    caveats: [...runner.caveats(), ...removed.caveats],
  };
}

async function removals(cluster: ToolCluster, old: Application, wanted: readonly Placed[]): Promise<ToolWrites> {
  const { subjects, caveats } = await fluxHelmReleases.inventory(cluster, old);
  const { writes } = await tryRemovals(cluster, droppedFrom(subjects, wanted), (live) =>
    fluxHelmReleases.outlives(live, old),
  );
  return { writes: asPruned(writes), caveats };
}

function marked(manifest: ManifestObject, application: Application): ManifestObject {
  const common = (field: string) =>
    (fieldAt(application.object, "spec", "commonMetadata", field) ?? {}) as Record<string, string>;
  const labelled = withMetadata(
    withMetadata(manifest, "labels", common("labels")),
    "annotations",
    common("annotations"),
  );
  return ofRelease(withOrigin(labelled, application), releaseOf(application));
}

function withOrigin(manifest: ManifestObject, { namespace, name }: Application): ManifestObject {
  const { group } = fluxHelmReleases;
  return withMetadata(manifest, "labels", { [`${group}/name`]: name, [`${group}/namespace`]: namespace });
}
