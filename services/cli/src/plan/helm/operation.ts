// Turns a command of helm into the operation that a plan simulates: it asks the user's helm for the release as it is, and for
// the one that the command would make. `@keelson/plan` knows which writes Helm makes of the two.
import { jsonEqual } from "@keelson/api";
import type { ManifestObject } from "@keelson/control/manifests";
import { definedResource, type HelmOperation } from "@keelson/plan";
import type { Caveat } from "@keelson/plan/report";
import { invalid } from "../manifest-files.ts";
import { flagValue, type HelmCommand, isOn } from "./arguments.ts";
import { rejectEscapingLinks, withRereadableValues } from "./chart-files.ts";
import { Helm, type HelmOptions, type Revision, wordsOf } from "./helm.ts";
import { withNewKinds } from "./new-kinds.ts";
import { render } from "./render.ts";
import { capabilityFlags, splitTemplateOutput } from "./template.ts";

/** An operation, and what reading it has left open. */
export type PlannedHelm = { readonly change: HelmOperation; readonly caveats: readonly Caveat[] };

type Session = HelmOptions & { readonly helm: Helm; readonly command: HelmCommand };
type Part = Pick<HelmOperation, "action" | "release"> &
  Partial<HelmOperation> & { readonly caveats?: readonly Caveat[] };

/** Runs helm several times, never with the right to write. Throws AppError `plan.invalid` where the real command would fail. */
export async function readHelmOperation(given: HelmCommand, options: HelmOptions): Promise<PlannedHelm> {
  if (given.action === "install" || given.action === "upgrade") await rejectEscapingLinks(given);
  await using cleanup = new AsyncDisposableStack();
  const helm = await Helm.open(options, cleanup);
  const command = await withRereadableValues(given, helm.folder);
  const read = { install, upgrade, rollback, uninstall }[command.action];
  const { caveats = [], ...part } = await read({ ...options, helm, command });
  const empty = { previous: [], objects: [], hooks: [], definitions: [], method: "patch" } as const;
  const matchesByVersion = /^v?4\.(?:0\.|1\.0\b)/.test(helm.version);
  const change = { kind: "helm", matchesByVersion, namespace: options.namespace, ...empty, ...part } as const;
  const recovery = ["atomic", "rollback-on-failure", "cleanup-on-fail"].find((name) => isOn(command, name));
  const recovering: Caveat = { topic: "input", message: `What --${recovery} does after a failure is not simulated.` };
  return {
    change: isOn(command, "no-hooks") ? { ...change, hooks: [] } : change,
    caveats: [...caveats, ...(recovery === undefined ? [] : [recovering])],
  };
}

async function install(session: Session): Promise<Part> {
  const { helm, command } = session;
  const { definitions, caveats } = isOn(command, "skip-crds")
    ? { definitions: [], caveats: [] }
    : await readDefinitions(session);
  const discovery = withNewKinds(definitions.flatMap(definedResource));
  const { isServerSide, source: _source, ...rendered } = await render(helm, command, { previous: [], discovery });
  // A dry run does not check the name.
  const last = command.action === "install" ? (await helm.history(rendered.release)).at(-1) : undefined;
  if (last !== undefined && !(isOn(command, "replace") && ["uninstalled", "failed"].includes(last.status)))
    throw invalid(`helm: the release "${rendered.release}" exists already; plan helm upgrade`);
  return {
    ...rendered,
    action: "install",
    definitions,
    method: methodOf(command, isServerSide),
    createsNamespace: isOn(command, "create-namespace"),
    caveats: [...caveats, ...rendered.caveats],
  };
}

async function upgrade(session: Session): Promise<Part> {
  const { helm, command } = session;
  const [release = ""] = command.args;
  if (command.args.length !== 2) throw invalid("helm upgrade takes the name of a release and a chart");
  const history = await helm.history(release);
  const last = history.at(-1);
  if (isOn(command, "install") && (last === undefined || last.status === "uninstalled")) return install(session);
  if (last === undefined) throw missing(session, release);
  // After an upgrade that failed, Helm starts from the last revision that did not.
  const current = history.findLast(({ status }) => status === "deployed") ?? last;
  const previous = await helm.stored("manifest", release, current.revision);
  const { isServerSide, source, ...rendered } = await render(helm, command, { previous, discovery: () => undefined });
  const isOtherVersion =
    current.chart.startsWith(`${source.name}-`) && current.chart !== `${source.name}-${source.version}`;
  const isVersionOnly =
    isOtherVersion &&
    flagValue(command, "post-renderer") === undefined &&
    jsonEqual(source.values, await helm.values(release, current.revision));
  const method = await updateMethodOf(session, { current, isServerSide });
  return { ...rendered, action: "upgrade", previous, method, isVersionOnly };
}

