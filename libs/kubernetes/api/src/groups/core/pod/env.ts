// Validation of a container's environment variables and their sources.
import type { EnvFromSource, EnvVar, EnvVarSource, PodSpec } from "../../../gen/core-v1.ts";
import { configKeyProblems, dnsLabelProblems, dnsSubdomainProblems } from "../../../validation/names.ts";
import { backstepProblems } from "../../../validation/paths.ts";
import type { Problems } from "../../../validation/problems.ts";
import { envFieldPaths, validateFieldRef, validateResourceFieldRef } from "./downward-api.ts";
import { eachContainer } from "./well-known.ts";

const tooManySources = "may not have more than one field specified at a time";

function envNameProblems(name: string): string[] {
  if (/^[ -<>-~]*$/.test(name)) return [];
  return ["a valid environment variable name must consist only of printable ASCII characters other than '='"];
}

export function validateEnv({ name, value, valueFrom }: EnvVar, problems: Problems): void {
  problems.at("name").requiredText(name, envNameProblems);
  if (valueFrom === undefined) return;
  const at = problems.at("valueFrom");
  validateSources(valueFrom, at);
  const sources = Object.keys(valueFrom).length;
  if (sources === 0)
    at.invalid(
      "",
      "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`",
    );
  else if (value !== undefined) at.invalid("", "may not be specified when `value` is not empty");
  else if (sources > 1) at.invalid("", tooManySources);
}

function validateSources(source: EnvVarSource, at: Problems): void {
  const { fieldRef, fileKeyRef, resourceFieldRef } = source;
  if (fieldRef !== undefined) validateFieldRef(fieldRef, envFieldPaths, at.at("fieldRef"));
  if (resourceFieldRef !== undefined) validateResourceFieldRef(resourceFieldRef, "env", at.at("resourceFieldRef"));
  for (const field of ["configMapKeyRef", "secretKeyRef"] as const) {
    const reference = source[field];
    if (reference === undefined) continue;
    at.at(field)
      .at("name")
      .optionalText(reference.name ?? "", dnsSubdomainProblems);
    at.at(field).at("key").requiredText(reference.key, configKeyProblems);
  }
  if (fileKeyRef === undefined) return;
  at.at("fileKeyRef.key").requiredText(fileKeyRef.key, envNameProblems);
  at.at("fileKeyRef.volumeName").requiredText(fileKeyRef.volumeName, dnsLabelProblems);
  at.at("fileKeyRef.path").requiredText(fileKeyRef.path, backstepProblems);
}

export function validateEnvFrom(sources: readonly EnvFromSource[] | undefined, problems: Problems): void {
  problems.each(sources, (source, at) => {
    at.at("prefix").optionalText(source.prefix, envNameProblems);
    const fields = (["configMapRef", "secretRef"] as const).filter((field) => source[field] !== undefined);
    // Upstream checks these names as prefixes, which may end with a dash.
    for (const field of fields)
      at.at(field)
        .at("name")
        .requiredText(source[field]?.name, (name) => dnsSubdomainProblems(name.replace(/.-$/, "a")));
    if (fields.length === 0) problems.invalid("", "must specify one of: `configMapRef` or `secretRef`");
    if (fields.length > 1) problems.invalid("", tooManySources);
  });
}

/** A variable can be read only from a file in an emptyDir volume. */
export function validateEnvFileVolumes(spec: PodSpec, problems: Problems): void {
  let volumes: ReadonlyMap<string, boolean> | undefined;
  eachContainer(spec, problems, ({ env }, containerAt) => {
    containerAt.at("env").each(env, ({ valueFrom }, variableAt) => {
      const name = valueFrom?.fileKeyRef?.volumeName;
      if (name === undefined) return;
      volumes ??= new Map(spec.volumes?.map((volume) => [volume.name, volume.emptyDir !== undefined]));
      const at = variableAt.at("valueFrom.fileKeyRef.volumeName");
      const isEmptyDir = volumes.get(name);
      if (isEmptyDir === undefined) at.notFound(name);
      else if (!isEmptyDir) at.invalid(name, "referenced volume must be of type emptyDir");
    });
  });
}
