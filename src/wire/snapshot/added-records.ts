/** Generated from `src/state/stored-tables.ts` by `UPDATE_DOCS=1 npm test -- tools/docs`. */
export const addedRecordNames: Readonly<Record<number, string>> = {
  63: "LockContender",
  56: "Mirror",
  55: "QueueSettings",
  51: "Override",
  50: "Invitation",
  49: "InvitationUse",
};
