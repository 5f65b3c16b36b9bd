// The settings with which etcd starts and the store deliberately does not.

export type FlagDifference = {
  readonly argument: RegExp;
  /** Part of the store's error message. */
  readonly message: string;
  readonly reason: string;
};

export const flagDifferences: readonly FlagDifference[] = [
  {
    argument: /^--(peer-)?client-cert-auth(=true|=1)?$/,
    message: "trusted-ca-file",
    reason: "without a CA file, etcd either checks no certificates or accepts any that a public CA has signed",
  },
  {
    argument: /^--(client|peer)-crl-file=/,
    message: "cannot read the certificate revocation list",
    reason: "etcd starts without the list, and then rejects every handshake",
  },
];
