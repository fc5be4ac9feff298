module proconsul.test/odd-servers

// Selects the GODEBUG defaults of Consul 1.16, such as handshakes signed with SHA-1.
go 1.20
