// Loaded before the main module of a process (`--import`): runs the bundle of that program where there is one, and otherwise finds
// our own modules without asking the file system. For every import Node looks for the file, what it links to, its package and that
// package's type: with the five hundred modules of a process this is a third of its start.
import { registerHooks, type ResolveFnOutput } from "node:module";
import { pathToFileURL } from "node:url";
import { bundleOf, isInstalled, requireBundlesVariable, root as rootFolder, sourceEnding } from "./bundles.ts";
import { nameProcess } from "./process-name.ts";

const format = isInstalled ? "module" : "module-typescript";
const root = `${pathToFileURL(rootFolder).href}/`;
const program = /^services\/([a-z-]+)\/src\/main\.[jt]s$/;

function isOwn(url: string): boolean {
  return url.startsWith(root) && !url.includes("/node_modules/", root.length - 1);
}

/** Of the address of a program's main module. */
function bundled(url: string): ResolveFnOutput | undefined {
  const [, service] = (url.startsWith(root) && program.exec(url.slice(root.length))) || [];
  if (service === undefined) return undefined;
  nameProcess(service);
  const bundle = bundleOf(service);
  if (bundle === undefined) {
    if (process.env[requireBundlesVariable] !== "1") return undefined;
    throw new Error(
      `${requireBundlesVariable} is set, and the bundle of ${service} is missing or older than its sources: run the tests again`,
    );
  }
  hooks.deregister(); // the rest finds itself
  return { url: pathToFileURL(bundle).href, format: "module", shortCircuit: true };
}

/** One folder holds the packages of the workspace for all of them. */
const packages = new Map<string, ResolveFnOutput>();

const hooks = registerHooks({
  resolve: (specifier, context, next) => {
    const { parentURL } = context;
    if (parentURL === undefined || !isOwn(parentURL)) return bundled(specifier) ?? next(specifier, context);
    if (specifier.startsWith(".") && specifier.endsWith(sourceEnding))
      return { url: new URL(specifier, parentURL).href, format, shortCircuit: true };
    if (!specifier.startsWith("@keelson/")) return next(specifier, context);
    let found = packages.get(specifier);
    if (found === undefined) packages.set(specifier, (found = { ...next(specifier, context), shortCircuit: true }));
    return found;
  },
});
