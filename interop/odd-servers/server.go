package main

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"reflect"
)

// The fields are those of ServerSpec in test/interop/odd-servers/row.ts.
type server struct {
	Cert, Key           string
	Version             uint16
	Suite               string
	Curve               tls.CurveID
	Signature           tls.SignatureScheme
	Protocols           []string
	RequestsCertificate bool
	Expects             http.Header
	Http1               string
	Http2               []byte
}

func (s server) start() int {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	must(err)
	if s.Cert != "" {
		listener = tls.NewListener(listener, s.tlsConfig())
	}

	if s.Http1 == "" && s.Http2 == nil {
		go http.Serve(listener, s)
	} else {
		go s.serveVerbatim(listener)
	}
	return listener.Addr().(*net.TCPAddr).Port
}

func (s server) tlsConfig() *tls.Config {
	pair, err := tls.X509KeyPair([]byte(s.Cert), []byte(s.Key))
	must(err)
	if s.Signature != 0 {
		pair.SupportedSignatureAlgorithms = []tls.SignatureScheme{s.Signature}
	}

	config := &tls.Config{
		Certificates: []tls.Certificate{pair},
		MinVersion:   s.Version,
		MaxVersion:   s.Version,
		NextProtos:   s.Protocols,
	}
	for _, suite := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) {
		if suite.Name == s.Suite {
			config.CipherSuites = []uint16{suite.ID}
		}
	}
	if s.Suite != "" && config.CipherSuites == nil {
		panic("unknown cipher suite " + s.Suite)
	}
	if s.Curve != 0 {
		config.CurvePreferences = []tls.CurveID{s.Curve}
	}
	if s.RequestsCertificate {
		config.ClientAuth = tls.RequestClientCert
	}
	return config
}

func (s server) ServeHTTP(response http.ResponseWriter, incoming *http.Request) {
	for name, values := range s.Expects {
		if !reflect.DeepEqual(incoming.Header[name], values) {
			response.WriteHeader(http.StatusBadRequest)
		}
	}
}

func (s server) serveVerbatim(listener net.Listener) {
	for {
		connection, err := listener.Accept()
		must(err)
		go func() {
			defer connection.Close()
			if s.Http2 != nil {
				s.respondHttp2(connection)
			} else if _, err := http.ReadRequest(bufio.NewReader(connection)); err == nil {
				io.WriteString(connection, s.Http1)
			}
		}()
	}
}

func (s server) respondHttp2(connection net.Conn) {
	const prefaceBytes, headers, settings, ack = 24, 1, 4, 1
	io.CopyN(io.Discard, connection, prefaceBytes)
	connection.Write([]byte{0, 0, 0, settings, 0, 0, 0, 0, 0})

	head := make([]byte, 9)
	for {
		if _, err := io.ReadFull(connection, head); err != nil {
			return
		}
		io.CopyN(io.Discard, connection, int64(head[0])<<16|int64(head[1])<<8|int64(head[2]))
		if head[3] == settings && head[4] != ack {
			connection.Write([]byte{0, 0, 0, settings, ack, 0, 0, 0, 0})
		}
		if head[3] == headers {
			connection.Write(s.Http2)
		}
	}
}
