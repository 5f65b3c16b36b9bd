// `keelson envtest`: prints a folder for KUBEBUILDER_ASSETS.
import { hash } from "node:crypto";
import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readlinkSync,
  realpathSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { AppError } from "@keelson/base";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import { findProgram, ownModulesFlag, userCacheFolder } from "@keelson/supervisor";
import type { Command } from "../command.ts";

const flags = {
  dir: { kind: "string", default: undefined, help: "folder to write; by default one in the user's cache directory" },
} as const satisfies FlagSpec;

export const envtestCommand: Command = {
  name: "envtest",
  summary: "print a folder for KUBEBUILDER_ASSETS, to run an operator's tests on Keelson",
  help: `keelson envtest: write etcd, kube-apiserver and kubectl for controller-runtime's envtest, and print their folder.

  KUBEBUILDER_ASSETS=$(keelson envtest) go test ./...

With KEELSON_ENVTEST_CONTROLLERS=all in the tests' environment, controllers, the scheduler and a simulated node run too.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv });
    const problems = parsed.ok ? parsed.positional.map((word) => `unexpected argument: ${word}`) : parsed.problems;
    if (!parsed.ok || problems.length > 0) throw new AppError("cli.usage", problems.join("; "));
    const folder = resolve(parsed.values.dir || usualFolder());
    const kubectl = findKubectl(folder);
    const { writeAssets } = await import("@keelson/envtest/assets");
    await writeAssets(folder, kubectl);
    if (!existsSync(join(folder, "kubectl")))
      context.err("kubectl is not on PATH, so the folder has none. Only tests that run kubectl need it.\n");
    context.out(`${folder}\n`);
    return 0;
  },
};

/** Each installation has its own, so that two versions can be tested side by side. */
function usualFolder(): string {
  try {
    const installation = hash("sha256", `${process.execPath} ${ownModulesFlag}`).slice(0, 12);
    const folder = join(userCacheFolder(), "envtest", installation);
    mkdirSync(folder, { recursive: true });
    accessSync(folder, constants.W_OK);
    return folder;
  } catch {
    return mkdtempSync(join(tmpdir(), "keelson-envtest-")); // a user without a home, as in some containers
  }
}

/** Links are not resolved, because programs such as snap and k3s act by the name that they are called by. */
function findKubectl(folder: string): string | undefined {
  const found = findProgram("kubectl");
  if (found === undefined) return undefined;
  // The folder itself may be on PATH.
  const isOwnLink = realpathSync(dirname(found)) === (existsSync(folder) ? realpathSync(folder) : "");
  return isOwnLink && lstatSync(found).isSymbolicLink() ? readlinkSync(found) : resolve(found);
}
