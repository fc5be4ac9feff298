/** Client certificates and trusted CAs for TLS checks. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { CheckTls } from "../../agent/checks/io.ts";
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
export function readTlsMaterial({ caFile, caPath, certFile, keyFile }: TlsFiles): TlsMaterial {
  const paths = caFile !== undefined ? [caFile] : caPath === undefined ? [] : filesIn(caPath);
  const ca = explained("Failed to load the CA certificates", () =>
    paths.map((path) => parseCertificateFile(path, readFileSync(path))),
  );
  return {
    ...(ca.length === 0 ? {} : { ca }),
    ...(certFile === undefined || keyFile === undefined ? {} : readPair(certFile, keyFile)),
  };
}

/** Skips directories, such as `..data` in a Kubernetes volume. */
function filesIn(folder: string): readonly string[] {
  return readdirSync(folder)
    .filter((name) => !isLeftoverFile(name))
    .sort()
    .map((name) => join(folder, name))
    .filter((path) => !statSync(path).isDirectory());
}

function readPair(certFile: string, keyFile: string): { readonly cert: string; readonly key: string } {
  return explained("Failed to load cert/key pair", () => {
    const cert = parseCertificateFile(certFile, readFileSync(certFile));
    const key = parseKeyFile(keyFile, readFileSync(keyFile));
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
