// Proves that distributions are recognised by os-release, and that advice and CNI directories are theirs.
import { expect, test } from "vitest";
import { cniFolderAmong } from "../containerd/containers-possible.ts";
import { distributionOf, installAdvice } from "./distribution.ts";

test.each([
  ['VERSION_ID="24.04"\nID=ubuntu\nID_LIKE=debian\n', "apt-get install conntrack iproute2 runc"],
  ["ID=fedora\r\n", "dnf install conntrack-tools iproute runc"],
  [
    'ID="rocky"\nID_LIKE="rhel centos fedora"\n',
    "dnf install conntrack-tools iproute containerd.io (containerd.io is in Docker's repository)",
  ],
  ['ID="opensuse-leap"\nID_LIKE="suse opensuse"\n', "zypper install conntrack-tools iproute2 runc"],
  ["ID=manjaro\nID_LIKE=arch\n", "pacman -S conntrack-tools iproute2 runc"],
  ["ID=alpine\n", "apk add conntrack-tools iproute2 runc"],
  ["ID=constructor\n", "install conntrack iproute2 runc"],
])("%j", (osRelease, expected) => {
  expect(installAdvice(distributionOf(osRelease), ["conntrack", "iproute2", "runc"])).toBe(expected);
});

test("CNI plug-ins are found in /usr/libexec/cni, and an incomplete directory is passed over", () => {
  expect(cniFolderAmong((path) => path.startsWith("/usr/libexec/cni/") || path === "/usr/lib/cni/ptp")).toBe(
    "/usr/libexec/cni",
  );
});
