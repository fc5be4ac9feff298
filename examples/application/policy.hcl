# Registers itself, and discovers prices on any node.
service "shop" { policy = "write" }
service "prices" { policy = "read" }
node_prefix "" { policy = "read" }

# Reads its configuration, elects a leader and works its queue.
key "shop/config" { policy = "read" }
key "shop/leader" { policy = "write" }
key_prefix "shop/jobs/" { policy = "write" }

# Holds the lock and the jobs with sessions, on any node.
session_prefix "" { policy = "write" }
