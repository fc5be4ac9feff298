/** Effects of a restore on access. Each field is one line of text, or "". */
export interface RestoreReport {
  /** Machines that have tokens in the snapshot but are not members. */
  readonly absent: string;
  readonly warning: string;
}

export const openBootstrapText =
  "The snapshot's ACL bootstrap is open, so any caller can obtain a management token. " +
  'Run "proconsul acl bootstrap" now. It fails harmlessly if acl.tokens.initial_management has closed the bootstrap.';

/** Need not be called with an empty report. */
export type RestoreListener = (report: RestoreReport) => void;
