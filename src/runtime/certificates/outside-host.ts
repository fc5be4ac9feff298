/** The real `ExternalHost`: HTTP through the environment's proxies, files, variables and credential helpers. */
import { readFile } from "node:fs/promises";
import { Semaphore } from "../../lib/async/semaphore.ts";
import { environmentValue, type Environment } from "../../lib/environment.ts";
import { messageOf } from "../../lib/errors.ts";
import { FileError } from "../../lib/errors/file-error.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { parseCertificateFile } from "../../lib/tls/pem-file.ts";
import { decodeTextFile } from "../../lib/text/text-file.ts";
import type { OutsideConnection, ExternalHost } from "../../server/authority/external.ts";
import { loadTlsMaterial, type TlsMaterial } from "../tls/material.ts";
import { goFileErrorMessage } from "../data/go-file-errors.ts";
import { runCredentialHelper } from "./credential-helper.ts";
import { resolveWithSystem } from "../net/addresses.ts";
import { callOutside } from "../outbound/outside-call.ts";

/** The default of Vault's own client. */
const defaultTimeoutMs = 60_000;
/** Replies hold a few certificates. */
const responseBytesMax = 4 * 1024 * 1024;

/** `env` holds the proxies and credentials. */
export function createOutsideHost(env: Environment): ExternalHost {
  // Calls that wait for a hung volume must not use up the thread pool.
  const fileReads = new Semaphore(1);

  return {
    http: async (
      { bypassProxy: isNear = false, timeoutMs = defaultTimeoutMs, ...request },
      connection = {},
    ) => {
      const call = {
        ...request,
        tlsServerName: connection.serverName ?? "",
        tlsSkipVerify: connection.skipsVerify ?? false,
      };

      try {
        return await callOutside(call, {
          tls: await (hasFiles(connection) ? fileReads.run(() => loadTls(connection)) : loadTls(connection)),
          proxy: connection.proxy ?? "",
          socketPath: connection.socketPath ?? "",
          env: isNear ? {} : env,
          timeoutMs,
          responseBytesMax,
          resolveHost: resolveWithSystem,
        });
      } catch (error) {
        if (!(error instanceof NetworkError) || !URL.canParse(request.url)) throw error;
        const facts = { errno: error.errno, address: error.address, cause: error };
        const peer = connection.socketPath || new URL(request.url).origin;
        throw new NetworkError(`no response from ${peer}: ${error.message}`, facts);
      }
    },

    readFile: (path) => fileReads.run(() => readAs(path, decodeTextFile)),
    environment: (name) => environmentValue(env, name),
    run: (program) => runCredentialHelper(program, { env }),
  };
}

export const outsideHost: ExternalHost = createOutsideHost(process.env);

/** Reads and decodes a file. Rejects with `FileError`. */
export async function readAs<Content>(
  path: string,
  decode: (bytes: Uint8Array) => Content,
): Promise<Content> {
  try {
    return decode(await readFile(path));
  } catch (cause) {
    throw new FileError(goFileErrorMessage("open", path, cause), { cause });
  }
}

function hasFiles({ caFile, caPath, certFile }: Partial<OutsideConnection>): boolean {
  return [caFile, caPath, certFile].some(Boolean);
}

async function loadTls({
  caFile = "",
  caPem = "",
  caPath,
  certFile,
  keyFile,
}: Partial<OutsideConnection>): Promise<TlsMaterial> {
  try {
    const usesPem = caFile === "" && caPem !== "";
    const material = await loadTlsMaterial({
      caFile: caFile || undefined,
      caPath: usesPem ? undefined : caPath || undefined,
      certFile: certFile || undefined,
      keyFile: keyFile || undefined,
    });
    return usesPem
      ? { ...material, ca: [parseCertificateFile("the CA's text", Buffer.from(caPem))] }
      : material;
  } catch (cause) {
    throw new FileError(`error loading TLS files: ${messageOf(cause)}`, { cause });
  }
}
