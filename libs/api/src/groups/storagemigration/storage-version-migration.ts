// The strategy of StorageVersionMigration.
import type { StorageVersionMigration } from "../../gen/storagemigration-v1.ts";
import { qualifiedResource } from "../../object/kube-object.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer } from "../../tables/printer.ts";

const storageVersionMigrationPrinter = printer<StorageVersionMigration>(["Name", "Resource", "Status"], (migration) => {
  const { group = "", resource = "" } = migration.spec?.resource ?? {};
  const status = (migration.status?.conditions ?? []).findLast(
    (condition) => condition.status === "True" && ["Running", "Failed", "Succeeded"].includes(condition.type),
  );
  return [nameOf(migration), qualifiedResource({ group, resource }), status?.type ?? "Unknown"];
});

export const storageVersionMigrationStrategy = defineStrategy<StorageVersionMigration>({
  validate({ spec }, problems) {
    if ((spec?.resource.resource ?? "") === "")
      problems.at("spec").at("resource").at("resource").required("resource is required to be set");
  },
  validateUpdate: ({ spec }, old, problems) => problems.at("spec").immutable(spec, old.spec),
  printer: storageVersionMigrationPrinter,
});
