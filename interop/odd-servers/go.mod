module proconsul.test/odd-servers

// Selects the GODEBUG defaults of Consul 1.16, such as RSA key exchange and 3DES.
go 1.20
