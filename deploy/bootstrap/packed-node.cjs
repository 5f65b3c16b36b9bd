// The npm package holds Node 24 compressed. On a system with an older Node, the first command unpacks it.
"use strict";

const fs = require("node:fs");
const { homedir } = require("node:os");
const { basename, dirname, join } = require("node:path");
const { brotliDecompressSync } = require("node:zlib");

/**
 * Returns the path of the binary, or undefined if `folder` has no archive for this platform. The binary is put beside the
 * archive, or into the user's data directory if that folder is not writable. It throws if neither is.
 */
function unpackedNode(folder) {
  const names = fs.existsSync(folder) ? fs.readdirSync(folder) : [];
  const name = names.find((one) => one.endsWith(`-${process.platform}-${process.arch}.br`));
  if (name === undefined) return undefined;
  const shared = join(folder, "node");
  if (fs.existsSync(shared)) return shared;
  // Not the cache directory: a running cluster starts its processes again from this file.
  const binary = isWritable(folder) ? shared : join(userDataFolder(), "keelson", basename(name, ".br"), "node");
  if (!fs.existsSync(binary)) writeProgram(binary, brotliDecompressSync(fs.readFileSync(join(folder, name))));
  return binary;
}

function isWritable(folder) {
  try {
    fs.accessSync(folder, fs.constants.W_OK);
    return true;
  } catch {
    return false; // another user has installed the package, or the file system is read-only
  }
}

function userDataFolder() {
  return process.env.XDG_DATA_HOME || join(homedir(), ".local/share");
}

/** The file appears whole or not at all, also if two first commands run at once or the power fails. */
function writeProgram(path, bytes) {
  const draft = `${path}.${process.pid}-${Math.random().toString(36).slice(2)}`;
  fs.mkdirSync(dirname(path), { recursive: true });
  const file = fs.openSync(draft, "wx");
  try {
    fs.writeFileSync(file, bytes);
    // Other users of the package run it too, whatever this one's umask is.
    fs.fchmodSync(file, 0o755);
    fs.fsyncSync(file);
  } catch (error) {
    fs.rmSync(draft);
    throw error;
  } finally {
    fs.closeSync(file);
  }
  fs.renameSync(draft, path);
}

module.exports = { unpackedNode };
