import type { Job } from "../scheduling/slicer.ts";

/** Takes all of the caller's memory for proposals, so that its large writes wait until this is disposed. */
export function fillProposals(job: Job): Disposable {
  const claims = [job.claimProposal(), job.claimProposal()];
  for (const claim of claims) claim.resize(Infinity);
  return { [Symbol.dispose]: () => claims.forEach((claim) => claim[Symbol.dispose]()) };
}
