// Rewrites the links of a web page served through the API server's proxy, so that links to the backend's root point
// below the proxy path. Follows upstream's proxy transport.

export type LinkPlace = {
  /** Path of the proxy, without a slash at its end: `/api/v1/namespaces/default/pods/web/proxy`. */
  readonly prefix: string;
  /** `host:port` of the server behind the proxy. */
  readonly serverHost: string;
  /** The request's Host header, i.e. the API server's name as the client knows it. */
  readonly clientHost: string;
};

/** Other servers' addresses and relative paths stay as they are. */
export function proxiedLink(link: string, { prefix, serverHost, clientHost }: LinkPlace): string {
  const [, scheme = "", authority = "", path = "", rest = ""] = form.exec(link) ?? [];
  const host = authority.slice(2);
  if (!path.startsWith("/") || (host !== "" && host !== serverHost && host !== clientHost)) return link;
  const origin = host === clientHost ? `${scheme}${authority}` : "";
  return `${origin}${path === prefix || path.startsWith(`${prefix}/`) ? "" : prefix}${path}${rest}`;
}

/** Scheme with its colon, authority with its slashes, path, query with fragment. */
const form = /^([a-z][a-z0-9+.-]*:)?(\/\/[^/?#]*)?([^?#]*)(.*)$/is;

/** Rewrites the links of a streamed HTML document. Works with any ASCII-compatible encoding. */
export class HtmlLinks {
  readonly #place: LinkPlace;
  #held = "";

  constructor(place: LinkPlace) {
    this.#place = place;
  }

  push(piece: Uint8Array): Uint8Array {
    const text = this.#held + decodeLatin1(piece);
    const open = text.lastIndexOf("<");
    // Buffer an incomplete tag until the rest arrives, unless it exceeds the maximum tag length.
    const isOpen = open >= 0 && !text.includes(">", open) && text.length - open < tagLengthMax;
    this.#held = isOpen ? text.slice(open) : "";
    return encodeLatin1(this.#rewrite(isOpen ? text.slice(0, open) : text));
  }

  /** Flushes the buffered remainder. */
  end(): Uint8Array {
    const last = encodeLatin1(this.#held);
    this.#held = "";
    return last;
  }

  #rewrite(html: string): string {
    return html.replace(tag, (whole) =>
      whole.replace(linkAttribute, (_, name: string, value: string) => {
        const quote = /^["']/.exec(value)?.[0] ?? "";
        const link = quote === "" ? value : value.slice(1, -1);
        return `${name}${quote}${proxiedLink(link, this.#place)}${quote}`;
      }),
    );
  }
}

const tagLengthMax = 64 * 1024;
const tag = /<[a-z][^<>]*>/gi;
const linkAttribute =
  /(\s(?:action|background|cite|classid|codebase|data|formaction|href|icon|longdesc|manifest|poster|profile|src|usemap)\s*=\s*)("[^"]*"|'[^']*'|[^\s"'>]+)/gi;

function decodeLatin1(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < bytes.length; at += 8_192) text += String.fromCharCode(...bytes.subarray(at, at + 8_192));
  return text;
}

function encodeLatin1(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}
