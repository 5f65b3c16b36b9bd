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
