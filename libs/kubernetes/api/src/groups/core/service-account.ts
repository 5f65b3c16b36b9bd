// The strategy of ServiceAccount.
import type { ServiceAccount } from "../../gen/core-v1.ts";
import type { Draft } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";

const enforceAnnotation = "kubernetes.io/enforce-mountable-secrets";

const serviceAccountPrinter = printer<ServiceAccount>(["Name", "Age"], (account, nowMs) => [
  nameOf(account),
  ageOf(account, nowMs),
]);

export const serviceAccountStrategy = defineStrategy<ServiceAccount>({
  onCreate: keepSecretNames,
  onUpdate: keepSecretNames,
  warnings: (account, old) =>
    enforcesSecrets(account) && !enforcesSecrets(old)
      ? [
          `metadata.annotations[${enforceAnnotation}]: deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets`,
        ]
      : [],
  printer: serviceAccountPrinter,
});

/** Only the name of a reference to a Secret is stored. */
function keepSecretNames(account: Draft<ServiceAccount>): void {
  if (account.secrets !== undefined)
    account.secrets = account.secrets.map(({ name }) => (name === undefined ? {} : { name }));
}

function enforcesSecrets(account: ServiceAccount | undefined): boolean {
  return account?.metadata.annotations?.[enforceAnnotation] !== undefined;
}
