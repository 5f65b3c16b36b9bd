// The strategy of ClusterTrustBundle.
import { encodeBase64, type PemBlock, pemBlocks } from "@keelson/base";
import type { ClusterTrustBundle } from "../../gen/certificates-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, none, printer } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";
import { trustBundleNameProblems, validateSignerName } from "../../validation/signers.ts";
import { parseCertificate } from "../../x509/x509.ts";

const bundleBytesMax = 1024 * 1024;

const clusterTrustBundlePrinter = printer<ClusterTrustBundle>(["Name", "SignerName"], (bundle) => [
  nameOf(bundle),
  bundle.spec.signerName || none,
]);

export const clusterTrustBundleStrategy = defineStrategy<ClusterTrustBundle>({
  validate({ metadata: { name = "", generateName = "" }, spec: { signerName = "", trustBundle } }, problems) {
    if (name !== "") problems.at("metadata").at("name").invalidAll(name, trustBundleNameProblems(name, signerName));
    if (generateName !== "")
      problems
        .at("metadata")
        .at("generateName")
        .invalidAll(generateName, trustBundleNameProblems(generateName.replace(/[-:]$/, "$&a"), signerName));
    if (signerName !== "") validateSignerName(signerName, problems.at("spec").at("signerName"));
    validateAnchors(trustBundle, problems.at("spec").at("trustBundle"));
  },
  nameProblems: () => [],
  allowUnconditionalUpdate: false,
  validateUpdate: ({ spec }, old, problems) =>
    problems.at("spec").at("signerName").immutable(spec.signerName, old.spec.signerName),
  printer: clusterTrustBundlePrinter,
});

function validateAnchors(bundle: string, problems: Problems): void {
  if (bundle.length > bundleBytesMax) return problems.tooLong(bundleBytesMax);
  const blocks = pemBlocks(bundle);
  const found = blocks.flatMap((block, i) => anchorProblems(block).map((problem) => `entry ${i} ${problem}`));
  if (found.length === 0) {
    if (blocks.length === 0) found.push("at least one trust anchor must be provided");
    const positions = Map.groupBy(blocks.entries(), ([, { bytes }]) => encodeBase64(bytes));
    for (const same of positions.values())
      if (same.length > 1) found.push(`duplicate trust anchor (indices [${same.map(([i]) => i).join(" ")}])`);
  }
  problems.invalidAll("<value omitted>", found);
}

function anchorProblems({ type, hasHeaders, bytes }: PemBlock): readonly string[] {
  if (type !== "CERTIFICATE") return [`has bad block type: ${type}`];
  if (hasHeaders) return ["has PEM block headers"];
  const certificate = parseCertificate(bytes);
  if (certificate === undefined) return ["does not parse as X.509"];
  return certificate.isCa ? [] : ["does not have the CA bit set"];
}
