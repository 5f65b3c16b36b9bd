// The cluster generation that machines exchange. It can stop control planes, so it is signed: with the cluster CA's
// key, which every machine can verify, or with the service-account key where the CA is external.
import { createPublicKey, sign, verify } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import {
  clusterIdOf,
  type ClusterSettings,
  generationOf,
  type GenerationRecord,
  type MachineSettings,
  type Signatures,
} from "@keelson/lifecycle";
import { certificatesIn } from "@keelson/pki";
import type { MachineFiles } from "../files.ts";

export function signaturesOf(files: MachineFiles, { cluster }: MachineSettings): Signatures {
  return {
    sign: () => signGeneration(files, cluster),
    isAuthentic: (record) => isAuthentic(record, verifyingKeys(files)),
  };
}

/** Undefined for a cluster that was never restored. */
export function signGeneration(files: MachineFiles, settings: ClusterSettings): GenerationRecord | undefined {
  if (settings.generation === undefined) return undefined;
  const claim = { ...generationOf(settings), cluster: clusterIdOf(settings) };
  const key = readFileSync(files.pki(existsSync(files.pki("ca.key")) ? "ca.key" : "sa.key"), "utf8");
  return { ...claim, signature: sign("sha256", signedBytes(claim), key).toString("base64") };
}

/** The certificates and public keys (PEM) with which this machine verifies a record. */
export function verifyingKeys(files: MachineFiles): readonly string[] {
  const read = (name: string): string => (existsSync(files.pki(name)) ? readFileSync(files.pki(name), "utf8") : "");
  return [...certificatesIn(read("ca.crt")), read("sa.pub")].filter((pem) => pem !== "");
}

export function isAuthentic(record: GenerationRecord, keys: readonly string[]): boolean {
  const signature = Buffer.from(record.signature, "base64");
  return keys.some((pem) => verify("sha256", signedBytes(record), createPublicKey(pem), signature));
}

function signedBytes({ cluster, number, token }: Omit<GenerationRecord, "signature">): Buffer {
  return Buffer.from(JSON.stringify(["keelson cluster generation", cluster, number, token]));
}

export function isGenerationRecord(value: unknown): value is GenerationRecord {
  const { cluster, number, token, signature } = (value ?? {}) as Partial<GenerationRecord>;
  return Number.isSafeInteger(number) && [cluster, token, signature].every((field) => typeof field === "string");
}

/** Holds the newest record that this machine has heard of. */
export function generationFile({ layout }: MachineFiles): string {
  return layout.data("generation.json");
}

export function loadGenerationRecord(files: MachineFiles): GenerationRecord | undefined {
  const path = generationFile(files);
  return existsSync(path) ? (JSON.parse(readFileSync(path, "utf8")) as GenerationRecord) : undefined;
}

export function saveGenerationRecord(files: MachineFiles, record: GenerationRecord): void {
  writeWhole(generationFile(files), `${JSON.stringify(record)}\n`);
}
