// A control plane's proof that each new cluster CA comes from the holder of the one before it: see pinned-cas.ts.
import { crossSign, crossSignedFile, nextKeyFile, ownerOf, signerOf, textOf } from "@keelson/pki";
import type { MachineFiles } from "../files.ts";
import { caFiles, trustedCas } from "../pki/shared-keys.ts";
import { repeat } from "../repeat.ts";
import { storeAccess } from "../store/store-access.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { reloadEveryMs } from "./limits.ts";
import { addCrossSigned } from "./rollout-store.ts";

/** Saves them in the store, since a control plane keeps only the latest, and one that joins later has none. */
export function publishCrossSignedCas({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "control-plane") return undefined;
  const published = new Set<string>();
  return repeat("save the cross-signed CA", async () => {
    for (const { ca, make } of crossSignings(files)) {
      if (published.has(ca)) continue;
      await addCrossSigned(storeAccess(files, [settings.address]), ca, await make());
      published.add(ca);
    }
    return { againMs: reloadEveryMs };
  });
}

type CrossSigning = { readonly ca: string; readonly make: () => Promise<string> };

/**
 * A rotation on demand brings its own. That of a scheduled one is made here: its next key came encrypted with the current one,
 * so it is no stranger's.
 */
function crossSignings(files: MachineFiles): readonly CrossSigning[] {
  const cluster = caFiles(files, "cluster");
  const [onDemand, nextKey] = [textOf(crossSignedFile(cluster)), textOf(nextKeyFile(cluster))];
  const next = nextKey === undefined ? undefined : ownerOf(nextKey, trustedCas(files));
  const signer = next === undefined ? undefined : signerOf(cluster);
  return [
    ...(onDemand === undefined ? [] : [{ ca: onDemand, make: () => Promise.resolve(onDemand) }]),
    ...(next === undefined || signer === undefined ? [] : [{ ca: next, make: () => crossSign(signer, next) }]),
  ];
}
