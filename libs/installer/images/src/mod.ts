// Small container images, made without docker and without the internet.
export { ensureImages, imageNames, packImage, type ImageName } from "./ensure-images.ts";
// For building other images.
export { type Architecture, type Blob, type Image, type PackedImage } from "./archive/oci-archive.ts";
export { directory, file, program, type TarEntry } from "./archive/tar.ts";
export { architectureHere, ensureArchive } from "./ensure-images.ts";
export { nodeRuntimeFiles } from "./recipes/node-runtime.ts";
export { webPort } from "./recipes/web.ts";
