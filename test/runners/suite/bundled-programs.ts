// Makes tests run the programs as users get them: from their bundles, never from the sources.
import { buildBundles } from "../../../libs/installer/supervisor/src/bundles/make.ts";
import { ownModulesFlag } from "../../../libs/installer/supervisor/src/installation.ts";
import { requireBundlesVariable } from "../../../libs/installer/supervisor/src/own-modules/bundles.ts";

/**
 * Builds the bundles, and rejects when that fails. In the environment it returns, `node services/NAME/src/main.ts` runs the
 * program's bundle, at any depth of child processes, and fails when the bundle is out of date.
 */
export async function bundledEnvironment(): Promise<Readonly<Record<string, string>>> {
  await buildBundles();
  const flag = JSON.stringify(ownModulesFlag);
  const options = process.env["NODE_OPTIONS"] ?? "";
  return {
    NODE_OPTIONS: options.includes(flag) ? options : `${options} ${flag}`.trim(),
    [requireBundlesVariable]: "1",
  };
}

/** For programs of an installed package or of another checkout, which bring their own bundles. */
export const plainEnvironment: Readonly<Record<string, string>> = { NODE_OPTIONS: "", [requireBundlesVariable]: "" };
