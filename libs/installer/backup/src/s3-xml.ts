// The XML documents of the S3 API.
import type { XmlElement } from "@rgrove/parse-xml";

export type { XmlElement };

/**
 * Returns the root element of a response, or undefined if its body is empty or not well-formed. The parser is loaded on
 * demand, because most processes that make backups never use S3.
 */
export async function rootOf(body: string): Promise<XmlElement | undefined> {
  if (body === "") return undefined;
  const { parseXml } = await import("@rgrove/parse-xml");
  try {
    // While S3 completes an upload, it sends spaces to keep the connection open.
    return parseXml(body.trimStart()).root ?? undefined;
  } catch {
    return undefined; // such as a proxy's error page
  }
}

/** The elements with this name, at any depth below `parent`. */
export function elementsOf(parent: XmlElement | undefined, name: string): readonly XmlElement[] {
  return (parent?.children ?? [])
    .filter((child): child is XmlElement => child.type === "element")
    .flatMap((child) => (child.name === name ? [child] : elementsOf(child, name)));
}

/** The text of the first element with this name. */
export function textOf(parent: XmlElement | undefined, name: string): string | undefined {
  return elementsOf(parent, name)[0]?.text;
}

/** Writes an element that holds a text. */
export function element(name: string, text: string): string {
  return `<${name}>${text.replace(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`)}</${name}>`;
}
