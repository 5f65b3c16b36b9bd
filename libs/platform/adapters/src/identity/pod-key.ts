// Generates the key of a pod certificate, off the event loop, with its certificate request.
import { generateKeyPair, type KeyObject } from "node:crypto";
import { promisify } from "node:util";
import { AppError } from "@keelson/base";
import type { NewPodKey } from "@keelson/ports";

const generate = promisify(generateKeyPair);

export const newPodKey: NewPodKey = async (keyType) => {
  const { privateKey } = await keyPairOf(keyType);
  const key = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  const { requestFor } = await import("./certificate-request.ts");
  const pem = requestFor({ commonName: "", organizations: [], dnsNames: [], addresses: [] }, key);
  return { key, request: pem.replaceAll(/-----[A-Z ]+-----|\n/g, "") };
};

function keyPairOf(keyType: string): Promise<{ readonly privateKey: KeyObject }> {
  if (keyType === "ED25519") return generate("ed25519");
  if (/^RSA(3072|4096)$/.test(keyType)) return generate("rsa", { modulusLength: Number(keyType.slice(3)) });
  if (/^ECDSAP(256|384|521)$/.test(keyType)) return generate("ec", { namedCurve: `P-${keyType.slice(6)}` });
  throw new AppError("pki.unknown-key-type", `unknown key type "${keyType}"`);
}
