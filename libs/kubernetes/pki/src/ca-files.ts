// The files of a cluster's CAs: created when they are missing, and taken through the steps of a scheduled rotation. `ca.crt` is
// the trust bundle, `ca.key` the key that signs, `ca-next.key` the key of the next CA.
import { existsSync, rmSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { type CaFiles, type Certificates, lastIssuedMs, textOf } from "./certificates.ts";
import type { PkiFiles } from "./layouts.ts";
import { afterStep, type CaView, type KnownCa, nextStep } from "./rotation/schedule.ts";
import { steadyNow } from "./rotation/steady-clock.ts";
import {
  bundleOf,
  certificatesIn,
  createCa,
  createSigningKey,
  fingerprintOf,
  isPair,
  type KeyPair,
  validityOf,
} from "./x509.ts";

/** Creates the CAs that are missing and returns their names. */
export async function ensureCas(cas: readonly CaFiles[], nowMs: number): Promise<readonly string[]> {
  const created: string[] = [];
  for (const { name, commonName, certificateFile, keyFile } of cas) {
    if (existsSync(certificateFile)) continue;
    const { certificate, key } = await createCa(commonName, nowMs);
    writeWhole(keyFile, key);
    writeWhole(certificateFile, certificate);
    created.push(name);
  }
  return created;
}

/** Returns whether it was missing. */
export async function ensureServiceAccountKey({ serviceAccount }: PkiFiles): Promise<boolean> {
  if (existsSync(serviceAccount.keyFile)) return false;
  const { privateKey, publicKey } = await createSigningKey();
  writeWhole(serviceAccount.publicFile, publicKey);
  writeWhole(serviceAccount.keyFile, privateKey);
  return true;
}

/** Finds the CA that follows `signer` in the whole cluster, or creates it. `own` is the one that this machine knows. */
export type FindNextCa = (ca: CaFiles, signer: KeyPair, own: KeyPair | undefined) => Promise<KeyPair>;

/** For a cluster whose files are all in one place. */
export function createNextCa(nowMs: number): FindNextCa {
  return ({ commonName }, _signer, own) => (own === undefined ? createCa(commonName, nowMs) : Promise.resolve(own));
}

export type ScheduleOptions = {
  readonly pki: PkiFiles;
  readonly wallMs: number;
  /** Left out: only the steps that need no other machine are taken. */
  readonly findNextCa?: (nowMs: number) => FindNextCa;
};

/** Advances the scheduled rotations by the steady clock. They pause during a rotation on demand. */
export async function rotateOnSchedule(certificates: Certificates, options: ScheduleOptions): Promise<void> {
  const { pki, wallMs, findNextCa } = options;
  if (existsSync(pki.rotationFile)) return;
  const nowMs = steadyNow(pki.steadyTimeFile, wallMs, lastIssuedMs(certificates) ?? wallMs);
  await advanceCaRotations(certificates.authorities, nowMs, findNextCa?.(nowMs));
}

/** Takes every step that is due at `nowMs`. */
export async function advanceCaRotations(
  cas: readonly CaFiles[],
  nowMs: number,
  findNextCa?: FindNextCa,
): Promise<void> {
  for (const ca of cas) await advance(ca, nowMs, findNextCa);
}

async function advance(files: CaFiles, nowMs: number, findNextCa: FindNextCa | undefined): Promise<void> {
  for (let hasFetched = false; ;) {
    const contents = readContents(files);
    const { view } = contents;
    const step = nextStep(view, nowMs);
    if (step === "none") return;
    if (step !== "fetch-next") {
      writeContents(files, afterStep(view, step, nowMs), contents);
      continue;
    }
    const signer = pairIn(contents, view.signer);
    if (hasFetched || findNextCa === undefined || signer === undefined) return;
    hasFetched = true;
    const fetched = await findNextCa(files, signer, pairIn(contents, view.next));
    const [known] = knownIn(fetched.certificate);
    if (known === undefined) return;
    contents.certificates.set(known.id, fetched.certificate);
    contents.keys.set(known.id, fetched.key);
    writeContents(files, afterStep(view, step, nowMs, known), contents);
  }
}

/** What the files of a CA hold: PEM texts by the certificate's fingerprint. */
type Contents = {
  readonly view: CaView;
  readonly certificates: Map<string, string>;
  readonly keys: Map<string, string>;
};

function readContents(files: CaFiles): Contents {
  const text = textOf(files.certificateFile) ?? "";
  const certificates = new Map(certificatesIn(text).map((certificate) => [fingerprintOf(certificate), certificate]));
  const keys = new Map<string, string>();
  const ownerOfKeyIn = (file: string): string | undefined => {
    const key = textOf(file);
    if (key === undefined) return undefined;
    const id = [...certificates].find(([, certificate]) => isPair({ certificate, key }))?.[0];
    if (id !== undefined) keys.set(id, key);
    return id;
  };
  const signer = ownerOfKeyIn(files.keyFile);
  const next = ownerOfKeyIn(nextKeyFile(files));
  return { view: { trusted: knownIn(text), signer, next: next === signer ? undefined : next }, certificates, keys };
}

/** Keys first: a machine that loses power in between can continue from there. */
function writeContents(files: CaFiles, { trusted, signer, next }: CaView, contents: Contents): void {
  const nextKey = pairIn(contents, next)?.key;
  if (nextKey !== undefined) writeWhole(nextKeyFile(files), nextKey);
  const key = pairIn(contents, signer)?.key;
  if (key !== undefined) writeWhole(files.keyFile, key);
  writeWhole(files.certificateFile, bundleOf(trusted.flatMap(({ id }) => contents.certificates.get(id) ?? [])));
  if (nextKey === undefined) rmSync(nextKeyFile(files), { force: true });
}

function pairIn({ certificates, keys }: Contents, id: string | undefined): KeyPair | undefined {
  const [certificate, key] = id === undefined ? [] : [certificates.get(id), keys.get(id)];
  return certificate === undefined || key === undefined ? undefined : { certificate, key };
}

function knownIn(text: string): readonly KnownCa[] {
  return certificatesIn(text).flatMap((certificate) => {
    const validity = validityOf(certificate);
    return validity === undefined ? [] : [{ ...validity, id: fingerprintOf(certificate) }];
  });
}

export function nextKeyFile({ keyFile }: CaFiles): string {
  return keyFile.replace(/\.key$/, "-next.key");
}
