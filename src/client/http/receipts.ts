/** Rules for the repetition of a write with its idempotency key, shared by the CLI and the client library. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { StatusError } from "./errors.ts";
import { receiptLifetimeMs } from "../../domain/kv-limits.ts";
import { receiptsHeader, type ReceiptCoverage } from "../../domain/receipt-coverage.ts";
import type { HttpReply } from "./transport.ts";

/** Time after the first attempt in which another may begin. Leaves the last one time to arrive. */
export const repetitionWindowMs = receiptLifetimeMs / 2;

/** Reads the response to `GET /v1/status/coordination`. */
export function coverageOf(reply: Pick<HttpReply, "header">): ReceiptCoverage | undefined {
  const value = reply.header(receiptsHeader.toLowerCase());
  return value === "partial" || value === "all" ? value : undefined;
}

export function covers(given: ReceiptCoverage | undefined, needed: ReceiptCoverage | undefined): boolean {
  return needed !== undefined && (given === "all" || given === needed);
}

/** Reports whether a status proves that the write was not applied. That of a used key may report the opposite. */
export function isRefusal(status: number): boolean {
  return (status >= 300 && status < 500 && status !== codes.usedKey.status) || status === 501;
}

/** Returns the outcome of a write if the response ends its repetition: the same key would get no other response. */
export function finalOutcomeOf(error: unknown): "applied" | "unknown" | "not-applied" | undefined {
  if (!(error instanceof StatusError)) return undefined;
  if (error.status === codes.usedKey.status) {
    return hasCode(error.body, codes.resultsNotStored) ? "applied" : "not-applied";
  }
  return hasCode(error.body, codes.forgottenKey) ? "unknown" : undefined;
}
