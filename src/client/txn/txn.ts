/** Sends transactions, and decodes their results and rollbacks. */
import * as wireTxn from "../../wire/txn/structs.ts";
import { StatusError } from "../http/errors.ts";
import { readRequest, readText, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import { listOf } from "../json/reader.ts";
import { toRecord, type JsonRecord } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";
import { readerOf } from "../json/derive.ts";

export interface TxnReply {
  readonly body: JsonRecord;
  /** The operations that caused a rollback. */
  readonly errors: readonly { readonly OpIndex: number; readonly What: string }[];
  /** Index of the log entry; `undefined` if nothing was written, or the agent does not report it. */
  readonly index: number | undefined;
}

const toErrors = listOf(readerOf(wireTxn.TxnError));

/** Rejects like `HttpClient.request`, except for a rollback. */
export async function sendTxn(
  client: HttpClient,
  json: unknown,
  options: Pick<ReadOptions, "signal"> = {},
): Promise<TxnReply> {
  const reply = await client.request({
    ...apiRoute("PUT /v1/txn"),
    json,
    accept: [200, 409],
    ...readRequest(options),
  });
  const content = await readText(reply.body);
  if (reply.status === 409 && !content.startsWith("{")) throw new StatusError(409, content.trim());
  const body = toRecord(parseExactJson(content));
  const index = reply.header("x-proconsul-index");
  return { body, errors: toErrors(body["Errors"]), index: index === undefined ? undefined : Number(index) };
}
