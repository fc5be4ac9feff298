/** Client certificates and trusted CAs for TLS checks. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import type { CheckTls } from "../../agent/checks/io.ts";
import { must } from "../../lib/assert.ts";
import { capture } from "../../lib/async/capture.ts";
import { DecodeError } from "../../lib/errors.ts";
import { isLeftoverFile } from "../../lib/leftover-file.ts";
import { parseCertificateFile, parseKeyFile } from "../../lib/tls/pem-file.ts";
import { keyPairProblem } from "../tls/key-pair.ts";

/** PEM text. Absent fields use the system defaults. */
export interface TlsMaterial {
  readonly ca?: readonly string[];
  readonly cert?: string;
  readonly key?: string;
  /** Name to verify if the check sets none. Default: the dialed host. */
  readonly serverName?: string;
  /** Accepted in addition to the host, because services often present their local agent's certificate. */
  readonly nodeName?: string;
}

export interface TlsFiles {
  readonly caFile: string | undefined;
  /** Directory of CA files. All of them are read. */
  readonly caPath: string | undefined;
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
}

/** Throws the system error for an unreadable file and `DecodeError` for invalid content. */
export type TlsReader = (files: TlsFiles) => TlsMaterial;

/** A `TlsReader` that blocks the thread. A running agent uses `loadTlsMaterial` or `preloadTls`. */
export function readTlsMaterial(files: TlsFiles): TlsMaterial {
  const { caFile, caPath } = files;
  const paths = caFile === undefined ? [] : [caFile];
  if (caFile === undefined && caPath !== undefined)
    for (const path of pathsIn(caPath, readdirSync(caPath)))
      if (!statSync(path).isDirectory()) paths.push(path);
  return parseMaterial(files, paths, (path) => readFileSync(path));
}

/** Like `readTlsMaterial`, on one thread of the pool. */
export async function loadTlsMaterial(files: TlsFiles): Promise<TlsMaterial> {
  const { caFile, caPath, certFile, keyFile } = files;
  const paths = caFile === undefined ? [] : [caFile];
  if (caFile === undefined && caPath !== undefined)
    for (const path of pathsIn(caPath, await readdir(caPath)))
      if (!(await stat(path)).isDirectory()) paths.push(path);
  const contents = new Map<string, () => Uint8Array>();
  for (const path of [...paths, certFile, keyFile])
    if (path !== undefined) contents.set(path, await capture(readFile(path)));
  return parseMaterial(files, paths, (path) => must(contents.get(path), "each file was read")());
}

/** Returns a reader of these stanzas that does no I/O. A stanza's error surfaces only when it is read. */
export async function preloadTls(stanzas: readonly TlsFiles[]): Promise<TlsReader> {
  const keyOf = (one: TlsFiles): string =>
    JSON.stringify([one.caFile, one.caPath, one.certFile, one.keyFile]);
  const loaded = new Map<string, () => TlsMaterial>();
  for (const one of stanzas)
    if (!loaded.has(keyOf(one))) loaded.set(keyOf(one), await capture(loadTlsMaterial(one)));
  return (files) => must(loaded.get(keyOf(files)), "the stanza was preloaded")();
}

type ReadBytes = (path: string) => Uint8Array;

function parseMaterial(
  { certFile, keyFile }: TlsFiles,
  caPaths: readonly string[],
  read: ReadBytes,
): TlsMaterial {
  const ca = explained("Failed to load the CA certificates", () =>
    caPaths.map((path) => parseCertificateFile(path, read(path))),
  );
  return {
    ...(ca.length === 0 ? {} : { ca }),
    ...(certFile === undefined || keyFile === undefined ? {} : readPair(certFile, keyFile, read)),
  };
}

/** The result can include directories, such as `..data` in a Kubernetes volume. */
function pathsIn(folder: string, names: readonly string[]): readonly string[] {
  return names
    .filter((name) => !isLeftoverFile(name))
    .sort()
    .map((name) => join(folder, name));
}

function readPair(
  certFile: string,
  keyFile: string,
  read: ReadBytes,
): { readonly cert: string; readonly key: string } {
  return explained("Failed to load cert/key pair", () => {
    const cert = parseCertificateFile(certFile, read(certFile));
    const key = parseKeyFile(keyFile, read(keyFile));
    const problem = keyPairProblem({ cert, key });
    if (problem !== undefined) throw new DecodeError(`${problem} (${certFile}, ${keyFile})`);
    return { cert, key };
  });
}

function explained<Value>(doing: string, read: () => Value): Value {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof DecodeError)) throw cause;
    throw new DecodeError(`${doing}: ${cause.message}`, { cause });
  }
}

/** Returns the names of which the certificate must match one, the preferred name first. */
export function namesToVerify(
  { serverName, nodeName }: TlsMaterial,
  choice: CheckTls,
  host: string,
): readonly string[] {
  if (choice.serverName !== "") return [choice.serverName];
  if (serverName !== undefined) return [serverName];
  return [host.endsWith(".") ? host.slice(0, -1) : host, ...(nodeName === undefined ? [] : [nodeName])];
}
