// The little XML that S3 speaks: elements without attributes that never contain an element of their own name.

const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** The contents of every element with this name, still escaped. */
export function elementsOf(xml: string, name: string): readonly string[] {
  return xml
    .split(`<${name}>`)
    .slice(1)
    .flatMap((rest) => (rest.includes(`</${name}>`) ? [rest.slice(0, rest.indexOf(`</${name}>`))] : []));
}

/** The text of the first element with this name. */
export function textOf(xml: string, name: string): string | undefined {
  return elementsOf(xml, name)[0]?.replace(
    /&(amp|lt|gt|quot|apos|#\d{1,7}|#x[0-9a-fA-F]{1,6});/g,
    (all, entity: string) => {
      if (!entity.startsWith("#")) return entities[entity] ?? all;
      const code = Number(`0${entity.slice(1)}`);
      return code <= 0x10_ffff ? String.fromCodePoint(code) : all;
    },
  );
}

export function element(name: string, text: string): string {
  return `<${name}>${text.replace(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`)}</${name}>`;
}
