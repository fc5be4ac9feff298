/** Rules of the change stream, for the API reference. */

export const streamDetails = `* An event has \`op\`, \`topic\`, \`index\`, \`snapshot\`, \`kind\` and \`key\`, and a \`put\` has the \`row\`. Rows
  of a node also have \`node\`. Topics contain only local rows, none imported from a peer.
* \`key\` is the row's name or ID. For a transition it is \`INDEX/CHECK\`. For a config entry it is its kind and name in
  lowercase, such as \`service-defaults/web\`. In \`catalog\`, \`kind\` is \`node\` or \`service\`.
* A check that leaves the state of a \`checks:\` topic is deleted. Transitions are only added. When a service gets an
  instance on another node, its stream omits that node's earlier transitions.
* The rows of \`activity\` are those of \`/v1/activity\`. They too are only added.
* An event ID is an index, followed by parts that identify the cluster, your permissions and the last user event. An index
  alone, such as a list's \`X-Consul-Index\`, works too, but skips the checks of cluster and permissions. When one write
  produces several events, only the last has the ID.
* After 15 seconds without a change, the stream sends a comment with the ID. If a server times out, the agent retries
  until the stream has been silent for 30 seconds.
* By default any server responds, and the stream ends with an error once that server has had no leader for
  \`rpc_hold_timeout\`. With \`stale\` it stays open. With \`max_stale\` it ends only if the server's last contact with a
  leader is older than that. With \`leader\` or \`consistent\` the leader responds.
* The error \`the subscriber is too slow\` means that the client fell too far behind. Others come from a server failure or
  a deleted token. During an outage, a request with \`Accept: text/event-stream\` or \`Last-Event-ID\` gets status 200 and
  an \`error\` event, so that an \`EventSource\` retries. Other requests get status 500.
* With \`acl.enable_key_list_policy\`, \`kv:\` and \`folder:\` need \`list\` on their prefix, and \`locks\` shows only keys that
  you may list.

A stream resets if:

* The changes since your position are gone: servers buffer the last 16,384 changed rows, up to 16 MiB.
* A snapshot cannot be completed, because its server has changed or you have stopped reading for 30 seconds. A new
  \`snapshot-begin\` then arrives without a \`snapshot-end\` before it.
* A snapshot was restored, or the position is from another cluster.
* Your token's policies have changed.
* The changes include a value that was purged, or that was replaced under a prefix that keeps no values while you were
  disconnected, or more than a minute behind.
* A check was deregistered meanwhile, after another change on its node, whose event would repeat the check's output.
* A node's name has changed its letter case.`;
