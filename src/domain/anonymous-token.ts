/** Accessor ID of the token that requests without one use. It cannot be deleted. */
export const anonymousId = "00000000-0000-0000-0000-000000000002";
