// The strategy of StorageVersionMigration.
import type { StorageVersionMigration } from "../../gen/storagemigration-v1.ts";
import { resourceId } from "../../plan/resource-type.ts";
import { clientMetadata } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer } from "../../tables/printer.ts";
import { validateStatusConditions } from "../../validation/conditions.ts";
import { dns1035LabelProblems, dnsSubdomainProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

const storageVersionMigrationPrinter = printer<StorageVersionMigration>(["Name", "Resource", "Status"], (migration) => {
  const { group = "", resource = "" } = migration.spec?.resource ?? {};
  const status = (migration.status?.conditions ?? []).findLast(
    (condition) => condition.status === "True" && ["Running", "Failed", "Succeeded"].includes(condition.type),
  );
  return [nameOf(migration), resourceId({ group, resource }), status?.type ?? "Unknown"];
});

export const storageVersionMigrationStrategy = defineStrategy<StorageVersionMigration>({
  validate({ spec }, problems) {
    const { group = "", resource = "" } = spec?.resource ?? {};
    const at = problems.at("spec").at("resource");
    if (resource === "") at.at("resource").required("resource is required to be set");
    else at.at("resource").invalidAll(resource, dns1035LabelProblems(resource));
    if (group !== "") at.at("group").invalidAll(group, dnsSubdomainProblems(group));
  },
  validateUpdate: ({ spec }, old, problems) => problems.at("spec").immutable(spec, old.spec),
  validateStatus,
  allowUnconditionalUpdate: false,
  statusKeeps: clientMetadata,
  printer: storageVersionMigrationPrinter,
});

/** A migration ends once, in success or failure. */
function validateStatus(migration: StorageVersionMigration, old: StorageVersionMigration, problems: Problems): void {
  const { conditions, resourceVersion = "" } = migration.status ?? {};
  const [versionAt, conditionsAt] = [
    problems.at("status").at("resourceVersion"),
    problems.at("status").at("conditions"),
  ];
  if (!/^[1-9]\d*$/.test(resourceVersion))
    versionAt.invalid(resourceVersion, `resource version is not well formed: ${resourceVersion}`);
  if ((old.status?.resourceVersion ?? "") !== "") versionAt.immutable(resourceVersion, old.status?.resourceVersion);
  validateStatusConditions(conditions, conditionsAt);
  const is = (type: string, { status } = migration): boolean =>
    status?.conditions?.some((condition) => condition.type === type && condition.status === "True") === true;
  if (is("Succeeded") && is("Failed"))
    conditionsAt.invalid(conditions, "Both success and failed conditions cannot be true at the same time");
  for (const [type, word] of [
    ["Succeeded", "Success"],
    ["Failed", "Failed"],
  ] as const) {
    if (is(type) && is("Running"))
      conditionsAt.invalid(conditions, `Running condition cannot be true when ${word.toLowerCase()} condition is true`);
    if (is(type, old) && !is(type))
      conditionsAt.invalid(conditions, `${word} condition cannot be set to false once it is true`);
  }
}
