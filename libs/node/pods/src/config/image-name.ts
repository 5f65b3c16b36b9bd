// Checks an image name against the grammar of the OCI distribution reference, before the runtime is asked for it.

const label = "[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?";
const registryPattern = new RegExp(`^(?:${label}(?:\\.${label})*|\\[[0-9a-fA-F:]+\\])(?::\\d+)?$`);
const elementPattern = /^[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*$/;
const tagPattern = /^\w[\w.-]{0,127}$/;
const digestPattern = /^(?:sha256:[0-9a-f]{64}|sha384:[0-9a-f]{96}|sha512:[0-9a-f]{128})$/;
const nameLengthMax = 255;

/** Upstream's message for `InvalidImageName`; undefined if the name is valid. */
export function imageNameProblem(image: string): string | undefined {
  const problem = referenceProblem(image);
  const quoted = JSON.stringify(image);
  return problem && `Failed to apply default image tag ${quoted}: couldn't parse image name ${quoted}: ${problem}`;
}

function referenceProblem(image: string): string | undefined {
  const invalid = "invalid reference format";
  const [named = "", digest, ...extra] = image.split("@");
  const [first = "", ...rest] = named.split("/");
  const hasRegistry = rest.length > 0 && (/[.:A-Z]/.test(first) || first === "localhost");
  const [repository = "", ...tags] = (hasRegistry ? rest.join("/") : named).split(":");
  if (repository !== repository.toLowerCase()) {
    const isOfficial = !hasRegistry && rest.length === 0;
    return `${invalid}: repository name (${isOfficial ? "library/" : ""}${repository}) must be lowercase`;
  }
  if (repository.length > nameLengthMax) return `repository name must not be more than ${nameLengthMax} characters`;
  const isValid =
    extra.length === 0 &&
    tags.length <= 1 &&
    (!hasRegistry || (first.length <= nameLengthMax && registryPattern.test(first))) &&
    repository.split("/").every((element) => elementPattern.test(element)) &&
    tags.every((tag) => tagPattern.test(tag)) &&
    (digest === undefined || digestPattern.test(digest));
  return isValid ? undefined : invalid;
}
