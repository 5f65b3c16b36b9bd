// `npm run docs`: regenerates the pages and sections of the manual that come from the sources.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { configurationPage } from "./configuration.ts";
import { withDifferences } from "./differences.ts";
import { repository } from "./documents.ts";
import { withKinds } from "./kinds.ts";
import { withPorts } from "./ports.ts";

writeFileSync(join(repository, "docs/reference/flags.md"), configurationPage());
const compatibility = join(repository, "docs/reference/unsupported.md");
writeFileSync(compatibility, withKinds(readFileSync(compatibility, "utf8")));
const machines = join(repository, "docs/reference/ports.md");
writeFileSync(machines, withPorts(readFileSync(machines, "utf8")));
const differences = join(repository, "docs/start/differences.md");
writeFileSync(differences, withDifferences(readFileSync(differences, "utf8")));
