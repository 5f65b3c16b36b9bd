// The service-account keys, reloaded when their files change, so that they can be rotated without a restart.
import { LiveFiles } from "@keelson/process";
import type { TokenKeys } from "./world.ts";

type KeyFiles = { readonly signingKeyFile: string | undefined; readonly issuerKeyFiles: readonly string[] };

export type KeyReader = {
  readonly read: (path: string) => string;
  /** Throws when a key is unusable; after a reload the previous keys then stay in use. */
  readonly parse: (signing: string | undefined, verifying: readonly string[]) => TokenKeys;
};

export type LiveTokenKeys = TokenKeys & { readonly certificate: undefined; reload(): boolean };

export function liveTokenKeys({ signingKeyFile, issuerKeyFiles }: KeyFiles, { read, parse }: KeyReader): LiveTokenKeys {
  const files = new LiveFiles(() => ({
    signing: signingKeyFile === undefined ? undefined : read(signingKeyFile),
    verifying: JSON.stringify(issuerKeyFiles.map((file) => read(file))),
  }));
  const load = (): TokenKeys => parse(files.current.signing, JSON.parse(files.current.verifying) as string[]);
  let keys = load();
  files.onChange(() => (keys = load()));
  return {
    certificate: undefined,
    reload: () => files.reload(),
    sign: (claims) => keys.sign(claims),
    verify: (token) => keys.verify(token),
    jwks: () => keys.jwks(),
    get algorithms() {
      return keys.algorithms;
    },
  };
}
