// The only tests that may be skipped under CI. Any other skipped test fails the run: the machine lacks something, and a part of the
// product would go untested without anybody noticing.

export type AllowedSkip = {
  /** From the root of the repository. */
  readonly file: string;
  /** Matches the full name of the test. */
  readonly name: RegExp;
  readonly reason: string;
};

const needsEmulator =
  "needs qemu-user-static, which is large and registers itself with the kernel for every foreign program";

export const allowedSkips: readonly AllowedSkip[] = [
  { file: "libs/installer/images/src/machine-code/pause.test.ts", name: /^the arm64 program/, reason: needsEmulator },
  { file: "test/fixtures/image/effective-uid.test.ts", name: /^the arm64 program/, reason: needsEmulator },
  {
    file: "test/e2e/nodes/docker.test.ts",
    name: /^a node with Docker \(needs .*docker/,
    reason: "needs Docker Engine and cri-dockerd; Debian has no package of the latter",
  },
  {
    file: "test/e2e/secret-marker.test.ts",
    name: /^no page of the dashboard/,
    reason: "visits up to 60 pages; the nightly part e2e-history runs it",
  },
  {
    file: "services/kube-proxy/proof/packets.test.ts",
    name: /^a service in user space (?!\().*(local policy|source ranges|hint for this node)/,
    reason:
      "the user-space proxy hides clients, and has no traffic policies or source ranges; these cases run on nftables and iptables",
  },
];
