// The settings of a continuous backup, which a machine's cluster or a local cluster stores, and its repository.
import { type BackupLocation, openStorage } from "../location.ts";
import { Keyring } from "./keyring.ts";
import { Repository } from "./repository.ts";

export type ContinuousSettings = {
  readonly location: BackupLocation;
  readonly passphrase: string;
  /** How far back a restore can go. */
  readonly keepMs: number;
};

export function openRepository({ location, passphrase }: Omit<ContinuousSettings, "keepMs">): Repository {
  return new Repository(openStorage(location), new Keyring(passphrase));
}
