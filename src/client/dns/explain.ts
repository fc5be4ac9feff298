/** Explains a DNS lookup. Proconsul extension; other agents return 404. */
import * as wireDnsExplanation from "../../wire/dns/explanation.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { readerOf } from "../json/derive.ts";
import type { Read } from "../json/reader.ts";

export type { DnsCause, DnsCauseKind } from "../../wire/dns/explanation.ts";

const toExplanation = readerOf(wireDnsExplanation.DnsExplanation);
export type DnsExplanation = Read<typeof toExplanation>;

export function explainDns(
  client: HttpClient,
  query: { readonly name: string; readonly type: string | undefined },
): Promise<DnsExplanation> {
  return call(client, "GET /v1/agent/dns/explain", { query, to: toExplanation });
}
