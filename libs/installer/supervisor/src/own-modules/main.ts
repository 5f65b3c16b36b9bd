// Loaded before a process's main module (`--import`). It runs the program's bundle if there is one, and otherwise
// resolves our own modules without file system calls. For every import Node checks the file, its symlinks, its package
// and that package's type; with five hundred modules that is a third of the startup time.
import { registerHooks, type ResolveFnOutput } from "node:module";
import { pathToFileURL } from "node:url";
import {
  bundleOf,
  isInstalled,
  programAt,
  requireBundlesVariable,
  root as rootFolder,
  sourceEnding,
} from "./bundles.ts";
import { nameProcess } from "./process-name.ts";

const format = isInstalled ? "module" : "module-typescript";
const root = `${pathToFileURL(rootFolder).href}/`;

function isOwn(url: string): boolean {
  return url.startsWith(root) && !url.includes("/node_modules/", root.length - 1);
}

/** Resolves the URL of a program's main module to its bundle. */
function bundled(url: string): ResolveFnOutput | undefined {
  const service = url.startsWith(root) ? programAt(url.slice(root.length)) : undefined;
  if (service === undefined) return undefined;
  nameProcess(service);
  const bundle = bundleOf(service);
  if (bundle === undefined) {
    if (process.env[requireBundlesVariable] !== "1") return undefined;
    throw new Error(
      `${requireBundlesVariable} is set, and the bundle of ${service} is missing or older than its sources: run the tests again`,
    );
  }
  hooks.deregister(); // the bundle needs no further hooks
  return { url: pathToFileURL(bundle).href, format: "module", shortCircuit: true };
}

/** All workspace packages share one node_modules, so a result is valid for every importer. */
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
