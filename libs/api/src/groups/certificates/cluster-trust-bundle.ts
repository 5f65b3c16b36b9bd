// The strategy of ClusterTrustBundle.
import type { ClusterTrustBundle } from "../../gen/certificates-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, none, printer } from "../../tables/printer.ts";

const clusterTrustBundlePrinter = printer<ClusterTrustBundle>(["Name", "SignerName"], (bundle) => [
  nameOf(bundle),
  bundle.spec.signerName || none,
]);

export const clusterTrustBundleStrategy = defineStrategy<ClusterTrustBundle>({
  validate({ metadata, spec }, problems) {
    const prefix = (spec.signerName ?? "") === "" ? "" : `${spec.signerName?.replaceAll("/", ":") ?? ""}:`;
    const name = metadata.name ?? "";
    if (prefix !== "" && !name.startsWith(prefix))
      problems
        .at("metadata")
        .at("name")
        .invalid(
          name,
          `ClusterTrustBundle for signerName ${spec.signerName ?? ""} must be named with prefix ${prefix}`,
        );
    if (!spec.trustBundle.includes("-----BEGIN CERTIFICATE-----"))
      problems.at("spec").at("trustBundle").invalid("<value omitted>", "at least one trust anchor must be provided");
  },
  nameProblems: () => [],
  validateUpdate: ({ spec }, old, problems) =>
    problems.at("spec").at("signerName").immutable(spec.signerName, old.spec.signerName),
  printer: clusterTrustBundlePrinter,
});
