// The certificates that a TLS client trusts: those of a PEM bundle, or the host's. Both are read as Go's crypto/x509
// reads them, where OpenSSL would stop at the first damaged block and Node would use a list of its own.
import { X509Certificate } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { delimiter } from "node:path";
import { getCACertificates } from "node:tls";

type Env = Readonly<Record<string, string | undefined>>;

/** Where distributions keep their bundle. The first that exists counts. */
const bundleFiles = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/pki/tls/cacert.pem",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/ssl/cert.pem",
];
const bundleDirectories = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

const certificateBlock =
  /^\uFEFF?-----BEGIN CERTIFICATE-----[ \t\r]*\n([A-Za-z\d+/=\s]*\n)-----END CERTIFICATE-----[ \t\r]*$/gm;

/** Each certificate once. Other text, other blocks and damaged certificates are skipped. */
export function readCertificates(pem: string): readonly X509Certificate[] {
  const bodies = new Set(Array.from(pem.matchAll(certificateBlock), ([, body = ""]) => body.replace(/\s/g, "")));
  return [...bodies].flatMap((body) => {
    try {
      return [new X509Certificate(Buffer.from(body, "base64"))];
    } catch {
      return [];
    }
  });
}

/**
 * The host's CAs. `SSL_CERT_FILE` replaces the usual bundle, `SSL_CERT_DIR` the usual directories, and
 * `NODE_EXTRA_CA_CERTS` adds to them. A host that has no CAs and names none gets those that come with Node.js.
 * macOS and Windows keep theirs in a store, of which Node.js reads only a part, so those of Node.js are added there.
 */
export function readSystemRoots(env: Env, platform = process.platform): readonly X509Certificate[] {
  const [file = "", directories = ""] = [env["SSL_CERT_FILE"], env["SSL_CERT_DIR"]];
  const hasStore = platform === "darwin" || platform === "win32";
  // On Windows, any user could create these paths.
  const usual = hasStore ? { files: [], directories: [] } : { files: bundleFiles, directories: bundleDirectories };
  const bundle = (file === "" ? usual.files : [file]).values().flatMap(textOf).take(1);
  const others = (directories === "" ? usual.directories : directories.split(delimiter))
    .flatMap(filesIn)
    .flatMap(textOf);
  const texts = [...bundle, ...others];
  if (texts.length === 0 && file === "" && directories === "") texts.push(...getCACertificates("bundled"));
  if (hasStore) texts.push(...getCACertificates("system"));
  return readCertificates([...texts, ...getCACertificates("extra")].join("\n"));
}

/** Empty if the file cannot be read. */
function textOf(path: string): readonly string[] {
  try {
    return [readFileSync(path, "utf8")];
  } catch {
    return [];
  }
}

/** Empty if the directory cannot be read. */
function filesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory).map((name) => `${directory}/${name}`);
  } catch {
    return [];
  }
}
