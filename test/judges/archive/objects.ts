// Objects and causes of the usual shapes. What is random in a real cluster is random here, because that is what cannot
// be compressed.
import { encodeBase64, type Prng, toHex } from "@keelson/base";
import { randomBytes } from "@keelson/archive/testing";

function uuid(random: Prng): string {
  return toHex(randomBytes(random, 16)).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

function noise(random: Prng, characters: number): string {
  return encodeBase64(randomBytes(random, (characters * 3) / 4));
}

/** As the API server writes it, with a request id and a trace. */
export function cause(random: Prng, actor: string, at: number): string {
  const trace = `00-${toHex(randomBytes(random, 16))}-${toHex(randomBytes(random, 8))}-00`;
  return JSON.stringify({ actor, agent: "keelson-kubelet/v1.34.0 (linux/amd64)", request: uuid(random), trace, at });
}

/** Each returns the function that gives the object's next version at a time. */
export type Versions = (timeMs: number) => string;

function metadata(random: Prng, name: string): (timeMs: number) => object {
  const fixed = { name, namespace: "default", uid: uuid(random), creationTimestamp: "2027-01-01T00:00:00Z" };
  const fieldsV1 = { "f:metadata": { "f:ownerReferences": { ".": {} } }, "f:spec": { "f:renewTime": {} } };
  return (timeMs) => {
    const time = new Date(timeMs).toISOString().replace(/\.\d+/, "");
    return { ...fixed, managedFields: [{ manager: "kubelet", operation: "Update", time, fieldsV1 }] };
  };
}

export function lease(random: Prng, name: string): Versions {
  const metadataAt = metadata(random, name);
  return (timeMs) => {
    const renewTime = new Date(timeMs).toISOString().replace("Z", `${100 + random.below(900)}Z`);
    const spec = { holderIdentity: name, leaseDurationSeconds: 40, renewTime };
    return JSON.stringify({ kind: "Lease", apiVersion: "coordination.k8s.io/v1", metadata: metadataAt(timeMs), spec });
  };
}

/** An object of about `bytes`, nearly all of them random. Each version replaces 16 characters somewhere in it. */
export function large(random: Prng, kind: string, bytes: number): Versions {
  const metadataAt = metadata(random, "large");
  const fields = Array.from({ length: Math.round((bytes - 350) / 83) }, () => noise(random, 80));
  return (timeMs) => {
    const changed = random.below(fields.length);
    fields[changed] = noise(random, 16) + fields[changed]?.slice(16);
    return JSON.stringify({ kind, apiVersion: "v1", metadata: metadataAt(timeMs), data: fields });
  };
}
