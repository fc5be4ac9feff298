/**
 * Declares the limits on sizes whose cost is not linear, such as a name that each check repeats.
 *
 * They apply before a proposal, and only to growth. Apply, a full restore, replication and a peer's import never
 * consult `sizeLimits`, since servers of all releases must agree there. `docs/reference/limits.md` lists each.
 */
import { chainDepthMax } from "./chain-depth.ts";
import * as codes from "./errors/codes.ts";

export interface SizeLimit {
  /** Names the measured field or product, as the subject of a sentence. */
  readonly subject: string;
  readonly max: number;
  /** Plural noun. */
  readonly unit: string;
}

const kibibyte = 1024;

/** Counted for each tag besides its characters, since an empty one has a cost too. */
export const tagOverhead = 8;

export const sizeLimits = {
  nodeName: { subject: "a node's name", max: kibibyte, unit: "characters" },
  serviceName: { subject: "a service's name", max: kibibyte, unit: "characters" },
  serviceId: { subject: "a service's ID", max: 2 * kibibyte, unit: "characters" },
  // Leaves room for the IDs that an agent derives from the longest service ID.
  checkId: { subject: "a check's ID", max: 4 * kibibyte, unit: "characters" },
  repeatedInChecks: {
    subject: "an instance's tags and names, times its number of checks,",
    max: 16 * kibibyte * kibibyte,
    unit: "characters",
  },
  upstreams: { subject: "a proxy", max: 5_000, unit: "upstreams" },
  repeatedNode: {
    subject: "a node's fields and checks, times its number of instances,",
    max: 64 * kibibyte * kibibyte,
    unit: "characters",
  },
  failoverTargets: { subject: "a query's Failover", max: 256, unit: "targets" },
  templateName: { subject: "a query template's Name", max: 512, unit: "characters" },
  // On Node, a recursive evaluation overflows the stack at a sum of 7,400 characters.
  templateExpressions: {
    subject: "the strings with expressions in a query template",
    max: 4 * kibibyte,
    unit: "characters",
  },
  patternSteps: {
    subject: "a query template's Regexp, times the length of the name,",
    max: 1_000_000,
    unit: "steps",
  },
  selectorPatterns: {
    subject: "the regular expressions of a binding rule's Selector",
    max: 100_000,
    unit: "expanded characters",
  },
  // Counts the cost beyond their length, which the size of a request limits.
  entryPatterns: { subject: "the regular expressions of the entry", max: 100_000, unit: "characters" },
  chainBranches: { subject: "a discovery chain", max: 30_000, unit: "routes, splits and targets" },
  // A proxy's agent follows each target, and sends Envoy a cluster for it.
  chainTargets: { subject: "a discovery chain", max: 5_000, unit: "targets, including those of failover" },
  chainHeaders: { subject: "a discovery chain", max: 100_000, unit: "header changes" },
  chainText: {
    subject: "a discovery chain",
    max: 8 * kibibyte * kibibyte,
    unit: "characters of repeated text",
  },
  chainDepth: {
    subject: "a discovery chain",
    max: chainDepthMax.hops,
    unit: "splitters and redirects in a row",
  },
  repeatedEntryName: {
    subject: "a config entry's name, times the services that it lists,",
    max: 16 * kibibyte * kibibyte,
    unit: "characters",
  },
  listedServices: { subject: "an ingress-gateway or http-route", max: 5_000, unit: "services" },
  // The gateway's agent also follows the certificate, intentions and defaults of each.
  linkedServices: { subject: "a terminating-gateway", max: 3_000, unit: "services" },
  wildcardListeners: { subject: "an ingress-gateway", max: 128, unit: 'listeners for the service "*"' },
  upstreamSettings: {
    subject: "the central settings of a proxy's upstreams",
    max: 16 * kibibyte * kibibyte,
    unit: "characters",
  },
  mergedSettings: {
    subject: "the central settings of all proxies in one merged read",
    max: 64 * kibibyte * kibibyte,
    unit: "characters",
  },
  httpRouteCopies: {
    subject: "an http-route",
    max: 40_000,
    unit: "combinations of a hostname, match and service",
  },
  httpRouteText: {
    subject: "an http-route",
    max: 16 * kibibyte * kibibyte,
    unit: "characters of repeated rules",
  },
  matchedIntentions: { subject: "a match of several names", max: 100_000, unit: "intentions" },
  serviceSpellings: {
    subject: "a service in an ingress-gateway or http-route",
    max: 4,
    unit: "spellings that differ in case",
  },
  // Agents have always closed the stream of a larger one.
  rpcReply: { subject: "a server's reply", max: kibibyte * kibibyte * kibibyte, unit: "bytes" },
} as const satisfies Record<string, SizeLimit>;

/** Further limits on the config entries of a namespace with a quota. */
export const quotaEntryLimits = {
  chainBranchesMax: 256,
  /** The totals grow with the quota of objects, counted as at least `objectsMin`. */
  perObject: { kibibytes: 4, branches: 4 },
  objectsMin: 256,
} as const;

/**
 * Characters that the templates of one evaluation may concatenate, compare and parse.
 *
 * This is the only limit here that apply consults: beyond it, a prepared query is stored unevaluated. Servers with
 * different counts would disagree, so never change it.
 */
export const textBudgetChars = 16 * kibibyte * kibibyte;

/** Returns the refusal of a size above its limit, unless the stored object is already as large. */
export function sizeProblem(limit: SizeLimit, size: number, storedSize = 0): string | undefined {
  if (size <= Math.max(limit.max, storedSize)) return undefined;
  return `${codes.sizeExceeded.text}: ${limit.subject} may have at most ${limit.max} ${limit.unit}`;
}
