module proconsul.test/odd-servers

go 1.27

// Selects the oldest defaults that Go offers, which are those of Consul 1.16, such as handshakes signed with SHA-1.
godebug default=go1.20
