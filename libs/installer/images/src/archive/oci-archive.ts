// An image as containerd imports it (`ctr -n k8s.io images import`): a tar of an OCI image layout, with the name in the
// annotation that containerd reads. OCI Image Specification 1.0.
import { createHash } from "node:crypto";
import { directory, file, sizeOf, tar, type TarEntry } from "./tar.ts";

export type Architecture = "amd64" | "arm64";

export type Image = {
  /** Name with tag, such as `keelson.local/pause:1`. */
  readonly reference: string;
  readonly architecture: Architecture;
  /** Files of each layer, the lowest first. */
  readonly layers: readonly (readonly TarEntry[])[];
  readonly config: ImageConfig;
};

/** The container defaults. The field names are those of the specification. */
export type ImageConfig = {
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
  readonly Env?: readonly string[];
  readonly User?: string;
  readonly WorkingDir?: string;
  readonly ExposedPorts?: Readonly<Record<string, object>>;
};

/** A blob that a registry or a layout holds under its digest. */
export type Blob = { readonly mediaType: string; readonly digest: string; readonly pieces: readonly Uint8Array[] };

export type PackedImage = { readonly manifest: Blob; readonly config: Blob; readonly layers: readonly Blob[] };

/** The image's blobs. Layers are not compressed, since they are imported locally and that is fastest. */
export function pack({ architecture, layers, config }: Image): PackedImage {
  const packedLayers = layers.map((entries) => blob("application/vnd.oci.image.layer.v1.tar", tar(entries)));
  const packedConfig = jsonBlob("application/vnd.oci.image.config.v1+json", {
    architecture,
    os: "linux",
    config,
    rootfs: { type: "layers", diff_ids: packedLayers.map(({ digest }) => digest) },
  });
  const manifest = jsonBlob("application/vnd.oci.image.manifest.v1+json", {
    schemaVersion: 2,
    mediaType: "application/vnd.oci.image.manifest.v1+json",
    config: descriptor(packedConfig),
    layers: packedLayers.map(descriptor),
  });
  return { manifest, config: packedConfig, layers: packedLayers };
}

/** The tar archive of an image layout with this one image, in chunks. */
export function layoutArchive(
  { reference, architecture }: Image,
  { manifest, config, layers }: PackedImage,
): Uint8Array[] {
  const index = {
    schemaVersion: 2,
    mediaType: "application/vnd.oci.image.index.v1+json",
    manifests: [
      {
        ...descriptor(manifest),
        platform: { architecture, os: "linux" },
        annotations: { "io.containerd.image.name": reference },
      },
    ],
  };
  const blobs = [manifest, config, ...layers];
  const pathOf = ({ digest }: Blob): string => `blobs/${digest.replace(":", "/")}`;
  // Docker's legacy manifest, which `docker load` and `podman load` read.
  const saved = [{ Config: pathOf(config), RepoTags: [reference], Layers: layers.map(pathOf) }];
  return tar([
    file("oci-layout", JSON.stringify({ imageLayoutVersion: "1.0.0" })),
    file("index.json", JSON.stringify(index)),
    file("manifest.json", JSON.stringify(saved)),
    directory("blobs"),
    directory("blobs/sha256"),
    ...blobs.map((blob): TarEntry => ({
      path: pathOf(blob),
      mode: 0o644,
      body: { kind: "file", pieces: blob.pieces },
    })),
  ]);
}

function descriptor({ mediaType, digest, pieces }: Blob) {
  return { mediaType, digest, size: sizeOf(pieces) };
}

function jsonBlob(mediaType: string, value: object): Blob {
  return blob(mediaType, [new TextEncoder().encode(JSON.stringify(value))]);
}

function blob(mediaType: string, pieces: readonly Uint8Array[]): Blob {
  const hash = createHash("sha256");
  for (const piece of pieces) hash.update(piece);
  return { mediaType, digest: `sha256:${hash.digest("hex")}`, pieces };
}
