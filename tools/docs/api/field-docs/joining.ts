const terms = `ID: Public ID of the invitation.
Role: \`client\` or \`server\`.
Node: The only node name that may join; empty for any name that is free.
Uses: Number of machines that may join.
Used: Number of machines that have joined.
ExpiresAt: Time at which it expires.
AccessorID: Accessor ID of the token that created it.`;

/** Invitations. */
export const joining = `
[Invitation]
${terms}

[IssuedInvitation]
${terms}
Invitation: The argument of \`cluster join\`, with the secret.
Addresses: RPC addresses of the live servers.
`;
