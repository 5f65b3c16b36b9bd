// How this copy is run: the sources of a checkout, or the JavaScript of an installed package (deploy/package).
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { isInstalled, root, sourceEnding } from "./own-modules/bundles.ts";

export { sourceEnding };

const ownModules = join(import.meta.dirname, "own-modules", `main${sourceEnding}`);

/** For Node, before the main module of one of our processes: it speeds up module loading. Windows needs a URL. */
export const ownModulesFlag = `--import=${process.platform === "win32" ? pathToFileURL(ownModules).href : ownModules}`;

const checkoutDataDir = ".keelson";
/** Exists on a machine after `keelson init` or `keelson join`. */
export const machineSettings = "/etc/keelson/machine.json";
export const machineDataDir = "/var/lib/keelson";

/**
 * The default data directory. An installed command may be run from anywhere, so it uses the one in the current
 * directory if that exists, then the machine's, then the user's state directory.
 */
export const usualDataDir = findDataDir();

function findDataDir(): string {
  if (existsSync(checkoutDataDir)) return checkoutDataDir;
  if (existsSync(machineSettings)) return machineDataDir;
  return isInstalled ? join(folderOf("XDG_STATE_HOME", ".local/state"), "keelson") : checkoutDataDir;
}

/** Where Node keeps compiled code for the next start; an installed copy may not be the user's to write to. */
export const compileCache = isInstalled ? join(userCacheFolder(), "node") : join(root, "node_modules/.cache/node");

export function userCacheFolder(): string {
  return join(folderOf("XDG_CACHE_HOME", ".cache"), "keelson");
}

/** One of the user's own folders, as the XDG Base Directory Specification names them. */
function folderOf(variable: string, fallback: string): string {
  const given = process.env[variable] ?? "";
  return given === "" ? join(homedir(), fallback) : given;
}
