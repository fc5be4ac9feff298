/** Requests a server of the table with our clients. Each resolves with its error, or "" for a status of 2xx. */
import { messageOf } from "../../../src/lib/errors.ts";
import { systemCheckIo } from "../../../src/runtime/checks/io.ts";
import { nodeTransports } from "../../../src/runtime/http/transport.ts";
import type { RunningRow } from "./row.ts";

const timeoutMs = 20_000;

function errorOf(response: Promise<{ readonly status: number }>): Promise<string> {
  return response.then(({ status }) => (status >= 200 && status < 300 ? "" : `status ${status}`), messageOf);
}

export function runCheck(
  { url, method, headers, serverName, skipVerify }: RunningRow,
  trusted: string,
): Promise<string> {
  const io = systemCheckIo({ env: {}, tls: () => ({ ca: [trusted] }) });
  const request = { url, method, headers, body: "", timeoutMs, followRedirects: false, outputBytesMax: 100 };
  return errorOf(
    io.http(
      { ...request, tlsServerName: serverName, tlsSkipVerify: skipVerify },
      new AbortController().signal,
    ),
  );
}

export async function runCli(
  { url, host, port, method, serverName, skipVerify }: RunningRow,
  trusted: string,
): Promise<string> {
  const transport = nodeTransports.open(
    {
      kind: "tcp",
      secure: url.startsWith("https"),
      authority: `${host}:${port}`,
      host: host.replaceAll(/[[\]]/gu, ""),
      port,
    },
    {
      authorities: [trusted],
      certificate: undefined,
      key: undefined,
      serverName: serverName || undefined,
      verify: !skipVerify,
    },
  );

  const error = await errorOf(
    transport.send({
      method,
      target: "/",
      headers: {},
      body: undefined,
      signal: AbortSignal.timeout(timeoutMs),
    }),
  );
  transport.close();
  return error;
}
