// Which entries of a kubeconfig are further addresses of one cluster. Requests and credentials are sent to these, so
// looking alike is not enough: Rancher serves all its clusters with one CA, and so do many companies. An entry must
// say that it is one.
import { type JsonObject, listAt, textAt } from "@keelson/api";
import { type Entry, type KubeconfigFile, setting } from "./kubeconfig-files.ts";

/** The extension of a cluster entry that names, in `cluster`, the entry of which it is another address. */
const extensionName = "keelson.io/address-of";

/** Older kubeconfig files lack the extension. Their first entry has one of these names, and the others are NAME-2, NAME-3 … */
const unmarkedNames: ReadonlySet<string> = new Set(["keelson", "default-cluster"]);

const connectionFields = [
  "certificate-authority",
  "certificate-authority-data",
  "insecure-skip-tls-verify",
  "proxy-url",
  "tls-server-name",
];

/** The fields that mark a cluster entry as another address of the entry `cluster`. */
export function addressOf(cluster: string): JsonObject {
  return { extensions: [{ name: extensionName, extension: { cluster } }] };
}

/**
 * The servers of the entries that are marked as addresses of the entry `name`. They must also be in its file, have its
 * CA and connection settings, and be used by no context, in case a tool has merged or edited the file.
 */
export function failoverAddresses(name: string, own: Entry, files: readonly KubeconfigFile[]): readonly string[] {
  const ca = setting(own.fields, "certificate-authority-data") ?? setting(own.fields, "certificate-authority");
  if (ca === undefined) return [];
  const used = new Set(files.flatMap(({ context }) => [...context.values()].map((fields) => fields["cluster"])));
  return [...own.file.cluster].flatMap(([otherName, other]) => {
    const address = setting(other, "server") ?? "";
    const isMarked = markedCluster(other) === name || isOfEarlierRelease({ name, otherName, address });
    const isAlike = connectionFields.every((field) => other[field] === own.fields[field]);
    return isMarked && isAlike && !used.has(otherName) && address.startsWith("https://") ? [address] : [];
  });
}

function markedCluster(fields: JsonObject): string | undefined {
  const mark = listAt(fields, "extensions").find((one) => textAt(one, "name") === extensionName);
  return mark === undefined ? undefined : textAt(mark, "extension", "cluster");
}

function isOfEarlierRelease({ name, otherName, address }: Record<"name" | "otherName" | "address", string>): boolean {
  const isNumbered = /^(.*)-\d+$/.exec(otherName)?.[1] === name;
  const hasPath = /^https:\/\/[^/]+\/./.test(address);
  return unmarkedNames.has(name) && isNumbered && !hasPath;
}
