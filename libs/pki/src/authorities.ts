// The files of a cluster's authorities: made when they are missing, and taken through the steps of a succession. `ca.crt` holds
// everybody who is trusted, `ca.key` the key that signs, `ca-next.key` that of the heir.
import { X509Certificate } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { certificatesIn, createAuthority, isPair, type KeyPair, lifeOf } from "./authority.ts";
import { type AuthorityFiles, textOf } from "./certificates.ts";
import { afterStep, type AuthorityView, type Known, nextStep } from "./succession.ts";

/** Makes what is missing; returns the names of what is new. */
export async function ensureAuthorities(
  authorities: readonly AuthorityFiles[],
  nowMs: number,
): Promise<readonly string[]> {
  const made: string[] = [];
  for (const { name, commonName, certificateFile, keyFile } of authorities) {
    if (existsSync(certificateFile)) continue;
    const { certificate, key } = await createAuthority(commonName, nowMs);
    writeWhole(keyFile, key);
    writeWhole(certificateFile, certificate);
    made.push(name);
  }
  return made;
}

/** Finds the heir of the authority `signer` for the whole cluster, or makes it; `own` is the one that is known here. */
export type FindHeir = (authority: AuthorityFiles, signer: KeyPair, own: KeyPair | undefined) => Promise<KeyPair>;

/** Takes each authority as far as its time has come. Without `findHeir`: as far as that goes alone. */
export async function advanceAuthorities(
  authorities: readonly AuthorityFiles[],
  nowMs: number,
  findHeir?: FindHeir,
): Promise<void> {
  for (const authority of authorities) await advance(authority, nowMs, findHeir);
}

/** For a cluster whose files lie in one place. */
export function makeHeir(nowMs: number): FindHeir {
  return ({ commonName }, _signer, own) =>
    own === undefined ? createAuthority(commonName, nowMs) : Promise.resolve(own);
}

async function advance(files: AuthorityFiles, nowMs: number, findHeir: FindHeir | undefined): Promise<void> {
  for (let hasMet = false; ;) {
    const place = readPlace(files);
    const { view } = place;
    const step = nextStep(view, nowMs);
    if (step !== "meet") {
      if (step === "none") return;
      writePlace(files, afterStep(view, step, nowMs), place);
      continue;
    }
    const signer = pairIn(place, view.signer);
    if (hasMet || findHeir === undefined || signer === undefined) return;
    hasMet = true;
    const met = await findHeir(files, signer, pairIn(place, view.heir));
    const [known] = knownIn(met.certificate);
    if (known === undefined) return;
    place.certificates.set(known.id, met.certificate);
    place.keys.set(known.id, met.key);
    writePlace(files, afterStep(view, step, nowMs, known), place);
  }
}

/** What the files of an authority hold; texts (PEM) by the certificate's fingerprint. */
type Place = {
  readonly view: AuthorityView;
  readonly certificates: Map<string, string>;
  readonly keys: Map<string, string>;
};

function readPlace({ certificateFile, keyFile }: AuthorityFiles): Place {
  const text = textOf(certificateFile) ?? "";
  const certificates = new Map(certificatesIn(text).map((certificate) => [idOf(certificate), certificate]));
  const keys = new Map<string, string>();
  const ownerOfKeyIn = (file: string): string | undefined => {
    const key = textOf(file);
    if (key === undefined) return undefined;
    const id = [...certificates].find(([, certificate]) => isPair({ certificate, key }))?.[0];
    if (id !== undefined) keys.set(id, key);
    return id;
  };
  const signer = ownerOfKeyIn(keyFile);
  const heir = ownerOfKeyIn(heirKeyFile(keyFile));
  return { view: { trusted: knownIn(text), signer, heir: heir === signer ? undefined : heir }, certificates, keys };
}

/** Keys first: a machine that loses power in between finds its way from there. */
function writePlace({ certificateFile, keyFile }: AuthorityFiles, view: AuthorityView, place: Place): void {
  const { trusted, signer, heir } = view;
  const heirKey = heir === undefined ? undefined : place.keys.get(heir);
  if (heirKey !== undefined) writeWhole(heirKeyFile(keyFile), heirKey);
  const key = signer === undefined ? undefined : place.keys.get(signer);
  if (key !== undefined) writeWhole(keyFile, key);
  writeWhole(certificateFile, trusted.map(({ id }) => `${place.certificates.get(id)?.trim()}\n`).join(""));
  if (heirKey === undefined) rmSync(heirKeyFile(keyFile), { force: true });
}

function pairIn({ certificates, keys }: Place, id: string | undefined): KeyPair | undefined {
  const [certificate, key] = id === undefined ? [] : [certificates.get(id), keys.get(id)];
  return certificate === undefined || key === undefined ? undefined : { certificate, key };
}

function knownIn(text: string): readonly Known[] {
  return certificatesIn(text).flatMap((certificate) => {
    const life = lifeOf(certificate);
    return life === undefined ? [] : [{ ...life, id: idOf(certificate) }];
  });
}

function idOf(certificate: string): string {
  return new X509Certificate(certificate).fingerprint256;
}

function heirKeyFile(keyFile: string): string {
  return keyFile.replace(/\.key$/, "-next.key");
}
