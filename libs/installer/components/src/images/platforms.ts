// Which nodes can run an image.

/** The architectures of Keelson's nodes, each with what containerd accepts on it. */
const accepted: Readonly<Record<string, readonly string[]>> = {
  amd64: ["linux/amd64", "linux/386", "linux/"],
  arm64: ["linux/arm64", "linux/arm", "linux/"],
};

export const architectureHere: string = process.arch === "x64" ? "amd64" : process.arch;

/** The architectures on which every image has one of its platforms. */
export function architecturesFor(images: readonly { readonly platforms: readonly string[] }[]): readonly string[] {
  return Object.entries(accepted)
    .filter(([, runnable]) => images.every(({ platforms }) => platforms.some((one) => runnable.includes(one))))
    .map(([architecture]) => architecture);
}
