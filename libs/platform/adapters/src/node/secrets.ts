// The Secrets port over node:crypto. Passwords are hashed with bcrypt, so that users can be migrated to and from etcd.
// Passwords too long for bcrypt, and those of earlier releases, are stored as `scrypt$N$r$p$salt$key` (base64). Both
// run in libuv's thread pool.
import { createHash, createPrivateKey, randomBytes, scrypt, timingSafeEqual, X509Certificate } from "node:crypto";
import { bcryptCosts, type Secrets } from "@keelson/ports";
import { createTokenSigner } from "./token-signer.ts";

/** bcrypt ignores anything beyond this length. */
const bcryptBytesMax = 72;
const bcryptForm = /^\$2[aby]\$(\d\d)\$[./A-Za-z0-9]{53}$/;

const cost = { N: 16_384, r: 8, p: 1 } as const;
const keyBytes = 32;
const saltBytes = 16;
/** Larger parameters would let a stored hash exhaust the machine's memory or CPU. */
const costMax = { N: 1 << 20, r: 32, p: 16 } as const;

export function createNodeSecrets(bcryptCost: number = bcryptCosts.usual): Secrets {
  return {
    sha256: () => {
      const hash = createHash("sha256");
      return { update: (bytes) => void hash.update(bytes), digest: () => new Uint8Array(hash.digest()) };
    },
    hashPassword: async (password) => {
      if (fitsBcrypt(password)) return Buffer.from(await (await loadBcrypt()).hash(password, bcryptCost));
      const salt = randomBytes(saltBytes);
      const key = await derive(password, salt, cost);
      const { N, r, p } = cost;
      return Buffer.from(["scrypt", N, r, p, salt.toString("base64"), key.toString("base64")].join("$"));
    },
    passwordMatches: async (password, hash) => {
      const stored = Buffer.from(hash).toString("latin1");
      const [, asked] = bcryptForm.exec(stored) ?? [];
      if (asked !== undefined)
        return (
          Number(asked) <= bcryptCosts.max && fitsBcrypt(password) && (await loadBcrypt()).compare(password, stored)
        );
      const [kind, ...fields] = stored.split("$");
      const [N = 0, r = 0, p = 0] = fields.slice(0, 3).map(Number);
      const [salt = "", key = ""] = fields.slice(3);
      const usable = N > 1 && N <= costMax.N && r > 0 && r <= costMax.r && p > 0 && p <= costMax.p;
      const expected = Buffer.from(key, "base64");
      if (kind !== "scrypt" || !usable || expected.length !== keyBytes) return false;
      return timingSafeEqual(await derive(password, Buffer.from(salt, "base64"), { N, r, p }), expected);
    },
    certificateEndsMs: (certificate) => {
      try {
        return Date.parse(new X509Certificate(certificate).validTo);
      } catch {
        return undefined; // the code that uses the certificate reports the error
      }
    },
    isPair: (certificate, key) => {
      try {
        return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
      } catch {
        return false;
      }
    },
    tokenSigner: createTokenSigner,
  };
}

/** Loaded lazily, since only a store with users needs it. */
async function loadBcrypt(): Promise<typeof import("bcrypt")> {
  return (await import("bcrypt")).default;
}

function fitsBcrypt(password: string): boolean {
  return Buffer.byteLength(password) <= bcryptBytesMax && !password.includes("\0");
}

function derive(password: string, salt: Buffer, { N, r, p }: { N: number; r: number; p: number }): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    scrypt(password, salt, keyBytes, { N, r, p, maxmem: 256 * N * r }, (error, key) =>
      error === null ? resolve(key) : reject(error),
    );
  });
}
