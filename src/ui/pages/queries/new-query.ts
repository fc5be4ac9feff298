/** Placeholder ID of a new query. Real IDs are UUIDs. */
export const newQueryId = "create";
