import type { Job } from "../scheduling/slicer.ts";

/** Takes all of the caller's memory for proposals, so that its large writes wait until this is disposed. */
export function fillProposals(job: Job): Disposable {
  const claims = [job.claimProposal(), job.claimProposal()];
  for (const claim of claims) claim.resize(Infinity);
  return { [Symbol.dispose]: () => claims.forEach((claim) => claim[Symbol.dispose]()) };
}

/** Takes all of the caller's memory for large requests, so that they wait undecoded until this is disposed. */
export function fillAdmissions(job: Job, subject = ""): Disposable {
  const admissions = [0, 1].map(() => job.admit(Infinity, { signal: undefined }, subject));
  return { [Symbol.dispose]: () => admissions.forEach((admission) => admission.end(true)) };
}
