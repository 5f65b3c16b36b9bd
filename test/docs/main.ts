// `npm run docs`: regenerates the pages and sections of the manual that come from the sources.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { configurationPage } from "./configuration.ts";
import { withDifferences } from "./differences.ts";
import { repository } from "./documents.ts";
import { withKinds } from "./kinds.ts";
import { withPorts } from "./ports.ts";

writeFileSync(join(repository, "docs/configuration.md"), configurationPage());
const compatibility = join(repository, "docs/compatibility.md");
writeFileSync(compatibility, withKinds(readFileSync(compatibility, "utf8")));
const machines = join(repository, "docs/machines.md");
writeFileSync(machines, withPorts(readFileSync(machines, "utf8")));
const differences = join(repository, "docs/differences.md");
writeFileSync(differences, withDifferences(readFileSync(differences, "utf8")));
