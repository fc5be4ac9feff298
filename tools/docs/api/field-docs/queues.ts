/** Work queues. */
export const queues = `
[QueueSettings QueueStatus ClaimedItem]
Prefix: Prefix of the queue's items.
MaxAttempts: Failed attempts that make an item a dead letter; 0 or absent for no limit.
MaxStalls: Stalls that an item survives; absent if a claim that ends with its session is a failed attempt.

[QueueSettings]
Backoff: Delay after an item's first failed attempt. It doubles with each further one.
MaxBackoff: Limit of the doubling.

[QueueStatus]
Ready: Number of items that wait for a worker.
Claimed: Number of items that workers have.
Delayed: Number of items that wait for the end of a delay or a backoff.
Dead: Number of dead letters.
OldestAt: Time at which the oldest ready or claimed item was pushed or retried, or the delay of its push ended.
Settings: The queue's settings; absent if it has none.

[ClaimedItem]
Attempts: Number of failed attempts, plus this one.
Stalls: Number of earlier claims that stalled; absent if none did.
Backoff: Delay that follows if this attempt fails; absent if the queue has no settings.
Reason: Cause of the last failed attempt; absent if none has failed.

[AckOutcome FurtherAckOutcome]
Acknowledged: True if this request, or an earlier one with its idempotency key, has deleted the item.
Next: The item of the queue that the session now holds; absent if it holds none, or the claim was refused.

[AckOutcome]
ClaimError: Reason for which the claim was refused; absent if it was not.
Also: The outcome of each item in 'also', in order; absent if only the first item was handled.

[DeadLetter]
Attempts: Number of failed attempts.
Stalls: Number of claims that stalled; absent if none did.
Reason: Cause of the last failed attempt, or a note that the item stalled too often.
Time: Time of the last failure.

[EntryWithItem DeletedKey]
Item: State of the queue item; absent unless the key is a sequence key.

[EntryWithItem]
IsCounter: True for a counter or a barrier; absent if the agent cannot tell.

[ItemCopy]
State: 'ready', 'claimed', 'delayed' or 'dead'. Only the last two can be restored.
DueAt: End of the delay.
Since: Time since which the item waits for a worker, or is a dead letter; absent if unknown.
Attempts: Number of attempts.
Stalls: Number of claims that stalled; absent if none did.
Reason: Cause of the last failure.

[MirrorStatus]
ReadyItems: Number of copied queue items that are ready here, including any that are delayed or dead letters at the source.

[KVTxnOp]
Item: For 'restore' and 'restore-cas': the state of the queue item.
Delay: For 'sequence': time for which no worker gets the item.
`;
