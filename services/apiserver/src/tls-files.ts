// The files of a TLS identity, as flags name them.

/** Paths of a certificate and its key. */
export type TlsFiles = {
  readonly certificate: string | undefined;
  readonly key: string | undefined;
  readonly ca: string | undefined;
};
