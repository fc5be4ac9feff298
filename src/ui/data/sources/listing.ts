/** The start of a list that may be too long to read at every poll. */
export interface Listing<Row> {
  readonly rows: readonly Row[];
  readonly isCutOff: boolean;
}
