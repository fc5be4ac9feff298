/** The record of a run, in simulated milliseconds. */

/** A key or a service with one writer, which numbers its versions from 1. */
export type Subject = "key" | "quiet" | "web" | "fleet";

export interface Source {
  readonly application: string;
  readonly machine: string;
}

export interface View {
  /** 0 if the subject is missing. */
  readonly version: number;
  /** `ModifyIndex`, which DNS lacks. */
  readonly index?: number | undefined;
}

export interface Request extends Source {
  readonly kind: "write" | "read" | "wait";
  readonly startMs: number;
  endMs?: number;
  error?: string | undefined;
}

export interface Observer extends Source {
  readonly subject: Subject;
  /** A watch must receive each change without another request. */
  readonly isWatch: boolean;
  readonly cacheAgeMs: number;
  /** `atMs` is the start of a read, or the time at which a watch received the view. */
  readonly views: (View & { readonly atMs: number })[];
}

export interface Ack {
  readonly subject: Subject;
  readonly version: number;
  readonly atMs: number;
}

/** One pause or cut. */
interface Outage {
  readonly startMs: number;
  readonly endMs: number;
  readonly isServer: boolean;
}

export class History {
  readonly requests: Request[] = [];
  readonly observers: Observer[] = [];
  /** Acknowledged writes, in order. */
  readonly acks: Ack[] = [];
  readonly outages: Outage[] = [];
  /** Lost health and lost locks. */
  readonly losses: (Source & { readonly atMs: number; readonly saw: string })[] = [];
}
