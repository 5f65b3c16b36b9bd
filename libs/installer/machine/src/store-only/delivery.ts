// Trust bundles and certificates on their way to a store-only machine: how a control plane makes a delivery from its own
// files, and how the machine installs it. Private keys are encrypted to the machine, since the store keeps its history.
import { writeWhole } from "@keelson/adapters/whole-file";
import {
  certificatesIn,
  decryptWith,
  encryptTo,
  hasIssuerName,
  isSignedBy,
  type KeyPair,
  renewDue,
  signerOf,
  textOf,
} from "@keelson/pki";
import type { MachineFiles } from "../files.ts";
import { caFiles } from "../pki/shared-keys.ts";
import { storeOnlyCertificates, trustFiles } from "../pki/store-only-certificates.ts";
import type { Delivery, StoreMachine } from "../store/store-machines.ts";

type Recipient = Pick<StoreMachine, "name" | "address" | "delivery"> & { readonly publicKey: string };

/**
 * The last delivery, with this control plane's trust bundles, and new certificates where the rules of all renewals ask for
 * them. Undefined for a machine that a CA rotation has cut off.
 */
export async function nextDelivery(
  files: MachineFiles,
  machine: Recipient,
  nowMs: number,
): Promise<Delivery | undefined> {
  const { publicKey, delivery: last } = machine;
  const trust = Object.fromEntries(trustFiles.map((file) => [file, textOf(files.pki(file)) ?? ""]));
  const isTrusted = (certificate: string): boolean => storeCas(files).some((ca) => isSignedBy(certificate, ca));
  if (!Object.values(last?.certificates ?? {}).every(({ certificate }) => isTrusted(certificate))) return undefined;
  // With an external CA, the administrator renews them.
  if (signerOf(caFiles(files, "store")) === undefined) return { publicKey, trust, certificates: {} };
  const certificates = { ...(last?.publicKey === publicKey && last.certificates) };
  const issued = new Map<string, KeyPair>();
  const held = storeOnlyCertificates(files, machine).map((one) => ({
    ...one,
    read: () => certificates[one.name]?.certificate,
    write: (pair: KeyPair) => void issued.set(one.name, pair),
    isWhole: () => true,
  }));
  await renewDue({ authorities: [], held }, nowMs);
  for (const [name, { certificate, key }] of issued)
    certificates[name] = { certificate, encryptedKey: await encryptTo(publicKey, key) };
  return { publicKey, trust, certificates };
}

/** Trust comes first, since the new certificates may be of a new CA. A certificate of another issuer is left alone. */
export async function installDelivery(
  files: MachineFiles,
  { trust, certificates }: Delivery,
  machine: Pick<StoreMachine, "name" | "address"> & { readonly privateKey: string },
): Promise<void> {
  for (const file of trustFiles) {
    const text = trust[file] ?? "";
    if (text !== "" && text !== textOf(files.pki(file))) writeWhole(files.pki(file), text);
  }
  for (const one of storeOnlyCertificates(files, machine)) {
    const [delivered, current] = [certificates[one.name], one.read()];
    if (delivered === undefined) continue;
    const { certificate, encryptedKey } = delivered;
    const isExternal = (own: string): boolean => !storeCas(files).some((ca) => hasIssuerName(own, ca));
    if (current !== undefined && one.isWhole() && (current === certificate || isExternal(current))) continue;
    one.write({ certificate, key: await decryptWith(machine.privateKey, encryptedKey) });
  }
}

function storeCas(files: MachineFiles): readonly string[] {
  return certificatesIn(textOf(caFiles(files, "store").certificateFile) ?? "");
}
