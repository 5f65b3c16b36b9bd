// Gathers the facts for the checks of a standby. `keelson takeover` runs them before it begins, its `--dry-run` prints them,
// and the agent repeats them. Nothing here changes the machine or the cluster.
import { createPublicKey } from "node:crypto";
import { readdirSync, statfsSync, statSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "@keelson/base";
import { type CaFiles, certificatesIn, isExternal, signerOf, textOf, validityOf } from "@keelson/pki";
import type { RpcChannel } from "@keelson/ports";
import { accepts, findProgram } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { checkStoredObjects, flagFileProblems } from "../flag-files/check-contents.ts";
import { encryptionFlag } from "../flag-files/file-flags.ts";
import { findFlagFiles } from "../flag-files/find-files.ts";
import { listenersOf, machinePorts, ownAddress } from "../listeners.ts";
import { caFiles, keyringTextOf, machinePki } from "../pki/shared-keys.ts";
import { machineCertificates } from "../rotation/all-certificates.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { isCallFailure, storeAccess, withChannel } from "../store/store-access.ts";
import { storedObjects } from "../store/stored-objects.ts";
import {
  type CheckName,
  type HostFacts,
  judgeCertificates,
  judgeEncryption,
  judgeFiles,
  judgeHost,
  judgeLag,
  judgeSettings,
  judgeWorkers,
  type StandbyCheck,
  unknown,
} from "./checks.ts";
import { outdatedFlags } from "./outdated-files.ts";
import { type Prober, probeWorkers } from "./probe-workers.ts";
import { readClusterSettings, readControlPlanes, readLagMs, readTrustedCas, readWorkers } from "./replica.ts";

type Machine = { readonly files: MachineFiles; readonly settings: MachineSettings };

const noAnswer = "this machine's store does not answer";

export async function checkStandby(standby: Prober): Promise<readonly StandbyCheck[]> {
  return [
    await fromStore(standby, "Lag", async (channel) => judgeLag(await readLagMs(channel))),
    await checkCertificates(standby),
    (await checkEncryption(standby)) ?? unknown("Encryption", noAnswer),
    await checkFiles(standby),
    await fromStore(standby, "Settings", async (channel) =>
      judgeSettings(standby.settings.cluster, await readClusterSettings(channel)),
    ),
    judgeHost(await hostFacts(standby)),
    await fromStore(standby, "Workers", async (channel) => {
      const workers = await readWorkers(channel);
      return judgeWorkers(workers && (await probeWorkers(standby, workers)));
    }),
  ];
}

/**
 * Tries the machine's encryption configuration on every object of its own store member, which need not be a replica.
 * Returns undefined if that does not answer.
 */
export function checkEncryption(machine: Machine): Promise<StandbyCheck | undefined> {
  const named = findFlagFiles(machine.settings.cluster.extraArgs).find(({ flag }) => flag === encryptionFlag);
  return askStore(machine, async (channel) =>
    judgeEncryption(await checkStoredObjects(named?.content, storedObjects(channel), keyringTextOf(machine.files))),
  );
}

async function fromStore(
  machine: Machine,
  name: CheckName,
  check: (channel: RpcChannel) => Promise<StandbyCheck>,
): Promise<StandbyCheck> {
  return (await askStore(machine, check)) ?? unknown(name, noAnswer);
}

/** Returns undefined if the store does not answer, or the certificates for it are missing. */
async function askStore<T>(
  { files, settings }: Machine,
  ask: (channel: RpcChannel) => Promise<T>,
): Promise<T | undefined> {
  // During a takeover the store listens only there.
  const host = ownAddress(settings.address);
  if (!(await accepts({ host, port: machinePorts.storeClient }))) return undefined;
  try {
    return await withChannel(host, storeAccess(files, []).tls, ask);
  } catch (error) {
    if (isCallFailure(error) || (error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

async function checkCertificates(machine: Machine): Promise<StandbyCheck> {
  const problems = certificateProblems(machine);
  if (problems.length > 0) return judgeCertificates({ problems, isTrusted: undefined });
  const ca = caFiles(machine.files, "cluster");
  const own = certificatesIn(signerOf(ca)?.certificate ?? textOf(ca.certificateFile) ?? "");
  const published = await askStore(machine, readTrustedCas);
  const isTrusted = published === undefined ? undefined : own.some((one) => published.includes(one.trim()));
  return judgeCertificates({ problems, isTrusted });
}

/** A takeover issues the certificates of the machine's own CAs again, so only those of an external CA have to be valid. */
function certificateProblems({ files, settings }: Machine): readonly string[] {
  try {
    const { authorities, held } = machineCertificates(files, settings);
    const ofCas = authorities.flatMap(caProblems);
    if (ofCas.length > 0) return ofCas;
    const invalid = held.filter((one) => isExternal(one) && !isValidNow(one.read() ?? ""));
    return [
      ...invalid.map(({ name }) => `the certificate ${name} is missing or not valid now, and its CA's key is not here`),
      ...serviceAccountProblems(files),
    ];
  } catch (error) {
    return [`a key or a certificate cannot be read: ${messageOf(error)}`];
  }
}

function caProblems(ca: CaFiles): readonly string[] {
  const signer = signerOf(ca);
  if (signer === undefined && textOf(ca.keyFile) !== undefined)
    return [`${ca.keyFile} is not the key of a certificate in ${ca.certificateFile}`];
  const certificates = certificatesIn(signer?.certificate ?? textOf(ca.certificateFile) ?? "");
  return certificates.some(isValidNow) ? [] : [`${ca.certificateFile} is missing, or its CA is not valid now`];
}

function serviceAccountProblems(files: MachineFiles): readonly string[] {
  const { keyFile, publicFile } = machinePki(files).serviceAccount;
  const key = textOf(keyFile);
  const publicKeys = textOf(publicFile)?.match(/-----BEGIN [^]*?-----END [A-Z ]+-----/g) ?? [];
  const fits = key !== undefined && publicKeys.some((one) => createPublicKey(one).equals(createPublicKey(key)));
  return fits ? [] : [`${keyFile} and ${publicFile} are missing, or are no pair`];
}

function isValidNow(certificate: string): boolean {
  const validity = validityOf(certificate);
  return validity !== undefined && validity.fromMs <= Date.now() && Date.now() < validity.toMs;
}

async function checkFiles(machine: Machine): Promise<StandbyCheck> {
  const named = findFlagFiles(machine.settings.cluster.extraArgs);
  const missing = named.flatMap((file) =>
    file.content === undefined ? `${file.path}, which ${file.flag} names, ${file.reason}` : [],
  );
  const controlPlanes = (await askStore(machine, readControlPlanes)) ?? [];
  return judgeFiles({
    count: named.length,
    problems: [...missing, ...(await flagFileProblems(named))],
    outdated: controlPlanes.length === 0 ? undefined : outdatedFlags(named, controlPlanes).map(({ path }) => path),
  });
}

async function hostFacts({ files, settings }: Machine): Promise<HostFacts> {
  const { address } = settings;
  const wanted = listenersOf(settings, findProgram("nats-server") !== undefined).filter(
    ({ on, binds }) => on === "control planes" && !binds.includes("rules"),
  );
  const probes = wanted.map(async ({ port, binds }) => {
    const host = binds.includes("loopback") ? ownAddress(address) : address;
    return (await accepts({ host, port })) ? [port] : [];
  });
  const { bavail, bsize } = statfsSync(files.layout.dataDir);
  return {
    takenPorts: (await Promise.all(probes)).flat(),
    apiPort: settings.apiPort,
    storeBytes: bytesBelow(files.layout.data("store")),
    freeBytes: bavail * bsize,
  };
}

/** The running store may remove a file at any moment. */
function bytesBelow(path: string): number {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isDirectory() !== true) return stats?.size ?? 0;
  return readdirSync(path).reduce((sum, name) => sum + bytesBelow(join(path, name)), 0);
}
