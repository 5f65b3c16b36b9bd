// The generated keys that encrypt Secrets, on machines and on a local cluster.
export {
  addToKeyringFile,
  emptyKeyring,
  ensureKeyringFile,
  type Keyring,
  keyringFileName,
  mergeKeyrings,
  parseKeyring,
  readKeyring,
  renderKeyring,
} from "./keyring.ts";
export { holderOf, type KeyHolder } from "./next-step.ts";
export { type Progress, progressKey, readProgress } from "./progress.ts";
export { advanceEncryption, type EncryptedCluster, requestRotation, unfinishedEncryption } from "./rotation.ts";