async function rollback(session: Session): Promise<Part> {
  const { helm, command } = session;
  const [release = "", named = "0"] = command.args;
  await helm.output(wordsOf(command, "--dry-run"));
  const current = (await helm.history(release)).at(-1);
  if (current === undefined) throw missing(session, release);
  const revision = Number(named) || current.revision - 1;
  const chosen = flagValue(command, "server-side") ?? "auto";
  const isServerSide = chosen === "auto" ? await helm.wasServerSide(release, revision) : chosen === "true";
  return {
    action: "rollback",
    rejectsLeftovers: helm.major < 4,
    release,
    previous: await helm.stored("manifest", release, current.revision),
    objects: await helm.stored("manifest", release, revision),
    hooks: await helm.stored("hooks", release, revision),
    method: await updateMethodOf(session, { current, isServerSide }),
  };
}

async function uninstall(session: Session): Promise<Part> {
  const { helm, command } = session;
  const [release = ""] = command.args;
  if (command.args.length !== 1) throw invalid("name one release to uninstall; plan several one by one");
  const last = (await helm.history(release)).at(-1);
  if (last === undefined && !isOn(command, "ignore-not-found")) throw missing(session, release);
  if (last === undefined || last.status === "uninstalled") return { action: "delete", release };
  await helm.output(wordsOf(command, "--dry-run"));
  const cascade = flagValue(command, "cascade");
  return {
    action: "delete",
    release,
    previous: await helm.stored("manifest", release, last.revision),
    hooks: await helm.stored("hooks", release, last.revision),
    method: helm.major < 4 ? "patch" : "apply",
    propagation: cascade === "orphan" ? "Orphan" : cascade === "foreground" ? "Foreground" : "Background",
  };
}

function missing({ namespace }: Session, release: string): Error {
  return invalid(`helm: there is no release "${release}" in the namespace "${namespace}"`);
}

function methodOf(command: HelmCommand, isServerSide: boolean): HelmOperation["method"] {
  const replaces = isOn(command, "force", "force-replace");
  if (!isServerSide) return replaces ? "replace" : "patch";
  if (replaces && command.action !== "install") throw invalid("helm: --force-replace needs --server-side=false");
  return isOn(command, "force-conflicts") ? "forced-apply" : "apply";
}

/**
 * Before its first server-side apply of a release, Helm takes over the fields that its patches have written. A dry run cannot
 * see that step and would report conflicts with Helm itself, so a patch stands in.
 */
async function updateMethodOf(
  { helm, command }: Session,
  { current, isServerSide }: { readonly current: Revision; readonly isServerSide: boolean },
): Promise<HelmOperation["method"]> {
  const method = methodOf(command, isServerSide);
  return isServerSide && !(await helm.wasServerSide(command.args[0] ?? "", current.revision)) ? "patch" : method;
}

/** These flags choose the chart and its values, and `helm template` takes them too. */
const chartFlags =
  /^(?:values|set(?:-.+)?|version|devel|repo|repository-.+|registry-config|content-cache|username|password|pass-credentials|plain-http|(?:ca|cert|key)-file|insecure-skip-tls-verify|keyring|verify|skip-schema-validation|generate-name|name-template)$/;

/** Reads the `crds` folders of the chart and of those subcharts that its values enable. Only `helm template` prints these. */
async function readDefinitions({ helm, command, send }: Session): Promise<{
  readonly definitions: readonly ManifestObject[];
  readonly caveats: readonly Caveat[];
}> {
  const template = {
    action: "template",
    args: command.args,
    flags: command.flags.filter(({ name }) => chartFlags.test(name)),
  };
  const outcome = await helm.run(wordsOf(template, "--include-crds", ...(await capabilityFlags(send))));
  if (!outcome.ok) {
    const message =
      "The chart cannot be rendered without the cluster, so the definitions in its crds folders are left out.";
    return { definitions: [], caveats: [{ topic: "input", message, isUnknown: true }] };
  }
  return { definitions: (await splitTemplateOutput(outcome.output)).definitions, caveats: [] };
}
