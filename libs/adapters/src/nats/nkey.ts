// NKEY users of the event log: one Ed25519 seed per kind of component, which the caller keeps in a file of mode 0600.
import { nkeys } from "nats";
import { AppError, text, utf8 } from "@keelson/base";

export interface NatsUserKey {
  /** `SU…`; secret. */
  readonly seed: string;
  /** `U…`; goes into the servers' configuration. */
  readonly publicKey: string;
}

type KeyPair = { getSeed(): Uint8Array; getPublicKey(): string };

/** `nats` exports its NKEY functions without types. */
const keys = nkeys as { createUser(): KeyPair; fromSeed(seed: Uint8Array): KeyPair };

/** A new key pair. */
export function createNatsUserKey(): NatsUserKey {
  return describe(keys.createUser());
}

/** The key pair of a seed read from a file. Throws AppError `local.bad-seed` for anything that is not a user seed. */
export function natsUserKeyOf(content: string): NatsUserKey {
  const seed = content.trim();
  const problem = "this is not the seed of an NKEY user";
  if (!seed.startsWith("SU")) throw new AppError("local.bad-seed", problem);
  try {
    return describe(keys.fromSeed(utf8(seed)));
  } catch (cause) {
    throw new AppError("local.bad-seed", problem, { cause });
  }
}

function describe(pair: KeyPair): NatsUserKey {
  return { seed: text(pair.getSeed()), publicKey: pair.getPublicKey() };
}
