// Gets the cluster's copies of the files that a machine's new flags name, for `join` and for `reconfigure` on one machine.
// It asks the control planes' agents, so the copies are those in use now, and no key ever passes through the store.
import { AppError, messageOf } from "@keelson/base";
import type { Member } from "@keelson/lifecycle";
import { retrying } from "../api/api-access.ts";
import { chooseCopies, type MachineCopies } from "../flag-files/compare-copies.ts";
import {
  decodeContents,
  digestOnDisk,
  type FileContents,
  type FileDigest,
  filesOfNewFlags,
} from "../flag-files/find-files.ts";
import { readPublished } from "../flag-files/published-digests.ts";
import { judge } from "../host/preflight.ts";
import { machinePorts } from "../listeners.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { fieldsOf } from "../status/machine-report.ts";
import { listMembers } from "../store/membership.ts";
import { isCallFailure, type StoreAccess, withQuorum } from "../store/store-access.ts";
import { callAgent, messageOfRequest, type Signer } from "./agent-client.ts";
import { askAgainLimitMs } from "./limits.ts";
import { readCrossSigned } from "./rollout-store.ts";
import { paths } from "./signed-requests.ts";

export type FetchRequest = {
  readonly wanted: MachineSettings;
  /** The flags in these settings keep their files. It is undefined on a machine that is in no cluster. */
  readonly present: MachineSettings | undefined;
  /** It is called only if a new flag names a file. Without the CA's key, only the published digests can be compared. */
  readonly access: () => {
    readonly store: StoreAccess;
    readonly clusterCas: string;
    readonly caKey: string | undefined;
  };
  /** Names of preflight checks whose errors do not count. */
  readonly ignored: readonly string[];
  readonly say: (text: string) => void;
};

/** Returns the files to write. Throws AppError `machine.preflight` if the machine would run with others than the cluster. */
export async function fetchClusterFiles({
  wanted,
  present,
  access,
  ignored,
  say,
}: FetchRequest): Promise<FileContents> {
  const named = filesOfNewFlags(wanted, present);
  if (named.length === 0) return new Map();
  const flags = [...new Set(named.map(({ flag }) => flag))];
  const { store, clusterCas, caKey } = access();
  const members = await listMembers(store);
  // A machine that is down may have missed a change, and one that is joining has nothing of its own to say.
  const sources = members.filter(
    ({ isUp, isLearner, isStoreOnly, address }) =>
      isUp && !isLearner && isStoreOnly !== true && address !== wanted.address,
  );
  const published = await withQuorum(store, readPublished).catch((error: unknown) => {
    if (!isCallFailure(error)) throw error;
    return undefined;
  });
  const crossSigned = published === undefined ? [] : await readCrossSigned(store);
  const signer = caKey === undefined ? undefined : { cas: clusterCas, caKey, crossSigned, port: machinePorts.rollout };
  const others: MachineCopies[] = [];
  for (const member of sources) {
    const answer = signer === undefined ? "this machine lacks the CA's key" : await askForFiles(signer, member, flags);
    const copies = typeof answer === "string" ? published?.get(member.id) : answer;
    if (copies !== undefined) others.push(copies);
    if (typeof answer !== "string") continue;
    const outcome = copies === undefined ? "are not compared with its copies" : "are only compared with its digests";
    say(`warning: ${member.name} sends no files, so those of ${flags.join(", ")} ${outcome}: ${answer}`);
  }
  const { contents, obstacles } = chooseCopies(named, others, digestOnDisk);
  const findings = obstacles.map((text) => ({ name: "FlagFiles", text, isFatal: true }));
  for (const warning of judge(findings, ignored)) say(warning);
  return contents;
}

/** Resolves with the reason if the agent does not answer, or is of a release that has no such request. */
export async function askForFiles(
  signer: Signer,
  member: Pick<Member, "name" | "address">,
  flags: readonly string[],
): Promise<MachineCopies | string> {
  const { name, address } = member;
  const ask = () => callAgent(signer, { name, address, hasNode: true }, paths.getFiles, messageOfRequest({ flags }));
  try {
    const { files, contents } = await retrying(ask, askAgainLimitMs);
    const digests = Array.isArray(files) ? (files as readonly FileDigest[]) : [];
    return { name, role: "control-plane", files: digests, contents: decodeContents(fieldsOf(contents)) };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const hint = error.code.startsWith("net.") ? `; is its TCP port ${machinePorts.rollout} open?` : "";
    return messageOf(error) + hint;
  }
}
