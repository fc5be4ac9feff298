const terms = `ID: Public ID of the invitation.
Role: \`client\` or \`server\`.
Node: The only node name that may join; empty for any name that is free.
Uses: Number of machines that may join.
Used: Number of machines that have joined.
ExpiresAt: Time at which it expires.
AccessorID: Accessor ID of the token that created it.
Ephemeral: Its clients are removed once they are gone.`;

/** Invitations. */
export const joining = `
[Invitation]
${terms}

[MachineRemoval]
Node: Name of the machine.
Server: The cluster still knew it as a server.
Changed: This request revoked or removed something.
Obstacle: Empty if the machine is removed. With \`alive\` or \`quorum\`, only its tokens are revoked.
RevokedTokens: Accessor IDs of the tokens that this request revoked.
RemainingTokens: Accessor IDs of the tokens that still have the node's identity.
Invitations: IDs of the invitations that remain valid.

[IssuedInvitation]
${terms}
Invitation: The argument of \`cluster join\`, with the secret.
Addresses: RPC addresses of the live servers.
`;
