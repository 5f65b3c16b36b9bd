// The Debian package's metadata: control file, changelog and copyright.
import { nodePrograms } from "@keelson/components";
import type { Architecture } from "@keelson/images";
import type { LibraryVersions } from "../binaries.ts";
import { installedModules } from "../installed-files.ts";

/** Debian's usual variables name the maintainer. */
const maintainer = `${process.env["DEBFULLNAME"] ?? "The Keelson developers"} <${process.env["DEBEMAIL"] ?? "keelson@localhost"}>`;

export type ControlFields = {
  readonly version: string;
  readonly architecture: string;
  readonly kibibytes: number;
  readonly libraries: LibraryVersions;
};

export function control({ version, architecture, kibibytes, libraries }: ControlFields): string {
  // util-linux is on every machine.
  const node = Object.values(nodePrograms).filter((name) => name !== "util-linux");
  return `Package: keelson
Version: ${version}
Architecture: ${architecture}
Maintainer: ${maintainer}
Installed-Size: ${kibibytes}
Depends: adduser, libatomic1, libc6 (>= ${libraries.glibc}), libgcc-s1, libstdc++6 (>= ${libraries.gcc})
Recommends: ${[...node, "nats-server"].sort().join(", ")}
Suggests: etcd-client, kubernetes-client, nfs-common, wireguard-tools
Section: admin
Priority: optional
Description: Kubernetes cluster on a replicated, event-sourced store
 A control plane that works with unmodified kubectl and etcdctl, and nodes that
 run containers. "keelson init" creates a cluster on this machine, and
 "keelson join" adds the machine to an existing one.
 .
 keelson-store by itself is a replicated store with the API of etcd 3.
 .
 The recommended packages are needed to run containers; a machine that runs
 only the store needs none of them.
`;
}

export function changelog(version: string, date: Date): string {
  const day = date.toUTCString().replace("GMT", "+0000");
  return `keelson (${version}) unstable; urgency=medium

  * Release ${version}; CHANGELOG.md in the sources says what is new.

 -- ${maintainer}  ${day}
`;
}

export function copyright(date: Date, architecture: Architecture): string {
  const modules = installedModules(architecture).map(
    ({ name, version, license = "see its folder" }) => `  ${name} ${version}: ${license}`,
  );
  return `Copyright (C) ${date.getUTCFullYear()} the developers of Keelson
Keelson is under the Apache License 2.0: /usr/share/common-licenses/Apache-2.0

In /usr/lib/keelson/bin there is Node.js, under the licences in node-license.gz.

The programs contain or load these modules. The texts of their licences are in /usr/lib/keelson/node_modules:
${[...new Set(modules)].join("\n")}
`;
}
