// Starts the servers that a line of JSON on stdin describes, and requests each with Go's client.
// Prints their ports and the client's errors, and serves until stdin closes.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

type request struct {
	// URL without the port.
	Origin     string
	Method     string
	ServerName string
	SkipVerify bool
	Headers    http.Header
}

type outcome struct {
	Port  int    `json:"port"`
	Error string `json:"error"`
}

func main() {
	log.SetOutput(io.Discard)

	var table struct {
		Trusted string
		Rows    []struct {
			Server  server
			Request request
		}
	}
	must(json.NewDecoder(os.Stdin).Decode(&table))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(table.Trusted))

	outcomes := make([]outcome, len(table.Rows))
	for at, row := range table.Rows {
		outcomes[at].Port = row.Server.start()
		if err := row.Request.send(outcomes[at].Port, roots); err != nil {
			outcomes[at].Error = err.Error()
		}
	}

	must(json.NewEncoder(os.Stdout).Encode(outcomes))
	io.Copy(io.Discard, os.Stdin)
}

// Returns nil for a status of 2xx, whatever happens to the body.
func (r request) send(port int, roots *x509.CertPool) error {
	client := http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{
		ForceAttemptHTTP2: true,
		DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{
			RootCAs:            roots,
			ServerName:         r.ServerName,
			InsecureSkipVerify: r.SkipVerify,
			CipherSuites:       consulCipherSuites(),
		},
	}}
	outgoing, err := http.NewRequest(r.Method, fmt.Sprintf("%s:%d/", r.Origin, port), strings.NewReader(""))
	must(err)
	outgoing.Header = r.Headers

	response, err := client.Do(outgoing)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("status %d", response.StatusCode)
	}
	return nil
}

// Returns the default suites of Go 1.20, which built Consul 1.16. They include RSA key exchange and 3DES.
func consulCipherSuites() (ids []uint16) {
	for _, suite := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) {
		if !strings.Contains(suite.Name, "_RC4_") && !strings.HasSuffix(suite.Name, "_CBC_SHA256") {
			ids = append(ids, suite.ID)
		}
	}
	return ids
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
